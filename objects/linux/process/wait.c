/* Waiting for children: wait4 and waitid. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/wait.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/signal_numbers.h"

static bool is_meant(const struct process *process, int id, unsigned options)
{
    const struct process *self = process_current();
    int group = id == 0 ? self->group : -id;
    bool is_clone = process->end_signal != SIGCHLD;
    if (process->id != 0 && process->tracer == self->id && (id == -1 || process->id == id))
        return true;
    return process->id != 0 && process->parent == self->id && (id <= 0 || process->id == id) &&
           (id > 0 || id == -1 || process->group == group) &&
           ((options & __WALL) != 0 || is_clone == ((options & __WCLONE) != 0)) &&
           ((options & __WNOTHREAD) == 0 || process->parent_task == task_current()->id);
}

/* What there is to tell of it, as wait4 has it; -1: nothing. */
static int status_of(const struct process *process, unsigned options)
{
    bool goes_on = process->stop_status == GOES_ON;
    if (process->ended)
        return (options & WEXITED) != 0 ? process->status : -1;
    if (process->tracer != 0)
        options |= WSTOPPED;
    return process->stop_status != 0 && (options & (goes_on ? WCONTINUED : WSTOPPED)) != 0
               ? process->stop_status
               : -1;
}

/* A child of which there is something to tell; 0: *found is NULL, as there is none yet. `id` as
 * wait4 has it. */
static int64_t find_child(int id, unsigned options, struct process **found, int *status)
{
    for (;;) {
        bool any = false;
        *found = NULL;
        for (struct process *process = processes_next(NULL); process != NULL;
             process = processes_next(process)) {
            if (!is_meant(process, id, options))
                continue;
            any = any || !process->ended || (options & WEXITED) != 0;
            *status = status_of(process, options);
            if (*status < 0)
                continue;
            *found = process;
            return 0;
        }
        if (!any)
            return -ECHILD;
        if ((options & WNOHANG) != 0)
            return 0;
        if (task_wait(processes_events(), ABI_NEVER) != 0)
            return -ERESTARTSYS;
    }
}

static bool tell_child_usage(const struct process *process, uint64_t at)
{
    int64_t usage[18];
    tell_usage(usage, process_cpu_ns(process) + process->children_cpu_ns, process->most_pages);
    return at == 0 || program_give(at, usage, sizeof usage);
}

static void take_child(struct process *process)
{
    if (!process->ended)
        process->stop_status = 0;
    else if (process->parent == process_current()->id)
        process_reap(process, true);
    else
        process->tracer = 0; /* the status is its parent's to take */
}

int64_t linux_wait4(int id, uint64_t told, unsigned options, uint64_t usage)
{
    struct process *found;
    int status;
    if ((options & ~(WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WCLONE | __WALL)) != 0)
        return -EINVAL;
    if (id == INT32_MIN)
        return -ESRCH;
    int64_t error = find_child(id, options | WEXITED, &found, &status);
    if (error != 0 || found == NULL)
        return error;
    int number = found->id;
    bool is_told =
        tell_child_usage(found, usage) && (told == 0 || program_give(told, &status, sizeof status));
    take_child(found);
    return is_told ? number : -EFAULT;
}

/* `id` as wait4 has it. */
static int64_t child_meant(int kind, int id, unsigned *options, int *meant)
{
    *meant = kind == P_ALL ? -1 : kind == P_PGID ? -id : id;
    if (kind != P_PIDFD)
        return 0;
    int64_t process = pidfd_process(id);
    if (process < 0)
        return process;
    *meant = (int)process;
    if ((file_of(id)->flags & O_NONBLOCK) != 0 && (*options & WNOHANG) == 0) {
        *options |= WNOHANG;
        return -EAGAIN; /* if there is nothing to tell */
    }
    return 0;
}

int64_t linux_waitid(int kind, int id, uint64_t info, unsigned options, uint64_t usage)
{
    struct process *found;
    struct signal_info told = {0};
    int status, meant;
    const unsigned what = WEXITED | WSTOPPED | WCONTINUED;
    if ((options & what) == 0 || kind < P_ALL || kind > P_PIDFD ||
        (options & ~(what | WNOHANG | WNOWAIT | __WNOTHREAD | __WCLONE | __WALL)) != 0 ||
        (kind == P_PID && id <= 0) || (kind == P_PGID && id < 0))
        return -EINVAL;
    int64_t otherwise = child_meant(kind, id, &options, &meant);
    if (otherwise != 0 && otherwise != -EAGAIN)
        return otherwise;
    int64_t error = find_child(meant, options, &found, &status);
    if (error != 0 || (found == NULL && otherwise != 0))
        return error != 0 ? error : otherwise;
    bool is_told = true;
    if (found != NULL) {
        told = process_info(found, SIGCHLD, status);
        is_told = tell_child_usage(found, usage);
        if ((options & WNOWAIT) == 0)
            take_child(found);
    }
    is_told = is_told && (info == 0 || program_give(info, &told, sizeof told));
    return is_told ? 0 : -EFAULT;
}
