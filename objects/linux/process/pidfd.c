/* pidfds, which become readable when their process or thread exits. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"

/* The process with this id, or, with PIDFD_THREAD, with a thread that has it. */
static struct process *find(int id, uint32_t flags)
{
    const struct task *task = (flags & PIDFD_THREAD) != 0 ? task_of(id) : NULL;
    return task != NULL ? task->process : process_of(id);
}

/* `state` holds the process's start time, as its id may be reused; 0: unknown. */
static struct process *process_at(const struct file *file)
{
    struct process *process = find((int)file->position, file->flags);
    bool is_other =
        process != NULL && file->state != NULL && process->start_ns != (uintptr_t)file->state;
    return is_other ? NULL : process;
}

static unsigned pidfd_ready(struct file *file)
{
    const struct process *process = process_at(file);
    if (process == NULL)
        return POLLIN | POLLHUP;
    return process->ended && !process->awaits_members ? POLLIN : 0;
}

static void pidfd_describe(const struct file *file, struct text *text)
{
    const struct process *process = process_at(file);
    const int pid = process == NULL ? -1 : pid_of((int)file->position);
    text_add(text, "Pid:\t%d\nNSpid:", pid);
    if (pid > 0)
        pids_describe(text, pid_namespace_current(), process->pid_namespace, (int)file->position);
    else
        text_add(text, "\t%d", pid);
    text_add(text, "\n");
}

KEPT(100)
static const struct file_operations pidfd_kind = {
    .name = "[pidfd]", .mode = 0600, .poll = pidfd_ready, .show_fdinfo = pidfd_describe};

int64_t pidfd_number(int process, uint32_t flags)
{
    struct file *file = file_new(&pidfd_kind, flags | O_RDWR, NULL);
    if (file == NULL)
        return -ENOMEM;
    file->position = (uint64_t)process;
    const struct process *found = find(process, flags);
    file->state = (void *)(uintptr_t)found->start_ns;
    file_await(file, processes_events(), found->id == process ? NULL : found);
    return file_install_fd(file, 0, true);
}

int64_t pidfd_process(int fd)
{
    const struct file *file = file_of(fd);
    if (file == NULL || file->kind != &pidfd_kind)
        return -EBADF;
    return process_at(file) == NULL ? ID_OF_NOBODY : (int)file->position;
}

int64_t linux_pidfd_open(int id, uint32_t flags)
{
    if (id <= 0 || (flags & ~(uint32_t)(O_NONBLOCK | PIDFD_THREAD)) != 0)
        return -EINVAL;
    id = pid_to_id(id);
    if (find(id, flags) == NULL)
        return task_of(id) != NULL ? -EINVAL : -ESRCH;
    return pidfd_number(id, flags);
}

int64_t linux_pidfd_getfd(int fd, int wanted, uint32_t flags)
{
    int64_t id = pidfd_process(fd);
    if (id < 0 || flags != 0)
        return flags != 0 ? -EINVAL : id;
    struct process *process = process_at(file_of(fd));
    if (process == NULL || process->ended)
        return -ESRCH;
    if (!process_may_access(process, REAL))
        return -EPERM;
    struct file *file = number_file(process, wanted);
    if (file == NULL)
        return -EBADF;
    file->references++;
    return file_install_fd(file, 0, true);
}
