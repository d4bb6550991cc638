#include "objects/linux/tracing/tracee.h"

#include <linux/ptrace.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/limits.h"

struct tracees {
    struct tracee *first; /* the newest */
    uint64_t count;       /* with the spare ones */
    struct tracee *by_task[THREADS_PROGRAM_STATIC];
};

STATE_VARIABLE(struct tracees, tracees);

struct tracee *tracee_of(const struct task *task)
{
    return task->is_traced ? *TASK_ENTRY(STATE(tracees).by_task, task, tracee) : NULL;
}

struct tracee *tracees_next(const struct tracee *previous)
{
    return previous == NULL ? STATE(tracees).first : previous->next;
}

int tracee_tracer_id(const struct task *task)
{
    const struct tracee *tracee = tracee_of(task);
    return tracee == NULL || tracee->tracer == NULL ? 0 : tracee->tracer->id;
}

bool tracee_is_stopped(const struct task *task)
{
    return task->is_traced && tracee_of(task)->is_stopped;
}

static struct tracee *first_thread_of(const struct process *process)
{
    struct tracee *tracee = STATE(tracees).first;
    while (tracee != NULL &&
           (tracee->id != process->id || tracee->process != process->id || tracee->has_lost_id))
        tracee = tracee->next;
    return tracee;
}

/* --- Attaching and detaching ------------------------------------------------------------------ */

static uint64_t count_tracees(uint32_t user)
{
    uint64_t count = 0;
    for (const struct tracee *at = STATE(tracees).first; at != NULL; at = at->next)
        count += at->tracer != NULL && census_user(at->tracer->process) == user;
    return count;
}

static struct tracee *allocate(void)
{
    const bool has_room =
        shortage_admits(SHORTAGE_TRACEES, STATE(tracees).count, 1, TRACEES_MAX, count_tracees);
    struct tracee *tracee = has_room ? calloc(1, sizeof *tracee) : NULL;
    STATE(tracees).count += tracee != NULL;
    return tracee;
}

static void bind(struct tracee *tracee, struct task *task)
{
    struct tracee *former = task->id == task->process->id ? first_thread_of(task->process) : NULL;
    if (former != NULL)
        former->has_lost_id = true;
    tracee->task = task;
    tracee->id = task->id;
    tracee->process = task->process->id;
    tracee->is_in_call = task->record.call != 0;
    tracee->link = &STATE(tracees).first;
    tracee->next = STATE(tracees).first;
    if (tracee->next != NULL)
        tracee->next->link = &tracee->next;
    STATE(tracees).first = *TASK_ENTRY(STATE(tracees).by_task, task, tracee) = tracee;
    task->is_traced = true;
}

/* The process whose first thread it is, or was; NULL: there is none. */
static struct process *led_process(const struct tracee *tracee)
{
    if (tracee->id != tracee->process || tracee->has_lost_id)
        return NULL;
    return tracee->task != NULL ? tracee->task->process : process_of(tracee->id);
}

static void set_tracer(struct tracee *tracee, struct task *tracer)
{
    struct process *process = led_process(tracee);
    tracee->tracer = tracer;
    if (process == NULL)
        return;
    process->tracer = tracer == NULL ? 0 : tracer->process->id;
    process->tracer_is_privileged = tracee->is_privileged;
}

struct tracee *tracee_attach(struct task *task, struct task *tracer, bool is_privileged)
{
    struct tracee *tracee = task->is_traced ? tracee_of(task) : allocate();
    if (tracee == NULL)
        return NULL;
    if (!task->is_traced)
        bind(tracee, task);
    tracee->is_privileged = is_privileged;
    set_tracer(tracee, tracer);
    if (task->process->stopped)
        tracee_ask_to_stop(task, DUE_JOB_CONTROL);
    return tracee;
}

bool tracee_reserve_child(void)
{
    struct tracee *parent = tracee_of(task_current());
    if (parent != NULL && parent->spare == NULL)
        parent->spare = allocate();
    return parent == NULL || parent->spare != NULL;
}

void tracee_attach_child(struct tracee *parent, struct task *child)
{
    struct tracee *tracee = parent->spare;
    parent->spare = NULL;
    bind(tracee, child);
    tracee->options = parent->options;
    tracee->is_seized = parent->is_seized;
    tracee->is_privileged = parent->is_privileged;
    set_tracer(tracee, parent->tracer);
    if (tracee->is_seized)
        child->due_stops = DUE_INTERRUPT;
    else
        signal_add(child, &(struct signal_info){.number = SIGSTOP, .code = SI_USER});
}

void tracee_restart(struct tracee *tracee, uint32_t request, int signal)
{
    tracee->restart = request;
    if (!tracee->is_stopped)
        return;
    tracee->signal = signal;
    tracee->is_stopped = tracee->listens = tracee->has_report = false;
    thread_wake(tracee->task->thread);
}

void tracee_free(struct tracee *tracee)
{
    *tracee->link = tracee->next;
    if (tracee->next != NULL)
        tracee->next->link = tracee->link;
    if (tracee->task != NULL)
        tracee->task->is_traced = false;
    STATE(tracees).count -= tracee->spare != NULL ? 2 : 1;
    free(tracee->spare);
    free(tracee);
}

/* The ended process whose parent waits for this record to go; NULL: there is none. */
static struct process *held_process(const struct tracee *tracee)
{
    struct process *process = led_process(tracee);
    return process != NULL && process->ended && process->tracer != 0 ? process : NULL;
}

static void detach(struct tracee *tracee, int signal)
{
    struct process *held = held_process(tracee);
    set_tracer(tracee, NULL);
    if (tracee->task == NULL) {
        tracee_free(tracee);
        if (held != NULL)
            process_announce_end(held);
        return;
    }
    tracee->options = 0;
    tracee->is_seized = false;
    tracee->task->due_stops = 0;
    tracee_restart(tracee, PTRACE_CONT, signal);
}

void tracee_detach(struct tracee *tracee, int signal)
{
    detach(tracee, signal);
    task_event(processes_events());
}

void tracee_ask_to_stop(struct task *task, unsigned why)
{
    struct tracee *tracee = tracee_of(task);
    task->due_stops |= (uint8_t)why;
    if (tracee->listens)
        tracee_restart(tracee, tracee->restart, 0);
    else
        thread_wake(task->thread);
}

/* --- Reports ---------------------------------------------------------------------------------- */

struct signal_info tracee_wait_info(const struct tracee *tracee)
{
    const int pid = pid_seen_by(tracee->tracer->process, tracee->id);
    struct signal_info info = wait_info(pid, tracee->user, tracee->status);
    if (tracee->task != NULL) {
        info.code = CLD_TRAPPED;
        info.words[1] = (uint32_t)tracee->status >> 8;
    }
    return info;
}

void tracee_report(struct tracee *tracee, int status)
{
    struct process *tracer = tracee->tracer->process;
    const struct process *process =
        tracee->task != NULL ? tracee->task->process : process_of(tracee->process);
    const struct signal_action *action = &tracer->actions[SIGCHLD];
    tracee->status = status;
    tracee->has_report = true;
    tracee->group = process->pgid;
    tracee->user = process->cred.uids[REAL];
    struct signal_info info = tracee_wait_info(tracee);
    if (tracee->task != NULL)
        info.words[1] &= 127;
    if (tracee->task == NULL || (action->flags & SA_NOCLDSTOP) == 0)
        (void)signal_send_info(tracer, NULL, &info);
    task_event(processes_events());
}

bool tracee_is_waitable(const struct tracee *tracee)
{
    if (!tracee->has_report)
        return false;
    if (tracee->task != NULL)
        return tracee->stop == STOP_EXIT || !task_is_ending(tracee->task);
    for (const struct tracee *other = STATE(tracees).first;
         other != NULL && tracee->id == tracee->process; other = other->next) {
        if (other != tracee && other->process == tracee->process && other->tracer == tracee->tracer)
            return false;
    }
    return true;
}

void tracee_take_report(struct tracee *tracee)
{
    tracee->has_report = false;
    tracee->signal = 0; /* should the tracer end now, the signal is lost, as on Linux */
    if (tracee->task != NULL)
        return;
    struct process *held = held_process(tracee);
    if (held != NULL && held->parent == held->tracer)
        process_reap(held, true);
    tracee_detach(tracee, 0);
}

/* --- What happens to tasks and processes ------------------------------------------------------ */

void tracees_note_exit(struct task *task)
{
    bool was_tracer = false;
    for (struct tracee *tracee = STATE(tracees).first, *next; tracee != NULL; tracee = next) {
        next = tracee->next;
        if (tracee->tracer != task)
            continue;
        if ((tracee->options & PTRACE_O_EXITKILL) != 0 && tracee->task != NULL &&
            !tracee->task->process->ends_at_once)
            signal_send(tracee->task->process, NULL, SIGKILL);
        detach(tracee, tracee->signal);
        was_tracer = true;
    }
    if (was_tracer)
        task_event(processes_events());
    struct tracee *own = tracee_of(task);
    if (own == NULL)
        return;
    task->is_traced = false;
    own->task = NULL;
    own->is_stopped = own->has_report = false;
    if (own->tracer == NULL)
        tracee_free(own);
    else if (own->id != own->process)
        tracee_report(own, task->process->ending ? task->process->status : own->exit_status);
}

bool tracees_hold_end(const struct process *process)
{
    struct tracee *tracee = process->tracer == 0 ? NULL : first_thread_of(process);
    if (tracee != NULL)
        tracee_report(tracee, process->status);
    return tracee != NULL;
}

void tracees_note_new_id(struct task *task)
{
    struct tracee *own = tracee_of(task), *former;
    while ((former = first_thread_of(task->process)) != NULL && former != own)
        tracee_detach(former, 0);
    if (own == NULL)
        return;
    if (own->tracer != NULL)
        own->message = (uint32_t)pid_seen_by(own->tracer->process, own->id);
    own->id = task->id;
    set_tracer(own, own->tracer);
}

void tracees_note_job_control(const struct process *process)
{
    for (struct task *task = process->first; task != NULL; task = task->next) {
        if (task->is_traced && !process->stopped)
            tracee_of(task)->was_continued = true;
        if (tracee_tracer_id(task) != 0 && (process->stopped || tracee_of(task)->is_seized))
            tracee_ask_to_stop(task, DUE_JOB_CONTROL);
    }
}

void tracees_take_over(void)
{
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->tracer == 0 || first_thread_of(process) != NULL)
            continue;
        struct task *task = task_of(process->id), *tracer = task_of(process->tracer);
        process->tracer = 0;
        if (task != NULL && tracer != NULL)
            (void)tracee_attach(task, tracer, process->tracer_is_privileged);
    }
}
