#include "objects/linux/process/throttle.h"

#include <asm/unistd.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/process/dirtying.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/process/task.h"
#include "objects/linux/time/due.h"

/* Charging costs a call for each turn. So only this many are charged after a turn that was long,
 * as one is in which the world blocks, or that left a debt. */
#define CHARGED_TURNS 64
#define LONG_TURN_NS (TURN_NS / 2)
#define CONTENDED_NS 500000000ull /* after a request: its client will probably send another */
#define REPORTED_NS 2000000000ull /* after a wait: `status` names the process */
#define REQUEST_BYTES_MAX 1200u   /* a longer frame is part of a transfer */
/* A real-time thread is late by more than this part of its sleep, and more than a tick's jitter. */
#define LATE_PARTS 4
#define LATE_NS_MIN 1000000ull
#define STRICT_NS 3000000000ull /* after that */
/* After a shorter sleep, the work on one large epoch could make it late. */
#define SHORT_SLEEP_NS 80000000ull
#define PAUSE_COMMITS 2
#define PAUSE_NS_MAX 200000000ull /* a longer commit was a failover */
/* Epochs stay small for one to two of these: after such a sleep, and a paced writer. */
#define CONTROL_SMALL_NS (2 * SHORT_SLEEP_NS)
#define PACED_SMALL_NS 1000000000ull

struct throttle_task {
    struct dirtying dirtying;
    bool is_held;
    bool is_excused;    /* from the rest of this wait */
    uint32_t delta_kib; /* ABI_CALL_DELTA_KIB when its batch began */
    uint64_t slept_ns;  /* when it blocked as a real-time thread; 0: it has not */
};

struct throttle {
    uint32_t turns_left;                            /* to be charged */
    struct abi_backlog backlog;                     /* after the last of them, */
    uint64_t resumed;                               /* ... and abi_info's count then */
    uint64_t contended_until_ns, reported_until_ns; /* 0: over */
    uint64_t control_until_ns;                      /* strict, for a late real-time thread */
    struct abi_throttled last;
    uint64_t unused;
    uint64_t timer_ns; /* the first expiry of any timer, as this round began */
    uint64_t reserved[2];
    struct throttle_task tasks[THREADS_PROGRAM_STATIC];
};

STATE_VARIABLE(struct throttle, throttle);

static struct throttle_task *entry_of(const struct task *task)
{
    return TASK_ENTRY(STATE(throttle).tasks, task, throttle);
}

void throttle_begin_task(const struct task *task)
{
    *entry_of(task) = (struct throttle_task){0};
}

/* A short unicast frame with UDP, or with TCP's SYN or PSH. Bare ACKs do not count, as the writer's
 * own output causes them. This is only a hint, so nothing is validated. */
static bool is_request(const struct abi_frame_slot *slot)
{
    enum { TYPE_AT = 12, IP_AT = 14, IPV4 = 0x0800, IPV6 = 0x86dd, IPV6_BYTES = 40 };
    enum { TCP = 6, UDP = 17, TCP_FLAGS_AT = 13, SYN = 2, PSH = 8 };
    const uint8_t *ip = slot->frame + IP_AT;
    const int type = slot->frame[TYPE_AT] << 8 | slot->frame[TYPE_AT + 1];
    const bool is_multicast = (slot->frame[0] & 1) != 0;
    if (slot->bytes > REQUEST_BYTES_MAX || is_multicast || (type != IPV4 && type != IPV6))
        return false;
    const uint8_t protocol = type == IPV4 ? ip[9] : ip[6];
    const uint8_t flags = ip[(type == IPV4 ? (ip[0] & 15) * 4 : IPV6_BYTES) + TCP_FLAGS_AT];
    return protocol == UDP || (protocol == TCP && (flags & (SYN | PSH)) != 0);
}

static bool request_waits(void)
{
    const struct abi_frame_slot *slots = (const struct abi_frame_slot *)ABI_RECEIVE_ADDRESS;
    const uint32_t end = abi_receive_info()->produced;
    for (uint32_t at = abi_ring_state()->receive_consumed; at != end; at++) {
        if (is_request(&slots[at % ABI_FRAME_SLOTS]))
            return true;
    }
    return false;
}

static void keep_epochs_small(uint64_t now_ns, uint64_t for_ns)
{
    volatile uint64_t *until_ns = (volatile uint64_t *)ABI_SMALL_EPOCHS_ADDRESS;
    if (*until_ns < now_ns + for_ns)
        *until_ns = now_ns + 2 * for_ns;
}

void throttle_poll(uint64_t now_ns)
{
    struct throttle *all = &STATE(throttle);
    keep_epochs_small(0, 1); /* a time in the past: they may grow */
    if (threads_have_realtime())
        all->timer_ns = dues_next_ns();
    if ((all->turns_left > 0 || all->reported_until_ns != 0) &&
        all->contended_until_ns < now_ns + CONTENDED_NS && request_waits())
        all->contended_until_ns = now_ns + CONTENDED_NS;
    if (all->contended_until_ns != 0 && now_ns >= all->contended_until_ns)
        all->contended_until_ns = 0;
    if (all->reported_until_ns != 0 && now_ns >= all->reported_until_ns) {
        all->reported_until_ns = 0;
        all->last = (struct abi_throttled){0};
    }
}

uint64_t throttle_due_ns(uint64_t now_ns)
{
    const struct throttle *all = &STATE(throttle);
    const struct thread *next = threads_first_waiting();
    const struct task *task = next == NULL ? NULL : task_of_thread(next);
    /* Without a deadline, a task that is alone would neither get ticks nor yield. */
    if (task != NULL && all->turns_left > 0 && entry_of(task)->dirtying.is_heavy)
        return now_ns + (throttle_is_paced(task) ? 0 : LONG_TURN_NS);
    return all->reported_until_ns != 0 ? all->reported_until_ns : ABI_NEVER;
}

bool throttle_is_paced(const struct task *task)
{
    return STATE(throttle).contended_until_ns != 0 && entry_of(task)->dirtying.is_heavy;
}

/* A saturated server never sleeps, but it polls. */
void throttle_note_call(const struct task *task, uint64_t number)
{
    if (STATE(throttle).turns_left > 0 &&
        (number == __NR_epoll_wait || number == __NR_epoll_pwait || number == __NR_epoll_pwait2 ||
         number == __NR_poll || number == __NR_ppoll || number == __NR_select ||
         number == __NR_pselect6))
        entry_of(task)->dirtying.has_waited = true;
}

void throttle_excuse(const struct task *task)
{
    if (entry_of(task)->is_held) {
        entry_of(task)->is_excused = true;
        thread_wake(task->thread);
    }
}

static void excuse_threads(const struct process *process)
{
    for (const struct task *task = process->first; task != NULL; task = task->next)
        throttle_excuse(task);
}

/* Reads the backlog, and the pages dirtied since the last time. False: there are no epochs. */
static bool sample(struct throttle *all, uint32_t *pages)
{
    const int64_t packed = abi_call(ABI_CALL_BACKLOG, 0, 0, 0);
    if (packed < 0)
        return false;
    const struct abi_backlog backlog = abi_backlog_unpack((uint64_t)packed);
    const bool is_continuous = all->turns_left > 0 && all->resumed == abi_info()->resumed;
    *pages = is_continuous ? (backlog.faults - all->backlog.faults) & ABI_BACKLOG_FAULTS_MASK : 0;
    all->backlog = backlog;
    all->resumed = abi_info()->resumed;
    return true;
}

/* Any timer may be the one that woke it. Without recent long turns, no writer is to blame. */
void throttle_begin_realtime_turn(const struct task *task, uint64_t now_ns)
{
    struct throttle *all = &STATE(throttle);
    const uint64_t slept_ns = entry_of(task)->slept_ns, deadline_ns = task->thread->deadline_ns;
    const uint64_t due_ns = deadline_ns < all->timer_ns ? deadline_ns : all->timer_ns;
    if (slept_ns == 0 || due_ns <= slept_ns || due_ns > now_ns)
        return;
    const uint64_t sleep_ns = due_ns - slept_ns, late_ns = now_ns - due_ns;
    if (all->turns_left > 0 && late_ns > LATE_NS_MIN && late_ns > sleep_ns / LATE_PARTS)
        all->control_until_ns = all->contended_until_ns = now_ns + STRICT_NS;
    if (sleep_ns < SHORT_SLEEP_NS)
        keep_epochs_small(now_ns, CONTROL_SMALL_NS);
}

void throttle_end_turn(const struct task *task, uint64_t took_ns, uint64_t now_ns)
{
    struct throttle *all = &STATE(throttle);
    struct throttle_task *entry = entry_of(task);
    const bool sleeps = task->thread->state == THREAD_PARKED && !entry->is_held &&
                        !thread_awaits_page(task->thread) && !task_is_runnable(task);
    const bool awaits_lock = sleeps && task->futex.where != NULL;
    /* A writer that only inherits a priority keeps its debt. */
    const bool is_realtime =
        task->thread->priority != 0 && realtime_base_priority(task->thread) != 0;
    uint32_t pages;
    if (is_realtime || entry->slept_ns != 0)
        entry->slept_ns = is_realtime && sleeps ? now_ns : 0;
    if (throttle_is_paced(task))
        keep_epochs_small(now_ns, PACED_SMALL_NS);
    if (awaits_lock && all->reported_until_ns != 0)
        excuse_threads(task->process);
    if (all->turns_left == 0 && took_ns < LONG_TURN_NS && !entry->dirtying.is_heavy)
        return;
    if (!sample(all, &pages)) {
        all->turns_left = 0;
        entry->dirtying = (struct dirtying){0};
        return;
    }
    if (is_realtime) {
        entry->dirtying = (struct dirtying){0};
    } else {
        /* Of a longer turn, the world may have been blocked for most. */
        dirtying_charge(&entry->dirtying, pages, took_ns < TURN_NS ? took_ns : TURN_NS,
                        &all->backlog, now_ns < all->control_until_ns);
        /* Handing a lock to a real-time thread is no wait for input. */
        entry->dirtying.has_waited |= sleeps && !(awaits_lock && threads_top_priority() != 0);
    }
    if (took_ns >= LONG_TURN_NS || entry->dirtying.debt_pages > 0)
        all->turns_left = CHARGED_TURNS;
    else if (all->turns_left > 0)
        all->turns_left--;
}

void throttle_end_loan(const struct task *task, uint32_t pages, uint64_t ran_ns)
{
    struct throttle *all = &STATE(throttle);
    struct dirtying *dirtying = &entry_of(task)->dirtying;
    const int64_t packed =
        pages == 0 && dirtying->debt_pages == 0 ? -1 : abi_call(ABI_CALL_BACKLOG, 0, 0, 0);
    if (packed < 0)
        return;
    struct abi_backlog backlog = abi_backlog_unpack((uint64_t)packed);
    dirtying_charge(dirtying, pages, ran_ns, &backlog, abi_clock() < all->control_until_ns);
    if (all->turns_left > 0) /* the faults since the last sample belong to the task on core 0 */
        backlog.faults = all->backlog.faults;
    all->backlog = backlog;
    if (dirtying->debt_pages > 0)
        all->turns_left = CHARGED_TURNS;
}

static bool may_wait(const struct task *task)
{
    return !entry_of(task)->is_excused && !threads_rest && !task_is_ending(task) &&
           !signal_is_due(task);
}

/* The kernel's work on an epoch comes before the world, and so before a real-time thread. So
 * beside a late one, the writer leaves the node idle for most of the time. */
static void pause_for_control(const struct task *task, uint64_t held_since_ns)
{
    const uint64_t now_ns = abi_clock(), pause_ns = (now_ns - held_since_ns) * PAUSE_COMMITS;
    if (now_ns < STATE(throttle).control_until_ns && may_wait(task))
        (void)thread_park(entry_of(task),
                          now_ns + (pause_ns < PAUSE_NS_MAX ? pause_ns : PAUSE_NS_MAX));
}

static void begin_batch(struct throttle_task *entry)
{
    const uint32_t delta_kib = (uint32_t)abi_call(ABI_CALL_DELTA_KIB, 0, 0, 0);
    dirtying_begin_batch(&entry->dirtying, delta_kib - entry->delta_kib,
                         abi_clock() < STATE(throttle).control_until_ns);
    entry->delta_kib = delta_kib;
}

static void hold(const struct task *task, uint64_t epoch)
{
    struct throttle *all = &STATE(throttle);
    struct throttle_task *entry = entry_of(task);
    const uint64_t began_ns = abi_clock();
    entry->is_held = true;
    while (may_wait(task) && abi_call(ABI_CALL_COMMIT, epoch, 0, 0) == 0) {
        const uint64_t now_ns = abi_clock();
        all->last.pid = (uint32_t)task->process->id;
        memcpy(all->last.name, task->process->name, sizeof all->last.name);
        all->reported_until_ns = now_ns + REPORTED_NS;
        if (threads_commit_epoch == 0 || epoch < threads_commit_epoch)
            threads_commit_epoch = epoch;
        (void)thread_park(&threads_commit_event, now_ns + REPORTED_NS / 2);
    }
    pause_for_control(task, began_ns);
    entry->is_held = false;
    if (!entry->is_excused) { /* otherwise it waits at its next yield */
        begin_batch(entry);
        thread_yield(); /* it was woken after throttle_due_ns */
    }
    entry->is_excused = false;
}

/* It may need the GIL, which has no priority inheritance, from the writer right now. */
static bool control_task_awaits_lock(const struct process *process)
{
    for (const struct task *task = process->first; task != NULL; task = task->next) {
        if (task->thread->is_control && task->futex.where != NULL)
            return true;
    }
    return false;
}

void throttle_yield(void)
{
    thread_yield();
    throttle_wait();
}

void throttle_wait(void)
{
    const struct throttle *all = &STATE(throttle);
    const struct task *task = task_current();
    if (task == NULL || !entry_of(task)->dirtying.is_heavy || task->thread->priority != 0 ||
        control_task_awaits_lock(task->process))
        return;
    const enum dirtying_wait wait =
        dirtying_decide(&entry_of(task)->dirtying, &all->backlog, all->contended_until_ns != 0);
    if (wait == DIRTYING_WAIT_ALL)
        hold(task, (uint64_t)abi_call(ABI_CALL_COMMIT, 0, 0, 0));
    else if (wait == DIRTYING_WAIT_OLDEST)
        hold(task, all->backlog.committed + 1);
}

const struct abi_throttled *throttle_last(void)
{
    return &STATE(throttle).last;
}
