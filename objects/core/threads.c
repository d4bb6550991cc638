#include "objects/core/threads.h"

#include <string.h>

#include "include/abi/admins.h"
#include "include/abi/cluster.h"
#include "include/abi/paging.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/limits.h"
#include "objects/core/run_queue.h"
#include "objects/core/state.h"
#include "objects/core/thread_table.h"

/* The lowest page of each stack is a guard. It has a canary in every 64 bytes, which is cheap enough
 * to check after each turn. Earlier releases expect eight more at its start. */
#define STACK_CANARY 0x5afe57ac5afe57acull
#define STACK_CANARY_STEP 8
#define STACK_GUARD_WORDS (ABI_PAGE_BYTES / sizeof(uint64_t))

void thread_switch_stacks(uintptr_t *save, uintptr_t load);
extern const char thread_first_steps;

struct thread *threads_running;
STATE_VARIABLE(bool, is_lending);
/* Parked threads, by what they are parked for. */
static struct queue parked[THREADS_STATIC / 4];
static uint64_t parked_due_ns; /* no parked thread's deadline is before it */
static uint32_t any_events;   /* how often threads_any_event came. Wraps */
static uint64_t first_due_ns; /* the nearest deadline of parked real-time threads; 0: not known */
static uintptr_t scheduler_stack_pointer;
static uint64_t round_due_ns; /* the nearest deadline of parked threads and of the poll hook */
static const struct threads_hooks *hooks;
static uint64_t resumed_seen;
static uint32_t credited_us; /* to every thread. Wraps */

uint64_t threads_commit_epoch;
const char threads_commit_event = 0, threads_resume_event = 0, threads_exit_event = 0;
char threads_any_event; /* no constant: files point to it while new code comes */

static void start(const struct threads_hooks *threads_hooks)
{
    hooks = threads_hooks;
    any_events = COUNTER_START;
    resumed_seen = abi_info()->resumed;
}

size_t threads_init(uint8_t *base, size_t bytes, const struct threads_hooks *threads_hooks)
{
    start(threads_hooks);
    return thread_table_init(base, bytes);
}

size_t threads_init_few(uint8_t *base, unsigned programs, bool has_sessions,
                        const struct threads_hooks *threads_hooks)
{
    start(threads_hooks);
    return thread_table_init_few(base, programs, has_sessions);
}

/* --- Parked threads --------------------------------------------------------------------------- */

static struct queue *parked_for(const void *awaited)
{
    return &parked[(uintptr_t)awaited / 16 % (sizeof parked / sizeof *parked)];
}

static void take_parked(struct thread *thread)
{
    if (thread->priority != 0)
        first_due_ns = 0;
    queue_remove(parked_for(thread->awaited), thread);
}

/* What it has used beyond its credit. `charge` keeps that small, so a larger number has wrapped. */
static uint32_t lead_us(const struct thread *thread)
{
    const uint32_t us = thread->repaid_us - credited_us;
    return us <= 2 * THREAD_LIGHT_US ? us : 0;
}

static void unpark(struct thread *thread)
{
    take_parked(thread);
    thread->is_light = lead_us(thread) < THREAD_LIGHT_US;
    run_queue_append(thread);
}

/* --- Threads -------------------------------------------------------------------------------------------- */

/* As thread_switch_stacks leaves a stack: r15 r14 r13 r12 rbx rbp, return address. */
static void take_up(struct thread *thread, uintptr_t *stack, const uintptr_t kept[7])
{
    for (unsigned i = 0; i < 7; i++)
        *--stack = kept[i];
    thread->stack_pointer = (uintptr_t)stack;
    run_queue_append(thread);
}

void thread_begin_again(struct thread *thread)
{
    uintptr_t *top = (uintptr_t *)(void *)(thread->stack + thread->stack_bytes);
    *--top = 0; /* aligned for a call */
    *--top = 0;
    take_up(thread, top,
            (const uintptr_t[]){(uintptr_t)&thread_first_steps, 0, 0, (uintptr_t)thread->entry, (uintptr_t)thread->argument, 0, 0});
}

static void write_canary(struct thread *thread)
{
    uint64_t *canary = (uint64_t *)(void *)thread->stack;
    for (unsigned i = 0; i < STACK_GUARD_WORDS; i += i < STACK_CANARY_STEP ? 1 : STACK_CANARY_STEP)
        canary[i] = STACK_CANARY;
}

void thread_replace_stack(uint8_t *stack)
{
    threads_running->stack = stack;
    write_canary(threads_running);
}

struct thread *thread_create(enum thread_kind kind, void (*entry)(void *), void *argument, struct session *session)
{
    struct thread *thread = thread_table_take(kind);
    if (thread == NULL)
        return NULL;
    thread->session = session;
    thread->exec = NULL;
    thread->sent = kind == THREAD_EXEC;
    thread->interrupted = false;
    thread->running = kind == THREAD_PROGRAM;
    thread->is_control = thread->is_light = false;
    thread->repaid_us = credited_us;
    thread->rt_priority = 0;
    thread->slice_us = 0;
    thread->any_events_seen = any_events;
    thread->gives_way = thread->ending = false;
    thread->at_prompt = false;
    thread->language_state = NULL;
    thread->holder = NULL;
    thread->awaited = NULL;
    thread_set_runs(thread, NULL, 0);
    write_canary(thread);
    thread->entry = entry;
    thread->argument = argument;
    thread_begin_again(thread);
    return thread;
}

void thread_discard(struct thread *thread)
{
    CHECK(thread->state == THREAD_PARKED);
    take_parked(thread);
    thread_table_free(thread);
    threads_wake_all(&threads_exit_event);
}

void thread_set_runs(struct thread *thread, const char *text, size_t bytes)
{
    size_t kept = 0;
    while (bytes > 0 && strchr(" \t\r\n", *text) != NULL) {
        text++;
        bytes--;
    }
    while (kept < bytes && kept < THREAD_RUNS_BYTES_MAX && text[kept] != '\n' && text[kept] != '\r')
        kept++;
    while (kept > 0 && kept < bytes && ((unsigned char)text[kept] & 0xc0) == 0x80)
        kept--; /* no part of a character */
    if (kept > 0)
        memcpy(thread->runs, text, kept);
    thread->runs[kept] = 0;
    thread->since_ns = (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
}

/* On the thread's own stack and before it joins a queue, so that its call can be abandoned. */
static void check_canary(struct thread *thread)
{
    const uint64_t *canary = (const uint64_t *)(const void *)thread->stack;
    uint64_t changed = 0;
#pragma GCC unroll 64
    for (unsigned i = 0; i < STACK_GUARD_WORDS; i += STACK_CANARY_STEP)
        changed |= canary[i] ^ STACK_CANARY;
    if (changed != 0) {
        write_canary(thread);
        world_defect("a thread of the world went past the end of its stack");
    }
}

/* From the running thread back to the scheduler. */
static void to_scheduler(struct thread *thread)
{
    thread_switch_stacks(&thread->stack_pointer, scheduler_stack_pointer);
}

static void yield(bool stays_ahead)
{
    CHECK(threads_running != NULL);
    check_canary(threads_running);
    threads_running->is_light &= stays_ahead;
    run_queue_insert(threads_running, stays_ahead);
    to_scheduler(threads_running);
}

void thread_yield(void)
{
    yield(true);
}

void thread_yield_to_equals(void)
{
    yield(false);
}

/* Both counts were read before any miss that a thread is parked for, so no wake-up is lost. */
static struct {
    bool is_awaited;
    bool has_woken; /* in this round */
    uint64_t resumed;
    int64_t count;
} arrivals;

void thread_park_for_page(void)
{
    arrivals.is_awaited = true;
    (void)thread_park(&arrivals, ABI_NEVER);
}

bool thread_awaits_page(const struct thread *thread)
{
    return thread->state == THREAD_PARKED && thread->awaited == &arrivals;
}

bool threads_await_pages(void)
{
    return arrivals.is_awaited || (arrivals.has_woken && threads_first_waiting() != NULL);
}

/* Whether the scheduler has work besides threads and deadlines. */
static bool round_is_due(void)
{
    return abi_frame_waits() || abi_info()->resumed != resumed_seen || hooks->poll_is_due() ||
           threads_commit_epoch != 0 || arrivals.is_awaited;
}

bool thread_yield_is_due(void)
{
    return threads_have_runnable() || round_is_due() ||
           (round_due_ns != ABI_NEVER && abi_clock() >= round_due_ns);
}

uint64_t threads_idle_until_ns(void)
{
    return thread_yield_is_due() || abi_transmit_room() < ABI_FRAME_SLOTS_LOW ? 0 : round_due_ns;
}

bool thread_park(const void *awaited, uint64_t deadline_ns)
{
    struct thread *thread = threads_running;
    CHECK(thread != NULL);
    thread->woken = awaited == &threads_any_event && thread->any_events_seen != any_events;
    if (!thread->woken) {
        check_canary(thread);
        thread->state = THREAD_PARKED;
        thread->awaited = awaited;
        thread->deadline_ns = deadline_ns;
        queue_append(parked_for(awaited), thread);
        if (deadline_ns < parked_due_ns)
            parked_due_ns = deadline_ns;
        if (thread->priority != 0 && deadline_ns < first_due_ns)
            first_due_ns = deadline_ns;
        to_scheduler(thread);
        thread->awaited = NULL;
    }
    if (awaited == &threads_any_event)
        thread->any_events_seen = any_events; /* only now: it looks after what came until it ran, too */
    return thread->woken;
}

void thread_wake(struct thread *thread)
{
    if (thread->state == THREAD_PARKED) {
        thread->woken = true;
        unpark(thread);
    }
}

void threads_wake_all(const void *awaited)
{
    if (hooks->event != NULL)
        hooks->event(awaited);
    any_events += awaited == &threads_any_event;
    for (struct thread *thread = parked_for(awaited)->first, *next; thread != NULL; thread = next) {
        next = thread->next;
        if (thread->awaited == awaited)
            thread_wake(thread);
    }
}

_Noreturn void thread_exit(void)
{
    struct thread *thread = threads_running;
    CHECK(thread != NULL);
    check_canary(thread);
    thread_set_priority(thread, 0);
    thread_table_free(thread);
    threads_wake_all(&threads_exit_event);
    to_scheduler(thread);
    world_stop("a thread that ended was run again");
}

void thread_hold(struct thread *thread)
{
    thread->holder = threads_running;
}

void threads_release(void)
{
    for (struct thread *thread = NULL; (thread = threads_next(thread)) != NULL;) {
        if (thread->holder != threads_running)
            continue;
        thread->holder = NULL;
        if (thread->state == THREAD_RUNNABLE && !run_queue_has(thread))
            run_queue_append(thread);
    }
}

void threads_hold_programs(void)
{
    CHECK(threads_running == NULL);
    run_queue_hold_programs();
    for (size_t i = 0; i < sizeof parked / sizeof *parked; i++)
        queue_hold_programs(&parked[i]);
}

void thread_set_priority(struct thread *thread, uint8_t priority)
{
    if (priority == thread->priority)
        return;
    run_queue_set_priority(thread, priority);
    first_due_ns = 0;
}

uint64_t threads_realtime_due_ns(void)
{
    if (first_due_ns != 0)
        return first_due_ns;
    uint64_t nearest = ABI_NEVER;
    for (unsigned i = 0; i < threads_used; i++) {
        const struct thread *thread = thread_at(i);
        if (thread->state == THREAD_PARKED && thread->priority != 0 &&
            thread->deadline_ns < nearest)
            nearest = thread->deadline_ns;
    }
    first_due_ns = nearest;
    return nearest;
}

uint64_t threads_parked_due_ns(void)
{
    return parked_due_ns;
}

void thread_stack_range(const struct thread *thread, uintptr_t *low, uintptr_t *high)
{
    *low = thread->stack_pointer;
    *high = (uintptr_t)thread->stack + thread->stack_bytes;
}

/* --- The scheduler -------------------------------------------------------------------------------------- */

/* Wake threads whose deadline has come; return the nearest deadline of the others, or, if there is something to run, a time that
 * is not behind it: then nobody waits for it yet, and it is not looked for at each turn. */
static uint64_t wake_due(uint64_t now_ns)
{
    uint64_t nearest = ABI_NEVER;
    if (now_ns < parked_due_ns && threads_have_runnable())
        return parked_due_ns;
    for (unsigned i = 0; i < threads_used; i++) {
        struct thread *thread = thread_at(i);
        if (thread->state != THREAD_PARKED)
            continue;
        if (thread->deadline_ns <= now_ns) {
            unpark(thread);
        } else if (thread->deadline_ns < nearest) {
            nearest = thread->deadline_ns;
        }
    }
    if (parked_due_ns != nearest)
        parked_due_ns = nearest;
    return nearest;
}

static void wake_committed(void)
{
    if (threads_commit_epoch == 0)
        return;
    if (abi_call(ABI_CALL_COMMIT, threads_commit_epoch, 0, 0) != 0) {
        threads_commit_epoch = 0;
        threads_wake_all(&threads_commit_event);
    }
}

static void wake_for_pages(void)
{
    if (arrivals.has_woken)
        arrivals.has_woken = false;
    if (!arrivals.is_awaited)
        return;
    const uint64_t resumed = abi_info()->resumed;
    const int64_t count = abi_call(ABI_CALL_PAGING, ABI_PAGING_ARRIVALS, 0, 0);
    if (count == arrivals.count && resumed == arrivals.resumed)
        return;
    arrivals.is_awaited = false;
    arrivals.has_woken = true;
    arrivals.resumed = resumed;
    arrivals.count = count;
    threads_wake_all(&arrivals);
}

static uint32_t key_changes(void)
{
    return ((const volatile struct abi_admins *)ABI_ADMINS_ADDRESS)->changes;
}

/* Wait in the kernel until there is something to do; `crowded`: that includes room in the transmit ring. Everything is held in registers: a
 * wake that brings nothing leaves no trace in memory. */
static __attribute__((noinline)) void wait_in_kernel(uint64_t deadline_ns, uint64_t resumed, uint64_t off_ns,
                                                     uint32_t changes, uint64_t commit_epoch, bool crowded)
{
    const int64_t nodes = hooks->watched_nodes != NULL ? hooks->watched_nodes() : 0;
    do {
        abi_require(ABI_CALL_WAIT, deadline_ns, resumed, commit_epoch);
    } while (!abi_frame_waits() && abi_info()->resumed == resumed && !(crowded && abi_transmit_room() >= ABI_FRAME_SLOTS_LOW)
             && abi_info()->off_ns == off_ns && !abi_outage_is_pending() && !STATE(is_lending)
             && key_changes() == changes /* the connections of a revoked key must end */
             && (!arrivals.is_awaited || abi_call(ABI_CALL_PAGING, ABI_PAGING_ARRIVALS, 0, 0) == arrivals.count)
             && (nodes == 0 || abi_call(ABI_CALL_CLUSTER, ABI_CLUSTER_NODES, 0, 0) == nodes)
             && (commit_epoch == 0 || abi_call(ABI_CALL_COMMIT, commit_epoch, 0, 0) == 0)
             && (deadline_ns == ABI_NEVER || abi_clock() < deadline_ns));
}

void threads_set_lending(bool on)
{
    STATE(is_lending) = on;
}

uint32_t threads_turns;
const struct thread *threads_observer;

/* Returns the time at its end. */
static uint64_t run(struct thread *thread, uint64_t began_ns)
{
    if (thread->holder != NULL)
        return began_ns; /* the release queues it again */
    threads_running = thread;
    threads_turns += thread != threads_observer;
    hooks->enter(thread, began_ns);
    thread_switch_stacks(&scheduler_stack_pointer, thread->stack_pointer);
    const uint64_t now_ns = abi_clock();
    hooks->leave(thread, now_ns);
    threads_running = NULL;
    return now_ns;
}

static uint32_t bounded_us(uint64_t ns)
{
    return ns < 2000ull * THREAD_LIGHT_US ? (uint32_t)(ns / 1000) + 1 : 2 * THREAD_LIGHT_US;
}

/* For a turn, and the poll before it. A short one that delayed nobody is free: it changes no page. */
static void charge(struct thread *thread, uint64_t ns)
{
    if (threads_first_waiting() == NULL && ns < 1000ull * THREAD_LIGHT_US)
        return;
    const uint32_t us = bounded_us(lead_us(thread) * 1000ull + ns);
    if (!thread->is_light)
        credited_us += bounded_us(ns);
    thread->repaid_us = credited_us + us;
    if (thread->is_light && us >= THREAD_LIGHT_US) {
        thread->is_light = false;
        if (thread->priority == 0)
            thread_move_behind_equals(thread);
    }
}

/* After a turn that began with an empty run queue. With one successor, a round has no choice. */
static bool may_hand_over(const struct thread *thread, uint64_t now_ns, uint64_t round_ns)
{
    const struct thread *woken = threads_first_waiting();
    if (woken == NULL || woken->next != NULL || woken->awaited == NULL)
        return false;
    if (thread->state != THREAD_PARKED || thread->priority != 0 || threads_top_priority() != 0)
        return false;
    if (STATE(is_lending) || round_is_due())
        return false;
    if (round_due_ns > round_ns + THREAD_HAND_OVER_NS)
        round_due_ns = round_ns + THREAD_HAND_OVER_NS;
    if (round_due_ns > parked_due_ns)
        round_due_ns = parked_due_ns;
    return now_ns < round_due_ns;
}

/* Runs `thread`, and those that it hands over to. Returns the time at the end. */
static uint64_t run_turns(struct thread *thread, uint64_t round_ns)
{
    for (uint64_t charged_ns = round_ns, now_ns = abi_clock();; charged_ns = now_ns) {
        const bool was_alone = !threads_have_runnable();
        const uint32_t credited_before_us = credited_us;
        now_ns = run(thread, now_ns);
        charge(thread, now_ns - charged_ns);
        if (!was_alone || !may_hand_over(thread, now_ns, round_ns))
            return now_ns;
        thread = run_queue_take();
        thread->repaid_us += credited_us - credited_before_us; /* they compute as one thread */
    }
}

_Noreturn void threads_run(void)
{
    for (uint64_t now_ns = abi_clock();;) {
        if (abi_info()->resumed != resumed_seen) {
            resumed_seen = abi_info()->resumed;
            threads_wake_all(&threads_resume_event);
        }
        bool crowded = abi_transmit_room() < ABI_FRAME_SLOTS_LOW;
        uint64_t off_ns = abi_info()->off_ns;
        uint32_t changes = key_changes();
        uint64_t poll_due_ns = hooks->poll(now_ns);
        crowded = crowded || abi_transmit_room() < ABI_FRAME_SLOTS_LOW; /* the poll itself may have filled the ring */
        wake_committed();
        wake_for_pages();
        uint64_t thread_due_ns = wake_due(now_ns);
        uint64_t due_ns = poll_due_ns < thread_due_ns ? poll_due_ns : thread_due_ns;
        if (due_ns != round_due_ns)
            round_due_ns = due_ns;
        struct thread *thread = run_queue_take();
        if (thread != NULL) {
            now_ns = run_turns(thread, now_ns);
        } else {
            const uint64_t began_ns = now_ns;
            wait_in_kernel(due_ns, resumed_seen, off_ns, changes, threads_commit_epoch, crowded);
            now_ns = abi_clock();
            credited_us += bounded_us(now_ns - began_ns);
        }
    }
}

/* --- New code ------------------------------------------------------------------------------------------- */

bool threads_rest;

bool threads_take_back(void)
{
    threads_rest = true;
    for (struct thread *thread = threads_next(NULL); thread != NULL; thread = threads_next(thread))
        thread_wake(thread);
    struct thread *thread;
    while ((thread = run_queue_take()) != NULL)
        (void)run(thread, abi_clock());
    for (thread = threads_next(NULL); thread != NULL; thread = threads_next(thread)) {
        if (thread->state != THREAD_RESTS)
            return false;
    }
    return true;
}

void threads_let_go_on(void)
{
    threads_rest = false;
    for (struct thread *thread = threads_next(NULL); thread != NULL; thread = threads_next(thread)) {
        if (thread->state == THREAD_RESTS)
            run_queue_append(thread);
    }
}

void thread_rest(void *at, unsigned how)
{
    struct thread *thread = threads_running;
    check_canary(thread);
    thread->rests_at = at;
    thread->rests_how = how;
    thread->state = THREAD_RESTS;
    to_scheduler(thread);
}

void threads_take_over(const struct threads_hooks *threads_hooks)
{
    hooks = threads_hooks;
    threads_running = NULL;
    threads_rest = false;
    round_due_ns = 0;
    for (struct thread *thread = threads_next(NULL); thread != NULL; thread = threads_next(thread))
        write_canary(thread);
}

void thread_take_up(struct thread *thread, uintptr_t *stack, uintptr_t address, uintptr_t rbx, uintptr_t r12)
{
    take_up(thread, stack, (const uintptr_t[]){address, 0, rbx, r12, 0, 0, 0});
}
