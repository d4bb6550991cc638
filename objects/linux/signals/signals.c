/* Pending signals and their delivery. */
#include <asm-generic/errno.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/groups.h"
#include "objects/linux/process/init.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/signals/choice.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/core.h"
#include "objects/linux/tracing/stops.h"
#include "objects/linux/tracing/tracee.h"

/* Of the program's own instructions: they come before others. */
#define OWN_FAULTS                                                                        \
    (SIGNAL_BIT(SIGILL) | SIGNAL_BIT(SIGTRAP) | SIGNAL_BIT(SIGBUS) | SIGNAL_BIT(SIGFPE) | \
     SIGNAL_BIT(SIGSEGV) | SIGNAL_BIT(SIGSYS))

char signals_as_files;

struct queued_signal {
    struct queued_signal *next;
    struct signal_info info;
};

STATE_VARIABLE(uint32_t, queued_count); /* without those that an earlier release has queued */

bool signal_is_ignored(const struct process *process, int number)
{
    uint64_t handler = process->actions[number].handler;
    bool by_default =
        number == SIGCHLD || number == SIGURG || number == SIGWINCH || number == SIGCONT;
    return handler == HANDLER_IGNORE || (handler == HANDLER_DEFAULT && by_default);
}

/* --- Those that wait -------------------------------------------------------------------------- */

/* A timer's signal that was not taken yet counts those that came since. */
static bool add_to_timer(struct signals *signals, const struct signal_info *info)
{
    struct queued_signal *queued = info->code == SI_TIMER ? signals->first : NULL;
    while (queued != NULL && (queued->info.code != SI_TIMER ||
                              (uint32_t)queued->info.words[0] != (uint32_t)info->words[0]))
        queued = queued->next;
    if (queued != NULL)
        queued->info.words[0] += (info->words[0] >> 32 << 32) + (1ull << 32);
    return queued != NULL;
}

static uint64_t weigh_queues(const struct process *process)
{
    uint64_t count = process->pending.queued;
    for (const struct task *task = process->first; task != NULL; task = task->next)
        count += task->pending.queued;
    return count;
}

static uint64_t count_queued(uint32_t user)
{
    return census_sum(user, weigh_queues);
}

/* For a real-time signal. As on Linux, it counts for the receiver. */
static bool has_room(const struct process *process, const struct signals *signals)
{
    if (signals->queued >= process_limit(process, RLIMIT_SIGPENDING))
        return false;
    if (signals->queued < SIGNALS_SURE)
        return true;
    return shortage_admits_for(census_user(process), SHORTAGE_SIGNALS, STATE(queued_count), 1,
                               SIGNALS_ALL_MAX, count_queued);
}

/* False: no room. The signal is still delivered, without siginfo, unless sigqueue(3) sent it. */
static bool queue(const struct process *process, struct signals *signals,
                  const struct signal_info *info)
{
    bool waits = (signals->bits & SIGNAL_BIT(info->number)) != 0;
    if (add_to_timer(signals, info))
        return true;
    if (info->number < SIGRTMIN && waits)
        return info->code != SI_TIMER; /* which counts those that are lost */
    bool fits = info->number < SIGRTMIN || has_room(process, signals);
    struct queued_signal *queued = fits ? malloc(sizeof *queued) : NULL;
    if (queued != NULL || info->code != SI_QUEUE)
        signals->bits |= SIGNAL_BIT(info->number);
    if (queued == NULL)
        return false;
    *queued = (struct queued_signal){.info = *info};
    *(signals->last != NULL ? &signals->last->next : &signals->first) = queued;
    signals->last = queued;
    signals->queued++;
    STATE(queued_count)++;
    return true;
}

/* `before`: the one behind which it stands; NULL: it is the first. */
static void unqueue(struct signals *signals, struct queued_signal *before,
                    struct queued_signal *queued)
{
    *(before != NULL ? &before->next : &signals->first) = queued->next;
    signals->last = queued->next == NULL ? before : signals->last;
    signals->queued--;
    free(queued);
    STATE(queued_count) -= STATE(queued_count) > 0;
    shortage_released(SHORTAGE_SIGNALS, STATE(queued_count), SIGNALS_ALL_MAX);
}

static void take_from(struct signals *signals, int number, struct signal_info *info)
{
    struct queued_signal *before = NULL, *found = signals->first;
    *info = (struct signal_info){.number = number, .code = SI_KERNEL};
    while (found != NULL && found->info.number != number) {
        before = found;
        found = found->next;
    }
    bool more = false;
    if (found != NULL) {
        *info = found->info;
        for (const struct queued_signal *other = found->next; other != NULL && !more;
             other = other->next)
            more = other->info.number == number;
        unqueue(signals, before, found);
    }
    if (!more)
        signals->bits &= ~SIGNAL_BIT(number);
}

static void forget(struct signals *signals, uint64_t bits)
{
    if ((signals->bits & bits) == 0)
        return;
    signals->bits &= ~bits;
    for (struct queued_signal *before = NULL, *queued = signals->first, *next; queued != NULL;
         queued = next) {
        next = queued->next;
        if ((SIGNAL_BIT(queued->info.number) & bits) != 0)
            unqueue(signals, before, queued);
        else
            before = queued;
    }
}

void signals_drop(struct signals *signals)
{
    forget(signals, UINT64_MAX);
}

void signals_forget(struct process *process, uint64_t bits)
{
    forget(&process->pending, bits);
    for (struct task *task = process->first; task != NULL; task = task->next)
        forget(&task->pending, bits);
}

uint64_t signals_waiting(const struct task *task)
{
    return task->pending.bits | task->process->pending.bits;
}

int signals_take(struct task *task, uint64_t wanted, struct signal_info *info)
{
    uint64_t own = task->pending.bits & wanted;
    own = (own & OWN_FAULTS) != 0 ? own & OWN_FAULTS : own;
    int number = __builtin_ctzll(own != 0 ? own : task->process->pending.bits & wanted) + 1;
    take_from(own != 0 ? &task->pending : &task->process->pending, number, info);
    timers_note_taken(task->process, info);
    return number;
}

void signal_add(struct task *task, const struct signal_info *info)
{
    (void)queue(task->process, &task->pending, info);
}

void signal_force(const struct signal_info *info)
{
    struct task *task = task_current();
    struct signal_action *action = &task->process->actions[info->number];
    if (action->handler == HANDLER_IGNORE || (task->blocked & SIGNAL_BIT(info->number)) != 0)
        action->handler = HANDLER_DEFAULT;
    task->blocked &= ~SIGNAL_BIT(info->number);
    if (action->handler == HANDLER_DEFAULT && !task->is_traced)
        core_end_process(info);
    else
        signal_add(task, info);
}

int64_t signals_peek(const struct signals *signals, uint64_t skipped, int64_t count, uint64_t to)
{
    const struct queued_signal *queued = signals->first;
    int64_t done = 0;
    for (; queued != NULL && skipped > 0; skipped--)
        queued = queued->next;
    for (; queued != NULL && done < count; queued = queued->next, done++) {
        if (!program_give(to, &queued->info, sizeof queued->info))
            return done > 0 ? done : -EFAULT;
        to += sizeof queued->info;
    }
    return done;
}

/* --- Sending ---------------------------------------------------------------------------------- */

/* The first task takes what it does not block; the process's first one stands there while it lives. NULL:
 * all block it. */
static struct task *taker_of(const struct process *process, int number)
{
    struct task *task = process->first;
    while (task != NULL && (task->blocked & SIGNAL_BIT(number)) != 0)
        task = task->next;
    return task;
}

void signals_find_taker(struct process *process, uint64_t bits)
{
    for (uint64_t left = process->pending.bits & bits; left != 0; left &= left - 1) {
        const struct task *taker = taker_of(process, __builtin_ctzll(left) + 1);
        if (taker != NULL)
            thread_wake(taker->thread);
    }
}

void signals_block(uint64_t blocked)
{
    struct task *task = task_current();
    uint64_t more = blocked & ~task->blocked;
    task->blocked = blocked & ~SIGNALS_ALWAYS;
    if ((task->process->pending.bits & more) != 0)
        signals_find_taker(task->process, more);
}

static bool is_kept(const struct process *process, const struct task *task, int number)
{
    task = task != NULL ? task : process->first;
    return (task != NULL && task->is_traced) || !signal_is_ignored(process, number) ||
           (task != NULL && ((task->blocked | task->awaited) & SIGNAL_BIT(number)) != 0);
}

/* Nobody handles it, and it ends the process: that does not wait until a task has its turn. */
static bool ends(const struct process *process, int number)
{
    return number == SIGKILL ||
           (process->actions[number].handler == HANDLER_DEFAULT && !process->stopped &&
            !core_is_wanted(process, number) && (SIGNAL_BIT(number) & SIGNALS_STOP) == 0 &&
            !signal_is_ignored(process, number));
}

int64_t signal_send_info(struct process *process, struct task *task, const struct signal_info *info)
{
    int number = info->number;
    if (number == 0 || process->ended || (process->ending && number != SIGKILL))
        return 0;
    if (number == SIGCONT) {
        signals_forget(process, SIGNALS_STOP);
        process_continue(process);
        tracees_note_job_control(process);
    } else if ((SIGNAL_BIT(number) & SIGNALS_STOP) != 0) {
        signals_forget(process, SIGNAL_BIT(SIGCONT));
    }
    if (!is_kept(process, task, number))
        return 0;
    const struct task *taker = task == NULL ? taker_of(process, number) : task;
    bool is_taken = taker != NULL && ((taker->blocked | taker->awaited) & SIGNAL_BIT(number)) == 0;
    if ((number == SIGKILL || (is_taken && !taker->is_traced)) && init_ignores(process, info))
        return 0;
    if (ends(process, number) && (number == SIGKILL || (is_taken && !taker->is_traced))) {
        process->stopped = false;
        task_event(&process->stopped);
        process_end(process, number);
        return 0;
    }
    bool kept = queue(process, task != NULL ? &task->pending : &process->pending, info);
    if (taker != NULL && signal_is_due(taker))
        thread_wake(taker->thread);
    task_event(&signals_as_files);
    return kept ? 0 : -EAGAIN;
}

void signal_send_to_parent(struct process *parent, const struct process *child,
                           const struct signal_info *info)
{
    const struct task *creator = task_of(child->parent_task);
    if (creator == NULL || creator->process != parent || is_kept(parent, creator, info->number))
        (void)signal_send_info(parent, NULL, info);
}

void signals_note_group(struct process *process, int number)
{
    for (struct task *task = process->first; task != NULL && number != 0; task = task->next)
        task->record.group_signals |= SIGNAL_BIT(number);
}

/* What comes of a call of its own looks as if the program had sent it. SIGPIPE and SIGXFSZ go to
 * the thread that made the call. */
void signal_send(struct process *process, struct task *task, int number)
{
    bool own = process_current() == process;
    if (own && task == NULL && (number == SIGPIPE || number == SIGXFSZ))
        task = task_current();
    uint64_t user = own ? credentials_current()->uids[REAL] : 0;
    const struct signal_info info = {
        .number = number,
        .code = own ? SI_USER : SI_KERNEL,
        .words = {own ? (uint32_t)pid_of(process->id) | user << 32 : 0}};
    (void)signal_send_info(process, task, &info);
}

bool signal_is_due(const struct task *task)
{
    return task_is_ending(task) || signals_chosen_for(task) != 0 ||
           (task->is_traced ? task->due_stops != 0 : task->process->stopped) ||
           cgroup_freezes(task->process);
}

uint64_t signals_poll(uint64_t now_ns)
{
    census_poll();
    return dues_poll(now_ns);
}

/* --- Delivery --------------------------------------------------------------------------------- */

/* Decides whether the interrupted call fails, or is made again behind all handlers. `action` is the
 * first handler's; without one (NULL) the call keeps its deadline. */
static void settle_call(struct task *task, const struct signal_action *action)
{
    struct registers *registers = task->registers;
    const int64_t result = (int64_t)registers->rax, number = task_call(task);
    task_set_call(task, -1);
    if (number < 0 || !is_restart_error(result))
        return;
    if (action != NULL && result != -ERESTARTNOINTR &&
        (result != -ERESTARTSYS || (action->flags & SA_RESTART) == 0)) {
        registers->rax = (uint64_t)-EINTR;
        return;
    }
    registers->rax = (uint64_t)number;
    registers->rip -= 2;
    task->resumed_ns = action == NULL ? task->deadline_ns : 0;
}

/* The next signal to act on, after all stops. False: there is none. *taken counts those of this
 * turn. */
static bool next_signal(struct task *task, unsigned *taken, struct signal_info *info)
{
    for (;;) {
        if (task_is_ending(task) &&
            !(process_holds_objects(task->process) && syscall_hooks.survives()))
            task_exit();
        if (task->is_traced && stops_serve(task, info))
            return true;
        const uint64_t due = signals_chosen_for(task);
        if ((task->process->stopped && !task->is_traced) || cgroup_freezes(task->process)) {
            task_hold(&task->process->stopped, REST_PROGRAM);
        } else if (due == 0) {
            return false;
        } else if (++*taken % SIGNALS_A_TURN == 0) {
            thread_yield();
        } else {
            (void)signals_take(task, due, info);
            if (!task->is_traced || !stops_offer_signal(task, info))
                return true;
        }
    }
}

static void call_handler(struct task *task, const struct signal_info *info)
{
    struct signal_action *action = &task->process->actions[info->number];
    settle_call(task, action);
    if (!handler_call(task->registers, info)) {
        if (info->number == SIGSEGV)
            action->handler = HANDLER_DEFAULT;
        signal_force(&(struct signal_info){.number = SIGSEGV, .code = SI_KERNEL});
    } else if (task->is_traced) {
        stops_note_handler(task);
    }
}

static void act_on(struct task *task, const struct signal_info *info)
{
    struct process *process = task->process;
    const int number = info->number;
    if (signal_is_ignored(process, number) || init_ignores(process, info))
        return;
    if (process->actions[number].handler != HANDLER_DEFAULT)
        call_handler(task, info);
    else if ((SIGNAL_BIT(number) & SIGNALS_STOP) == 0)
        core_end_process(info);
    else if (number == SIGSTOP || !group_is_orphaned(process->pgid))
        process_stop(process, number);
}

void signals_deliver(struct registers *registers, int64_t restart)
{
    struct task *task = task_current();
    struct signal_info info;
    unsigned taken = 0;
    task->registers = registers;
    if (restart >= 0)
        task_set_call(task, restart);
    while (next_signal(task, &taken, &info))
        act_on(task, &info);
    settle_call(task, NULL);
    if (task->restores_sigmask) {
        task->restores_sigmask = false;
        signals_block(task->saved_sigmask);
        while (next_signal(task, &taken, &info))
            act_on(task, &info);
    }
    if (registers->rip >= PROGRAM_END) { /* the return itself would fault */
        core_end_process(&(struct signal_info){.number = SIGSEGV, .code = SI_KERNEL});
        task_exit();
    }
    if (task->is_traced)
        stops_leave(task);
}

struct table_use table_use_queued_signals(void)
{
    return (struct table_use){STATE(queued_count), SIGNALS_ALL_MAX};
}
