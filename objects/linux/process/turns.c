#include "objects/linux/process/turns.h"

#include "objects/core/abi_calls.h"
#include "objects/core/threads.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/process/limits.h"

static struct {
    bool is_short;            /* the kernel's tick comes sooner than after TURN_NS */
    bool others_lead;         /* in this round */
    uint64_t ahead_ns;        /* by which the first ones have computed more than their share */
    uint64_t left_ns;         /* when the last of them stopped */
    uint64_t due_ns;          /* if the tick is short: when the running task is to make way */
    uint64_t others_until_ns; /* so long they do not come first */
} turns;

static uint64_t computed_ns; /* by others that were not through, since an epoch was asked for */
static bool first_ran_last;

static void set_tick(uint64_t ns)
{
    turns.is_short = ns < TURN_NS;
    abi_require(ABI_CALL_TICK, (uint64_t)&entry_tick, ns, (uint64_t)entry_tick_words);
}

void turns_init(void)
{
    set_tick(TURN_NS);
}

void turns_poll(uint64_t now_ns)
{
    entry_note_progress();
    /* This round replaces the tick. The kernel would otherwise retry it with timer interrupts,
     * until one happens to hit a program's own code. */
    if (entry_watch.tick_is_due) {
        set_tick(TURN_NS);
        entry_watch.tick_is_due = 0;
    }
    if (turns.others_lead != (now_ns < turns.others_until_ns))
        turns.others_lead = !turns.others_lead;
    threads_let_others_lead(turns.others_lead);
}

/* Otherwise the kernel would close it at an arbitrary time, pausing the world. */
static void close_epoch_in_pause(uint64_t now_ns, uint64_t due_ns)
{
    if (computed_ns < TURN_EPOCH_NS || due_ns == ABI_NEVER || due_ns < now_ns + TURN_PAUSE_NS)
        return;
    computed_ns = 0;
    abi_require(ABI_CALL_COMMIT, 0, 0, 0);
}

void turns_begin(const struct thread *thread, uint64_t now_ns, bool is_brief)
{
    uint64_t due_ns = threads_first_due_ns();
    if (!thread->comes_first && first_ran_last)
        close_epoch_in_pause(now_ns, due_ns);
    if (first_ran_last != thread->comes_first)
        first_ran_last = thread->comes_first;
    if (due_ns == 0 && thread->comes_first)
        due_ns = now_ns + TURN_FIRST_NS;
    if (!thread->comes_first && due_ns < turns.others_until_ns)
        due_ns = turns.others_until_ns;
    if (is_brief && due_ns > now_ns + TURN_BRIEF_NS)
        due_ns = now_ns + TURN_BRIEF_NS;
    if (threads_await_pages() && due_ns > now_ns + TURN_FIRST_NS)
        due_ns = now_ns + TURN_FIRST_NS; /* the end of a read brings no tick */
    uint64_t ns = due_ns < now_ns + ABI_TICK_NS_MIN ? ABI_TICK_NS_MIN : due_ns - now_ns;
    if (ns > TURN_FIRST_NS)
        ns /= 2; /* the kernel does not count its own time: the rest is looked at again */
    if (ns < TURN_NS)
        turns.due_ns = due_ns;
    if (ns < TURN_NS || turns.is_short)
        set_tick(ns < TURN_NS ? ns : TURN_NS);
}

void turns_end(const struct thread *thread, uint64_t entered_ns, uint64_t now_ns)
{
    if (!thread->comes_first) {
        if (thread->state == THREAD_RUNNABLE)
            computed_ns += now_ns - entered_ns;
        return;
    }
    uint64_t made_up_ns = (entered_ns - turns.left_ns) * THREAD_FIRST_TURNS_MAX;
    turns.ahead_ns -= made_up_ns < turns.ahead_ns ? made_up_ns : turns.ahead_ns;
    turns.ahead_ns += now_ns - entered_ns;
    turns.left_ns = now_ns;
    if (turns.ahead_ns > 2 * TURN_NS) /* nobody else wanted to run */
        turns.ahead_ns = 2 * TURN_NS;
    if (turns.ahead_ns >= TURN_NS)
        turns.others_until_ns = now_ns + turns.ahead_ns / THREAD_FIRST_TURNS_MAX;
}

void turns_omit_ticks(void)
{
    const uint64_t until_ns = threads_idle_until_ns();
    if (until_ns == 0 || threads_first_due_ns() != ABI_NEVER)
        return;
    const uint64_t latest_ns = abi_clock() + TURN_ALONE_NS;
    entry_watch.quiet_until_ns = until_ns < latest_ns ? until_ns : latest_ns;
}

bool turns_is_over(void)
{
    bool is_due = threads_first_can_run() && !turns.others_lead;
    return (is_due || turns.is_short) && !thread_current()->comes_first &&
           (is_due || abi_clock() >= turns.due_ns);
}
