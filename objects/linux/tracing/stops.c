#include "objects/linux/tracing/stops.h"

#include <asm-generic/errno.h>
#include <linux/ptrace.h>
#include <linux/sched.h>

#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/seccomp.h"
#include "objects/linux/tracing/tracee.h"

#define SYSGOOD 0x80

static bool steps(const struct tracee *tracee)
{
    return tracee->restart == PTRACE_SINGLESTEP || tracee->restart == PTRACE_SYSEMU_SINGLESTEP;
}

/* The option for an event is the bit with its number. */
static bool wants(const struct tracee *tracee, int event)
{
    return (tracee->options >> event & 1) != 0;
}

static void remove_trap_flag(struct tracee *tracee)
{
    struct registers *registers = tracee->task->registers;
    if (!tracee->has_trap_flag)
        return;
    tracee->has_trap_flag = false;
    registers->flags &= ~FLAG_TRAP;
    if (registers->whole == 0) /* `syscall` has copied the flags */
        registers->r11 &= ~FLAG_TRAP;
}

/* --- One stop --------------------------------------------------------------------------------- */

/* `code` is a signal, with an event in its second byte. No other thread may run before finish_stop. */
static void begin_stop(struct tracee *tracee, enum tracee_stop stop, int code)
{
    struct task *task = tracee->task;
    tracee->stop = stop;
    tracee->is_stopped = true;
    tracee->listens = false;
    tracee->signal = 0;
    tracee->info = (struct signal_info){
        .number = code & 127,
        .code = code,
        .words = {(uint32_t)pid_of(task->id) | (uint64_t)task->cred.uids[REAL] << 32}};
    task->due_stops &= (uint8_t)~DUE_INTERRUPT;
    tracee_report(tracee, code << 8 | 127);
}

static void begin_call_stop(struct tracee *tracee, enum tracee_stop stop)
{
    tracee->message =
        stop == STOP_CALL_ENTRY ? PTRACE_EVENTMSG_SYSCALL_ENTRY : PTRACE_EVENTMSG_SYSCALL_EXIT;
    begin_stop(tracee, stop,
               SIGTRAP | ((tracee->options & PTRACE_O_TRACESYSGOOD) != 0 ? SYSGOOD : 0));
}

/* Waits for the restart, and returns which stop it was. Does not return if the task is to end. */
static enum tracee_stop finish_stop(struct tracee *tracee, enum rest how)
{
    struct task *task = tracee->task;
    while (tracee->is_stopped && !task_is_ending(task))
        task_hold(tracee, how);
    if (task_is_ending(task))
        task_exit();
    const enum tracee_stop stop = tracee->stop;
    tracee->stop = STOP_NONE;
    if (stop == STOP_CALL_ENTRY || stop == STOP_CALL_EXIT) {
        const struct signal_info info = {.number = tracee->signal, .code = SI_KERNEL};
        (void)signal_send_info(task->process, task, &info);
    }
    return stop;
}

/* --- Before a system call --------------------------------------------------------------------- */

static void enter_call(struct tracee *tracee)
{
    struct task *task = tracee->task;
    remove_trap_flag(tracee);
    task_set_call(task, (int64_t)task->registers->rax);
    task->registers->rax = (uint64_t)-ENOSYS;
    tracee->is_in_call = true;
    tracee->skips_call =
        tracee->restart == PTRACE_SYSEMU || tracee->restart == PTRACE_SYSEMU_SINGLESTEP;
    if (tracee->skips_call || tracee->restart == PTRACE_SYSCALL)
        begin_call_stop(tracee, STOP_CALL_ENTRY);
}

/* The filters judge the call as the tracer has left it, after either stop. */
static bool admit_traced_call(struct tracee *tracee)
{
    struct task *task = tracee->task;
    uint16_t message;
    if (tracee->stop == STOP_NONE)
        enter_call(tracee);
    for (;;) {
        const bool was_asked = finish_stop(tracee, REST_CALL) == STOP_SECCOMP;
        const int number = task_call(task);
        if (tracee->skips_call || (was_asked && number < 0))
            return false;
        const enum seccomp_verdict verdict = seccomp_judge(task, number, &message);
        if (verdict == SECCOMP_REFUSES || number == -1)
            return false;
        if (verdict == SECCOMP_ALLOWS || was_asked) {
            task->registers->rax = (uint64_t)number;
            return true;
        }
        task->registers->rax = (uint64_t)-ENOSYS;
        if (!wants(tracee, PTRACE_EVENT_SECCOMP))
            return false;
        tracee->message = message;
        begin_stop(tracee, STOP_SECCOMP, SIGTRAP | PTRACE_EVENT_SECCOMP << 8);
    }
}

bool stops_admit_call(struct task *task)
{
    uint16_t message;
    if (task->is_traced)
        return admit_traced_call(tracee_of(task));
    const enum seccomp_verdict verdict = seccomp_judge(task, (int)task->registers->rax, &message);
    if (verdict == SECCOMP_ASKS_TRACER)
        task->registers->rax = (uint64_t)-ENOSYS;
    return verdict == SECCOMP_ALLOWS;
}

/* --- Events ----------------------------------------------------------------------------------- */

bool stops_note_clone(struct task *child, uint64_t flags, int exit_signal)
{
    struct tracee *tracee = tracee_of(task_current());
    if (tracee == NULL || tracee->tracer == NULL)
        return false;
    const int event = (flags & CLONE_VFORK) != 0 ? PTRACE_EVENT_VFORK
                      : exit_signal == SIGCHLD   ? PTRACE_EVENT_FORK
                                                 : PTRACE_EVENT_CLONE;
    tracee->event = (flags & CLONE_UNTRACED) == 0 && wants(tracee, event) ? event : 0;
    tracee->message = (uint32_t)pid_seen_by(tracee->tracer->process, child->id);
    tracee->vfork_child = event == PTRACE_EVENT_VFORK ? child->id : 0;
    if (tracee->event != 0 || (flags & CLONE_PTRACE) != 0) {
        tracee_attach_child(tracee, child);
        task_set_call(child, task_call(tracee->task));
    }
    return true;
}

void stops_note_exec(struct task *task)
{
    struct tracee *tracee = tracee_of(task);
    if (tracee == NULL || tracee->tracer == NULL)
        return;
    if (wants(tracee, PTRACE_EVENT_EXEC))
        tracee->event = PTRACE_EVENT_EXEC;
    else if (!tracee->is_seized)
        signal_send(task->process, task, SIGTRAP);
}

/* Two tasks that trace each other must not both wait here. */
void stops_before_exit(struct task *task)
{
    struct tracee *tracee = tracee_of(task);
    const struct process *process = task->process;
    if (tracee == NULL)
        return;
    if (tracee->stop != STOP_EXIT && wants(tracee, PTRACE_EVENT_EXIT) &&
        !task_is_ending(tracee->tracer)) {
        tracee->message = (uint32_t)(process->ending ? process->status : tracee->exit_status);
        begin_stop(tracee, STOP_EXIT, SIGTRAP | PTRACE_EVENT_EXIT << 8);
    }
    while (tracee->stop == STOP_EXIT && tracee->is_stopped && !process->ends_at_once)
        task_hold(tracee, REST_PROGRAM);
    tracee->is_stopped = tracee->listens = tracee->has_report = false;
}

/* --- On the way back to the program ----------------------------------------------------------- */

static void wait_for_vfork_child(struct tracee *tracee)
{
    const void *awaited = vfork_awaited(tracee->vfork_child);
    if (awaited != NULL) {
        task_hold(awaited, REST_PROGRAM);
        return;
    }
    tracee->vfork_child = 0;
    tracee->event = PTRACE_EVENT_VFORK_DONE;
}

/* The processor does not trap behind `syscall`. */
static void leave_call(struct tracee *tracee)
{
    tracee->is_in_call = false;
    if (tracee->restart == PTRACE_SYSCALL)
        begin_call_stop(tracee, STOP_CALL_EXIT);
    else if (tracee->restart == PTRACE_SINGLESTEP)
        signal_force(&(struct signal_info){
            .number = SIGTRAP, .code = TRAP_BRKPT, .words = {tracee->task->registers->rip}});
}

static void stop_as_asked(struct tracee *tracee)
{
    const struct process *process = tracee->task->process;
    const int signal = process->stop_signal != 0 ? process->stop_signal : SIGSTOP;
    tracee->task->due_stops = 0;
    if (tracee->is_seized)
        begin_stop(tracee, STOP_EVENT,
                   (process->stopped ? signal : SIGTRAP) | PTRACE_EVENT_STOP << 8);
    else if (process->stopped)
        begin_stop(tracee, STOP_GROUP, signal);
}

/* False: nothing is left to do. */
static bool advance(struct tracee *tracee)
{
    if (tracee->event != 0) {
        if (wants(tracee, tracee->event))
            begin_stop(tracee, STOP_EVENT, SIGTRAP | tracee->event << 8);
        tracee->event = 0;
    } else if (tracee->vfork_child != 0) {
        wait_for_vfork_child(tracee);
    } else if (tracee->is_in_call) {
        leave_call(tracee);
    } else if (tracee->task->due_stops != 0) {
        stop_as_asked(tracee);
    } else {
        return false;
    }
    return true;
}

/* A signal that the task blocks by now is queued again. */
static bool take_injected_signal(const struct tracee *tracee, struct signal_info *info)
{
    const struct task *tracer = tracee->tracer;
    if (tracee->signal == 0)
        return false;
    if (tracee->was_continued && (SIGNAL_BIT(tracee->signal) & SIGNALS_STOP) != 0 &&
        tracee->task->process->actions[tracee->signal].handler == HANDLER_DEFAULT)
        return false;
    *info = tracee->info;
    if (tracee->signal != info->number) {
        *info = (struct signal_info){.number = tracee->signal, .code = SI_USER};
        if (tracer != NULL)
            info->words[0] = (uint32_t)pid_of(tracer->id) | (uint64_t)tracer->cred.uids[REAL] << 32;
    }
    if ((tracee->task->blocked & SIGNAL_BIT(info->number)) == 0)
        return true;
    signal_add(tracee->task, info);
    return false;
}

bool stops_serve(struct task *task, struct signal_info *info)
{
    struct tracee *tracee = tracee_of(task);
    remove_trap_flag(tracee);
    do {
        if (finish_stop(tracee, REST_PROGRAM) == STOP_SIGNAL && take_injected_signal(tracee, info))
            return true;
    } while (advance(tracee));
    if (tracee->tracer == NULL)
        tracee_free(tracee);
    return false;
}

bool stops_offer_signal(struct task *task, const struct signal_info *info)
{
    struct tracee *tracee = tracee_of(task);
    if (tracee->tracer == NULL)
        return false;
    begin_stop(tracee, STOP_SIGNAL, info->number);
    tracee->info = *info;
    tracee->signal = info->number;
    tracee->was_continued = false;
    return true;
}

void stops_note_handler(struct task *task)
{
    if (steps(tracee_of(task)))
        begin_stop(tracee_of(task), STOP_EVENT, SIGTRAP);
}

void stops_leave(struct task *task)
{
    struct tracee *tracee = tracee_of(task);
    if (!steps(tracee) || (task->registers->flags & FLAG_TRAP) != 0)
        return;
    task->registers->flags |= FLAG_TRAP;
    tracee->has_trap_flag = true;
}
