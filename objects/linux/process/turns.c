#include "objects/linux/process/turns.h"

#include "objects/core/abi_calls.h"
#include "objects/core/threads.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/process/limits.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/time/due.h"

/* Time that real-time threads owe to ordinary ones. */
struct rt_debt {
    uint64_t ns;
    bool is_charged; /* for this round */
    bool is_due;     /* ordinary threads go first */
};

static struct {
    bool is_short;   /* the kernel's tick comes sooner than after TURN_NS */
    bool has_debts;  /* or is about to */
    uint64_t due_ns; /* if the tick is short: when the running task is to make way */
    uint64_t settled_ns;
    struct rt_debt of_all, of_control;
} slices;

static uint64_t computed_ns; /* by others that were not through, since an epoch was asked for */
static bool first_ran_last;

static void set_tick(uint64_t ns)
{
    slices.is_short = ns < TURN_NS;
    abi_require(ABI_CALL_TICK, (uint64_t)&entry_tick, ns, (uint64_t)entry_tick_words);
}

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

void turns_init(void)
{
    threads_let_others_lead(0); /* until the next round */
    set_tick(TURN_NS);
}

static uint64_t debt_ns_max(void)
{
    return (RT_PERIOD_US - sysctl_get(SYSCTL_SCHED_RT_RUNTIME_US)) * 1000;
}

/* For how long ordinary threads still go first. */
static uint64_t lead_ns(const struct rt_debt *debt, uint64_t max_ns)
{
    return debt->is_due ? debt->ns - less(debt->ns, max_ns - RT_THROTTLED_NS) : 0;
}

static void settle(struct rt_debt *debt, uint64_t took_ns, uint64_t runtime_us, uint64_t max_ns)
{
    if (!debt->is_charged)
        debt->ns -= less(took_ns, debt->ns);
    else if (debt->ns < max_ns)
        debt->ns += less(took_ns, RT_CHARGE_NS_MAX) * (RT_PERIOD_US - runtime_us) / runtime_us;
    debt->is_charged = false;
    debt->is_due = debt->ns >= max_ns || lead_ns(debt, max_ns) > 0;
}

/* Whole rounds count. Otherwise the scheduler's own work for threads that switch often would pass
 * for the share of ordinary threads. */
static void settle_round(uint64_t now_ns)
{
    const uint64_t took_ns = now_ns - slices.settled_ns;
    settle(&slices.of_all, took_ns, sysctl_get(SYSCTL_SCHED_RT_RUNTIME_US), debt_ns_max());
    settle(&slices.of_control, took_ns, CONTROL_RUNTIME_US, RT_THROTTLED_NS);
    slices.settled_ns = now_ns;
    slices.has_debts = slices.of_all.ns != 0 || slices.of_control.ns != 0;
    threads_let_others_lead(slices.of_all.is_due       ? RT_PRIORITY_MAX
                            : slices.of_control.is_due ? CONTROL_PRIORITY
                                                       : 0);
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
    if (slices.has_debts)
        settle_round(now_ns);
}

/* Otherwise the kernel would close it at an arbitrary time, pausing the world. */
static void close_epoch_in_pause(uint64_t now_ns, uint64_t due_ns)
{
    if (threads_realtime_due_ns() != ABI_NEVER) /* then the timers are probably those of others */
        due_ns = threads_realtime_due_ns();
    if (computed_ns < TURN_EPOCH_NS || due_ns == ABI_NEVER || due_ns < now_ns + TURN_PAUSE_NS)
        return;
    computed_ns = 0;
    abi_require(ABI_CALL_COMMIT, 0, 0, 0);
}

/* When a parked real-time thread may wake. Any timer may be the one that it waits for. */
static uint64_t realtime_due_ns(void)
{
    return threads_have_realtime() ? less(threads_realtime_due_ns(), dues_next_ns()) : ABI_NEVER;
}

static void charge_round(const struct thread *thread, uint64_t now_ns)
{
    if (!slices.has_debts)
        slices.settled_ns = now_ns;
    slices.has_debts = slices.of_all.is_charged = true;
    slices.of_control.is_charged = realtime_runs_as_control(thread);
}

/* For how long a thread may compute before a sleeping one, or a timer, is due. */
static uint64_t until_sleeper_ns(uint64_t now_ns)
{
    const uint64_t due_ns = less(threads_parked_due_ns(), dues_next_ns());
    return due_ns > now_ns + TURN_FIRST_NS ? due_ns - now_ns : TURN_FIRST_NS;
}

void turns_begin(const struct thread *thread, uint64_t now_ns, uint64_t slice_ns)
{
    const bool is_realtime = thread->priority != 0;
    uint64_t due_ns = realtime_due_ns();
    if (is_realtime)
        charge_round(thread, now_ns);
    else if (slices.of_all.is_due)
        due_ns = now_ns + lead_ns(&slices.of_all, debt_ns_max());
    else if (slices.of_control.is_due)
        due_ns = less(due_ns, now_ns + lead_ns(&slices.of_control, RT_THROTTLED_NS));
    else if (first_ran_last)
        close_epoch_in_pause(now_ns, due_ns);
    if (first_ran_last != is_realtime)
        first_ran_last = is_realtime;
    if (slice_ns != ABI_NEVER)
        due_ns = less(due_ns, now_ns + slice_ns);
    if (threads_await_pages() && due_ns > now_ns + TURN_FIRST_NS)
        due_ns = now_ns + TURN_FIRST_NS; /* the end of a read brings no tick */
    uint64_t ns = due_ns < now_ns + ABI_TICK_NS_MIN ? ABI_TICK_NS_MIN : due_ns - now_ns;
    if (ns > TURN_FIRST_NS)
        ns /= 2; /* the kernel does not count its own time: the rest is looked at again */
    if (!is_realtime && !thread->is_light)
        ns = less(ns, until_sleeper_ns(now_ns));
    if (ns < TURN_NS)
        slices.due_ns = due_ns;
    if (ns < TURN_NS || slices.is_short)
        set_tick(ns < TURN_NS ? ns : TURN_NS);
}

void turns_end(const struct thread *thread, uint64_t took_ns)
{
    if (thread->priority == 0 && thread->state == THREAD_RUNNABLE)
        computed_ns += took_ns;
}

void turns_omit_ticks(void)
{
    const uint64_t until_ns = threads_idle_until_ns();
    if (until_ns <= TURN_NS || slices.is_short || thread_current()->priority != 0 ||
        realtime_due_ns() != ABI_NEVER)
        return;
    /* The last tick before the deadline begins a turn that ends at it. */
    entry_watch.quiet_until_ns = less(until_ns - TURN_NS, abi_clock() + TURN_ALONE_NS);
}

bool turns_is_over(void)
{
    const uint8_t own = thread_current()->priority, top = threads_top_priority();
    if (top > own && (own != 0 || top > threads_others_lead()))
        return true;
    if (dues_poll_is_due() && threads_have_realtime()) /* the next turn's tick allows for it */
        return true;
    if (!slices.is_short && threads_light_waits() && own == 0 && !thread_current()->is_light) {
        slices.due_ns = ABI_NEVER; /* not at once: a pipe's writer would switch at each write */
        set_tick(TURN_FIRST_NS);
    }
    return slices.is_short && own == 0 && slices.due_ns != ABI_NEVER &&
           abi_clock() >= slices.due_ns;
}
