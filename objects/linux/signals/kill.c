/* kill(2) and the other system calls that send signals. */
#include <asm-generic/errno.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/init.h"
#include "objects/linux/signals/numbers.h"

enum { PIDFD_SIGNAL_THREAD = 1, PIDFD_SIGNAL_THREAD_GROUP = 2 };

static struct signal_info from_here(int number, int code)
{
    uint64_t user = credentials_current()->uids[REAL];
    return (struct signal_info){.number = number,
                                .code = code,
                                .words = {(uint32_t)pid_of(process_current()->id) | user << 32}};
}

static bool may_signal(const struct process *process, int number)
{
    const struct credentials *own = credentials_current(), *theirs = &process->cred;
    uint32_t real = own->uids[REAL], effective = own->uids[EFFECTIVE];
    return process == process_current() || credentials_capable(own, CAP_KILL) ||
           (number == SIGCONT && process->sid == process_current()->sid) ||
           real == theirs->uids[REAL] || real == theirs->uids[SAVED] ||
           effective == theirs->uids[REAL] || effective == theirs->uids[SAVED];
}

/* `info` names the sender as its own PID namespace does. Only a sender outside a namespace can kill
 * or stop process 1 there. */
static int64_t send(struct process *process, struct task *task, const struct signal_info *info)
{
    const struct process *self = process_current();
    const int sender = pid_seen_by(process, self->id);
    if ((info->number == SIGKILL || info->number == SIGSTOP) && sender != 0 &&
        pid_namespace_is_init(process))
        return 0;
    if (process->pid_namespace == self->pid_namespace || info->code == SI_TIMER ||
        info->code == SI_SIGIO)
        return signal_send_info(process, task, info);
    struct signal_info translated = *info;
    translated.words[0] = info->words[0] >> 32 << 32 | (uint32_t)sender;
    return signal_send_info(process, task, &translated);
}

/* For kill(-1). */
static bool is_among_all(const struct process *process)
{
    if (pid_namespace_current() != NULL)
        return process != process_current() && pid_of(process->id) > INIT_ID;
    return process != process_current() && !process->is_builtin && !init_spares(process);
}

/* `id` 0 and below: a group of processes, 0 the caller's own; -1: all others. */
int64_t linux_kill(int id, int number)
{
    if (number < 0 || number >= SIGNALS)
        return -EINVAL;
    if (id == INT32_MIN)
        return -ESRCH;
    const struct signal_info info = from_here(number, SI_USER);
    const struct task *task = id > 0 ? pid_to_task(id) : NULL;
    struct process *only = task != NULL ? task->process : process_of(pid_to_id(id));
    int group = id == 0 ? process_current()->pgid : pid_to_id(-id), found = 0, sent = 0;
    if (id == -1)
        init_note_broadcast();
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        bool meant = id > 0     ? process == only
                     : id == -1 ? is_among_all(process)
                                : process->pgid == group;
        if (!meant || init_overlooks(process))
            continue;
        found++;
        if (!may_signal(process, number))
            continue;
        sent++;
        if (id <= 0)
            signals_note_group(process, number);
        (void)send(process, NULL, &info);
    }
    if (found == 0)
        return -ESRCH;
    return sent > 0 || id == -1 ? 0 : -EPERM; /* Linux reports no EPERM for -1 */
}

static int64_t send_to_task(int group, int id, const struct signal_info *info)
{
    struct task *task = task_of(pid_to_id(id));
    if (id <= 0 || group == 0 || group < -1 || info->number < 0 || info->number >= SIGNALS)
        return -EINVAL;
    if (task == NULL || (group > 0 && task->process->id != pid_to_id(group)))
        return -ESRCH;
    if (!may_signal(task->process, info->number))
        return -EPERM;
    int64_t error = send(task->process, task, info);
    return info->code == SI_TKILL ? 0 : error;
}

int64_t linux_tgkill(int group, int id, int number)
{
    const struct signal_info info = from_here(number, SI_TKILL);
    return group <= 0 ? -EINVAL : send_to_task(group, id, &info);
}

int64_t linux_tkill(int id, int number)
{
    const struct signal_info info = from_here(number, SI_TKILL);
    return send_to_task(-1, id, &info);
}

/* A program may not send others a siginfo that appears to come from the kernel. */
static bool may_tell(const struct signal_info *info, int id)
{
    return (info->code < 0 && info->code != SI_TKILL) || id == pid_of(process_current()->id);
}

static int64_t signal_queue(int id, const struct signal_info *info)
{
    const struct task *task = task_of(pid_to_id(id));
    struct process *process = task != NULL ? task->process : process_of(pid_to_id(id));
    if (info->number < 0 || info->number >= SIGNALS)
        return -EINVAL;
    if (process == NULL || init_overlooks(process))
        return -ESRCH;
    if (!may_signal(process, info->number))
        return -EPERM;
    return send(process, NULL, info);
}

int64_t linux_rt_sigqueueinfo(int id, int number, uint64_t user_at)
{
    struct signal_info info;
    if (!program_take(&info, user_at, sizeof info))
        return -EFAULT;
    info.number = number;
    return may_tell(&info, id) ? signal_queue(id, &info) : -EPERM;
}

int64_t linux_rt_tgsigqueueinfo(int group, int id, int number, uint64_t user_at)
{
    struct signal_info info;
    if (!program_take(&info, user_at, sizeof info))
        return -EFAULT;
    info.number = number;
    if (group <= 0)
        return -EINVAL;
    return may_tell(&info, group) ? send_to_task(group, id, &info) : -EPERM;
}

static int process_of_inode(const struct inode *inode)
{
    if (inode == NULL || inode_operations_of(inode)->process_id == NULL)
        return 0;
    return inode_operations_of(inode)->process_id(inode);
}

int64_t linux_pidfd_send_signal(int fd, int signal, uint64_t user_at, uint32_t flags)
{
    const struct file *file = file_of(fd);
    int by_directory = file == NULL ? 0 : process_of_inode(file->inode);
    int64_t id = by_directory != 0 ? by_directory : pidfd_process(fd);
    if (id < 0 || flags > PIDFD_SIGNAL_THREAD_GROUP)
        return id < 0 ? id : -EINVAL;
    if (flags == 0 && file != NULL && (file->flags & PIDFD_THREAD) != 0)
        flags = PIDFD_SIGNAL_THREAD;
    if (id == ID_OF_NOBODY || (by_directory != 0 && process_of(by_directory) == NULL))
        return -ESRCH;
    const int pid = pid_of((int)id);
    if (pid == 0)
        return -EINVAL;
    struct signal_info info;
    if (user_at == 0)
        return (flags == PIDFD_SIGNAL_THREAD ? linux_tkill : linux_kill)(pid, signal);
    if (!program_take(&info, user_at, sizeof info))
        return -EFAULT;
    if (info.number != signal)
        return -EINVAL;
    if (!may_tell(&info, pid))
        return -EPERM;
    return flags == PIDFD_SIGNAL_THREAD ? send_to_task(-1, pid, &info) : signal_queue(pid, &info);
}
