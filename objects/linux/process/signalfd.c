/* Signals as a file: signalfd. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/misc/text.h"
#include "objects/linux/process/signal_numbers.h"

/* The scheduler asks, too, for signal-driven I/O. It has no signals. */
static uint64_t told_by(const struct file *file)
{
    const struct task *task = task_current();
    return task == NULL ? 0 : signals_waiting(task) & *(const uint64_t *)file->state;
}

/* As signalfd has it: number, error, code, process, user, number of a file, ... */
static int64_t signals_read(struct file *file, void *buffer, size_t bytes)
{
    size_t done = 0;
    struct signal_info info;
    if (bytes < 128)
        return -EINVAL;
    bytes = bytes / 128 < SIGNALS_A_TURN ? bytes : (size_t)SIGNALS_A_TURN * 128;
    for (uint64_t due; (due = told_by(file)) != 0 && bytes - done >= 128; done += 128) {
        uint32_t told[32] = {(uint32_t)signals_take(task_current(), due, &info)};
        told[1] = (uint32_t)info.error;
        told[2] = (uint32_t)info.code;
        told[3] = (uint32_t)info.words[0];
        told[4] = (uint32_t)(info.words[0] >> 32);
        told[10] = (uint32_t)info.words[1];                    /* a child's status */
        told[11] = (uint32_t)info.words[1];                    /* a value, as a number, */
        memcpy(told + 12, &info.words[1], sizeof *info.words); /* ... and as an address */
        memcpy((char *)buffer + done, told, sizeof told);
    }
    return done > 0 ? (int64_t)done : -EAGAIN;
}

static unsigned signals_ready(struct file *file)
{
    return told_by(file) != 0 ? POLLIN : 0;
}

static void signals_close(struct file *file)
{
    free(file->state);
}

static void signals_describe(const struct file *file, struct text *text)
{
    text_add(text, "sigmask:\t%016lx\n", *(const uint64_t *)file->state);
}

KEPT(101)
static const struct file_kind signals_kind = {.name = "[signalfd]",
                                              .mode = 0600,
                                              .read = signals_read,
                                              .ready = signals_ready,
                                              .close = signals_close,
                                              .describe = signals_describe};

int64_t linux_signalfd4(int number, uint64_t mask, size_t bytes, uint32_t flags)
{
    uint64_t wanted;
    if (bytes != sizeof wanted || (flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    if (!program_take(&wanted, mask, sizeof wanted))
        return -EFAULT;
    wanted &= ~SIGNALS_ALWAYS;
    struct file *file = number == -1 ? NULL : file_of(number);
    if (number != -1) {
        if (file == NULL || file->kind != &signals_kind)
            return file == NULL ? -EBADF : -EINVAL;
        *(uint64_t *)file->state = wanted;
        task_event(&signals_as_files);
        return number;
    }
    uint64_t *kept = malloc(sizeof *kept);
    if (kept == NULL)
        return -ENOMEM;
    *kept = wanted;
    file = file_new(&signals_kind, (flags & O_NONBLOCK) | O_RDWR, kept);
    if (file != NULL)
        file_await(file, &signals_as_files, NULL);
    else
        free(kept);
    return file_number(file, 0, (flags & O_CLOEXEC) != 0);
}

int64_t linux_signalfd(int number, uint64_t mask, size_t bytes)
{
    return linux_signalfd4(number, mask, bytes, 0);
}
