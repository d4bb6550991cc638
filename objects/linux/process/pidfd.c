/* Processes as files: who waits for such a file waits for the end. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>

#include "objects/core/gates.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/misc/text.h"

#define ID_OF_NOBODY INT32_MAX

/* `state` has the process's time of birth, as its id may be used again; 0: it is not known. */
static int id_of(const struct file *file)
{
    const struct process *process = process_of((int)file->position);
    bool is_other =
        process != NULL && file->state != NULL && process->born_ns != (uintptr_t)file->state;
    return is_other ? ID_OF_NOBODY : (int)file->position;
}

static unsigned pidfd_ready(struct file *file)
{
    const struct process *process = process_of(id_of(file));
    return process == NULL ? POLLIN | POLLHUP : process->ended ? POLLIN : 0;
}

static void pidfd_describe(const struct file *file, struct text *text)
{
    const int id = process_of(id_of(file)) == NULL ? -1 : id_of(file);
    text_add(text, "Pid:\t%d\nNSpid:\t%d\n", id, id);
}

KEPT(100)
static const struct file_kind pidfd_kind = {
    .name = "[pidfd]", .mode = 0600, .ready = pidfd_ready, .describe = pidfd_describe};

int64_t pidfd_number(int process, uint32_t flags)
{
    struct file *file = file_new(&pidfd_kind, (flags & O_NONBLOCK) | O_RDWR, NULL);
    if (file == NULL)
        return -ENOMEM;
    file->position = (uint64_t)process;
    file->state = (void *)(uintptr_t)process_of(process)->born_ns;
    file_await(file, processes_events(), NULL);
    return file_number(file, 0, true);
}

int64_t pidfd_process(int number)
{
    const struct file *file = file_of(number);
    return file == NULL || file->kind != &pidfd_kind ? -EBADF : id_of(file);
}

int64_t linux_pidfd_open(int id, uint32_t flags)
{
    if (id <= 0 || (flags & ~(uint32_t)O_NONBLOCK) != 0)
        return -EINVAL;
    if (process_of(id) == NULL)
        return task_of(id) != NULL ? -ENOENT : -ESRCH;
    return pidfd_number(id, flags);
}

int64_t linux_pidfd_getfd(int number, int wanted, uint32_t flags)
{
    int64_t id = pidfd_process(number);
    if (id < 0 || flags != 0)
        return id < 0 ? id : -EINVAL;
    struct process *process = process_of((int)id);
    if (process == NULL || process->ended)
        return -ESRCH;
    if (!process_may_access(process, REAL))
        return -EPERM;
    struct file *file = number_file(process, wanted);
    if (file == NULL)
        return -EBADF;
    file->references++;
    return file_number(file, 0, true);
}
