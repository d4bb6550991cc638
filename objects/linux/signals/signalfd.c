/* Signals as a file: signalfd. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/signalfd.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/signals/numbers.h"

/* The scheduler asks, too, for signal-driven I/O. It has no signals. */
static uint64_t reported_by(const struct file *file)
{
    const struct task *task = task_current();
    return task == NULL ? 0 : signals_waiting(task) & *(const uint64_t *)file->state;
}

/* What the words mean depends on the code, and for the kernel's own codes on the signal. */
static struct signalfd_siginfo record_of(const struct signal_info *info)
{
    const uint64_t *words = info->words;
    const int kind = info->code > 0 && info->code < SI_KERNEL ? info->number : 0;
    struct signalfd_siginfo record = {
        .ssi_signo = (uint32_t)info->number, .ssi_errno = info->error, .ssi_code = info->code};
    if (kind == SIGSYS) {
        record.ssi_call_addr = words[0];
        record.ssi_syscall = (int32_t)words[1];
        record.ssi_arch = (uint32_t)(words[1] >> 32);
    } else if (kind == SIGILL || kind == SIGTRAP || kind == SIGBUS || kind == SIGFPE ||
               kind == SIGSEGV) {
        record.ssi_addr = words[0];
    } else if ((kind != 0 && kind != SIGCHLD) || info->code == SI_SIGIO) {
        record.ssi_band = (uint32_t)words[0];
        record.ssi_fd = (int32_t)words[1];
    } else if (info->code == SI_TIMER) {
        record.ssi_tid = (uint32_t)words[0];
        record.ssi_overrun = (uint32_t)(words[0] >> 32);
    } else {
        record.ssi_pid = (uint32_t)words[0];
        record.ssi_uid = (uint32_t)(words[0] >> 32);
    }
    if (kind == SIGCHLD) {
        record.ssi_status = (int32_t)words[1];
        record.ssi_utime = words[2];
        record.ssi_stime = words[3];
    } else if (info->code < 0 && info->code != SI_SIGIO) {
        record.ssi_int = (int32_t)words[1];
        record.ssi_ptr = words[1];
    }
    return record;
}

static int64_t signals_read(struct file *file, void *buffer, size_t bytes)
{
    size_t done = 0;
    struct signal_info info;
    if (bytes < 128)
        return -EINVAL;
    bytes = bytes / 128 < SIGNALS_A_TURN ? bytes : (size_t)SIGNALS_A_TURN * 128;
    for (uint64_t due; (due = reported_by(file)) != 0 && bytes - done >= 128; done += 128) {
        (void)signals_take(task_current(), due, &info);
        const struct signalfd_siginfo record = record_of(&info);
        memcpy((char *)buffer + done, &record, sizeof record);
    }
    return done > 0 ? (int64_t)done : -EAGAIN;
}

static unsigned signals_ready(struct file *file)
{
    return reported_by(file) != 0 ? POLLIN : 0;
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
static const struct file_operations signals_kind = {.name = "[signalfd]",
                                                    .mode = 0600,
                                                    .read = signals_read,
                                                    .poll = signals_ready,
                                                    .close = signals_close,
                                                    .show_fdinfo = signals_describe};

int64_t linux_signalfd4(int fd, uint64_t mask, size_t bytes, uint32_t flags)
{
    uint64_t wanted;
    if (bytes != sizeof wanted || (flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    if (!program_take(&wanted, mask, sizeof wanted))
        return -EFAULT;
    wanted &= ~SIGNALS_ALWAYS;
    struct file *file = fd == -1 ? NULL : file_of(fd);
    if (fd != -1) {
        if (file == NULL || file->kind != &signals_kind)
            return file == NULL ? -EBADF : -EINVAL;
        *(uint64_t *)file->state = wanted;
        task_event(&signals_as_files);
        return fd;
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
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

int64_t linux_signalfd(int number, uint64_t mask, size_t bytes)
{
    return linux_signalfd4(number, mask, bytes, 0);
}
