/* Waiting for children: wait4 and waitid. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/wait.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/tracee.h"

/* A change of state that the caller can wait for. */
struct change {
    int id, status;
    struct process *process; /* NULL: of a tracee whose process is gone */
    struct tracee *tracee;   /* NULL: the caller learns it as the parent */
};

struct signal_info wait_info(int pid, uint32_t user, int status)
{
    bool stopped = (status & 255) == 127, exited = (status & 127) == 0;
    return (struct signal_info){.number = SIGCHLD,
                                .code = status == STATUS_CONTINUED           ? CLD_CONTINUED
                                        : stopped                            ? CLD_STOPPED
                                        : exited                             ? CLD_EXITED
                                        : (status & STATUS_CORE_DUMPED) != 0 ? CLD_DUMPED
                                                                             : CLD_KILLED,
                                .words = {(uint32_t)pid | (uint64_t)user << 32,
                                          status == STATUS_CONTINUED ? SIGCONT
                                          : stopped || exited        ? (uint64_t)(status >> 8 & 255)
                                                                     : (uint64_t)(status & 127)}};
}

struct signal_info process_info(const struct process *process, const struct process *receiver,
                                int number, int status)
{
    struct signal_info info =
        wait_info(pid_seen_by(receiver, process->id), process->cred.uids[REAL], status);
    info.number = number;
    const struct usage usage = usage_of_process(process);
    info.words[2] = usage.user_ns / NS_A_TICK;
    info.words[3] = usage.system_ns / NS_A_TICK;
    return info;
}

/* `wanted` as wait4 has it. */
static bool matches(int wanted, int id, int group)
{
    if (wanted > 0)
        return id == wanted;
    return wanted == -1 || group == (wanted == 0 ? process_current()->pgid : -wanted);
}

static bool is_meant(const struct process *process, int id, unsigned options)
{
    bool is_clone = process->exit_signal != SIGCHLD;
    return process->parent == process_current()->id && matches(id, process->id, process->pgid) &&
           ((options & __WALL) != 0 || is_clone == ((options & __WCLONE) != 0)) &&
           ((options & __WNOTHREAD) == 0 || process->parent_task == task_current()->id);
}

/* The wait status to report; -1: none. */
static int status_of(const struct process *process, unsigned options)
{
    bool goes_on = process->stop_status == STATUS_CONTINUED;
    if (process->awaits_members)
        return -1;
    if (process->ended)
        return (options & WEXITED) != 0 && process->tracer == 0 ? process->status : -1;
    if (process->tracer == process->parent && !goes_on) /* it is reported as a ptrace stop */
        return -1;
    return process->stop_status != 0 && (options & (goes_on ? WCONTINUED : WSTOPPED)) != 0
               ? process->stop_status
               : -1;
}

/* These two return whether any is meant, and fill *found if one of those has changed. */
static bool search_children(int id, unsigned options, struct change *found)
{
    bool any = false;
    for (struct process *process = processes_next(NULL); process != NULL && found->id == 0;
         process = processes_next(process)) {
        if (!is_meant(process, id, options))
            continue;
        any = any || !process->ended || (options & WEXITED) != 0;
        if (status_of(process, options) >= 0)
            *found = (struct change){process->id, status_of(process, options), process, NULL};
    }
    return any;
}

static bool search_tracees(int id, unsigned options, struct change *found)
{
    const struct task *self = task_current();
    bool any = false;
    for (struct tracee *tracee = tracees_next(NULL); tracee != NULL && found->id == 0;
         tracee = tracees_next(tracee)) {
        const struct task *task = tracee->task;
        if (tracee->tracer == NULL || tracee->tracer->process != self->process ||
            ((options & __WNOTHREAD) != 0 && tracee->tracer != self) ||
            !matches(id, tracee->id, task != NULL ? task->process->pgid : tracee->group) ||
            (task == NULL && (options & WEXITED) == 0))
            continue;
        any = true;
        if (tracee_is_waitable(tracee))
            *found =
                (struct change){tracee->id, tracee->status, process_of(tracee->process), tracee};
    }
    return any;
}

/* If it returns 0 and found->id is 0, nothing has changed yet. A change comes before the SIGCHLD
 * that announces it. */
static int64_t find_change(int id, unsigned options, struct change *found)
{
    *found = (struct change){0};
    for (bool is_interrupted = false;;) {
        bool any = search_tracees(id, options, found);
        any = search_children(id, options, found) || any;
        if (!any)
            return -ECHILD;
        if (found->id != 0 || (options & WNOHANG) != 0)
            return 0;
        if (is_interrupted)
            return -ERESTARTSYS;
        is_interrupted = task_wait(processes_events(), ABI_NEVER) != 0;
        if (task_is_ending(task_current()))
            return -ERESTARTSYS;
    }
}

static void take_change(const struct change *change)
{
    if (change->tracee != NULL)
        tracee_take_report(change->tracee);
    else if (change->process->ended)
        process_reap(change->process, true);
    else
        change->process->stop_status = 0;
}

int64_t linux_wait4(int id, uint64_t user_at, unsigned options, uint64_t usage)
{
    struct change found;
    if ((options & ~(WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WCLONE | __WALL)) != 0)
        return -EINVAL;
    if (id == INT32_MIN)
        return -ESRCH;
    int64_t error =
        find_change(id < -1 ? -pid_to_id(-id) : pid_to_id(id), options | WEXITED, &found);
    if (error != 0 || found.id == 0)
        return error;
    bool is_told = usage_give_of_child(found.process, usage) &&
                   (user_at == 0 || program_give(user_at, &found.status, sizeof found.status));
    take_change(&found);
    return is_told ? pid_of(found.id) : -EFAULT;
}

/* `id` as wait4 has it. */
static int64_t child_meant(int kind, int id, unsigned *options, int *meant)
{
    *meant = kind == P_ALL ? -1 : kind == P_PGID ? -pid_to_id(id) : pid_to_id(id);
    if (kind != P_PIDFD)
        return 0;
    int64_t process = pidfd_process(id);
    if (process < 0)
        return process;
    *meant = (int)process;
    if ((file_of(id)->flags & O_NONBLOCK) != 0 && (*options & WNOHANG) == 0) {
        *options |= WNOHANG;
        return -EAGAIN; /* if there is nothing to report */
    }
    return 0;
}

int64_t linux_waitid(int kind, int id, uint64_t info, unsigned options, uint64_t usage)
{
    struct change found;
    struct signal_info reported = {0};
    int meant;
    const unsigned what = WEXITED | WSTOPPED | WCONTINUED;
    if ((options & what) == 0 || kind < P_ALL || kind > P_PIDFD ||
        (options & ~(what | WNOHANG | WNOWAIT | __WNOTHREAD | __WCLONE | __WALL)) != 0 ||
        (kind == P_PID && id <= 0) || (kind == P_PGID && id < 0))
        return -EINVAL;
    int64_t otherwise = child_meant(kind, id, &options, &meant);
    if (otherwise != 0 && otherwise != -EAGAIN)
        return otherwise;
    int64_t error = find_change(meant, options, &found);
    if (error != 0 || (found.id == 0 && otherwise != 0))
        return error != 0 ? error : otherwise;
    bool is_told = true;
    if (found.id != 0) {
        reported = found.tracee != NULL
                       ? tracee_wait_info(found.tracee)
                       : process_info(found.process, process_current(), SIGCHLD, found.status);
        is_told = usage_give_of_child(found.process, usage);
        if ((options & WNOWAIT) == 0)
            take_change(&found);
    }
    is_told = is_told && (info == 0 || program_give(info, &reported, sizeof reported));
    return is_told ? 0 : -EFAULT;
}
