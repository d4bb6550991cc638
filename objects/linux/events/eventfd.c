/* eventfd(2). */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/events/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"

#define COUNTER_MAX (UINT64_MAX - 1)
enum { EFD_SEMAPHORE = 1 };

struct eventfd {
    uint64_t value;
    bool is_semaphore;
};

static int64_t eventfd_read(struct file *file, void *buffer, size_t bytes)
{
    struct eventfd *counter = file->state;
    if (bytes < sizeof counter->value)
        return -EINVAL;
    if (counter->value == 0)
        return -EAGAIN;
    uint64_t reported = counter->is_semaphore ? 1 : counter->value;
    memcpy(buffer, &reported, sizeof reported);
    counter->value -= reported;
    task_event(file->awaited);
    return sizeof reported;
}

static int64_t eventfd_write(struct file *file, const void *data, size_t bytes)
{
    struct eventfd *counter = file->state;
    uint64_t more;
    if (bytes < sizeof more)
        return -EINVAL;
    program_copy(&more, data, sizeof more);
    if (more == UINT64_MAX)
        return -EINVAL;
    if (more > COUNTER_MAX - counter->value)
        return -EAGAIN;
    counter->value += more;
    task_event(file->awaited);
    return sizeof more;
}

static unsigned eventfd_ready(struct file *file)
{
    uint64_t value = ((const struct eventfd *)file->state)->value;
    return (value < COUNTER_MAX ? POLLOUT : 0) | (value > 0 ? POLLIN : 0);
}

static void free_state(struct file *file)
{
    free(file->state);
}

static void eventfd_describe(const struct file *file, struct text *text)
{
    text_add(text, "eventfd-count: %16lx\n", ((const struct eventfd *)file->state)->value);
}

KEPT(067)
static const struct file_operations eventfd_kind = {.name = "[eventfd]",
                                                    .mode = 0600,
                                                    .read = eventfd_read,
                                                    .tolerates_races = true,
                                                    .write = eventfd_write,
                                                    .poll = eventfd_ready,
                                                    .close = free_state,
                                                    .show_fdinfo = eventfd_describe};

int64_t eventfd_add(int fd, uint64_t more)
{
    struct file *file = file_of(fd);
    if (file == NULL || file->kind != &eventfd_kind)
        return file == NULL ? -EBADF : -EINVAL;
    if (more > 0)
        (void)eventfd_write(file, &more, sizeof more);
    return 0;
}

int64_t linux_eventfd2(unsigned value, int flags)
{
    uint32_t wanted = (uint32_t)flags;
    if ((wanted & ~(uint32_t)(EFD_SEMAPHORE | O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    struct eventfd *counter = malloc(sizeof *counter);
    struct file *file =
        counter == NULL ? NULL : file_new(&eventfd_kind, (wanted & O_NONBLOCK) | O_RDWR, counter);
    if (file == NULL) {
        free(counter);
        return -ENOMEM;
    }
    *counter = (struct eventfd){.value = value, .is_semaphore = (wanted & EFD_SEMAPHORE) != 0};
    return file_install_fd(file, 0, (wanted & O_CLOEXEC) != 0);
}

int64_t linux_eventfd(unsigned value)
{
    return linux_eventfd2(value, 0);
}
