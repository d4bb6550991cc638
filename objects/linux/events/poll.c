/* poll(2) and select(2). */
#include "objects/linux/events/poll.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/events/calls.h"
#include "objects/linux/events/epoll.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/time/clock.h"

int64_t poll_block(uint64_t mask, size_t mask_bytes)
{
    struct task *task = task_current();
    uint64_t wanted;
    if (mask == 0)
        return 0;
    if (mask_bytes != sizeof wanted)
        return -EINVAL;
    if (!program_take(&wanted, mask, sizeof wanted))
        return -EFAULT;
    if (task->restores_sigmask)
        return 0;
    task->saved_sigmask = task->blocked;
    task->restores_sigmask = true;
    task->blocked = wanted;
    return 0;
}

int64_t poll_deadline(uint64_t timeout, uint64_t *deadline_ns)
{
    struct linux_time time;
    *deadline_ns = ABI_NEVER;
    if (timeout == 0)
        return 0;
    if (!program_take(&time, timeout, sizeof time))
        return -EFAULT;
    if (!time_is_valid(&time))
        return -EINVAL;
    *deadline_ns = ns_of(&time) == 0 ? 0 : deadline_after(&time);
    return 0;
}

/* --- Looking, and waiting --------------------------------------------------------------------- */

/* How many are ready; `due_ns` becomes the time at which another one will be. */
static int64_t look(struct pollfd *polled, size_t count, uint64_t *due_ns)
{
    int64_t ready = 0;
    for (size_t i = 0; i < count; i++) {
        struct file *file = file_of(polled[i].fd);
        unsigned wanted = (unsigned)polled[i].events | POLLERR | POLLHUP;
        polled[i].revents = 0;
        if (file != NULL) {
            polled[i].revents = (int16_t)(file_ready(file) & wanted);
            uint64_t file_ns = file_due_ns(file);
            *due_ns = file_ns < *due_ns ? file_ns : *due_ns;
        } else if (polled[i].fd >= 0) {
            polled[i].revents = POLLNVAL;
        }
        ready += polled[i].revents != 0;
    }
    return ready;
}

/* Until one of them changes; others may close them meanwhile. */
static int64_t wait_for_change(const struct pollfd *polled, size_t count, uint64_t due_ns)
{
    struct observer *observers = calloc(count + 1, sizeof *observers);
    if (observers == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < count; i++) {
        struct file *file = file_of(polled[i].fd);
        if (file == NULL)
            continue;
        file->references++;
        observers[i] = (struct observer){.kind = OBSERVER_TASK, .task = task_current()};
        observer_join(&observers[i], file);
    }
    int64_t error = task_wait(task_current(), due_ns);
    for (size_t i = 0; i < count; i++) {
        if (observers[i].file == NULL)
            continue;
        observer_leave(&observers[i]);
        file_release(observers[i].file);
    }
    free(observers);
    return error != 0 ? -ERESTARTNOHAND : 0;
}

static int64_t poll_until(struct pollfd *polled, size_t count, uint64_t deadline_ns)
{
    for (;;) {
        uint64_t due_ns = deadline_ns;
        epolls_begin_pass();
        int64_t ready = look(polled, count, &due_ns);
        epolls_end_pass();
        if (ready > 0 || deadline_ns == 0 ||
            (deadline_ns != ABI_NEVER && abi_clock() >= deadline_ns))
            return ready;
        int64_t error = wait_for_change(polled, count, due_ns);
        if (error != 0)
            return error;
    }
}

/* The remaining time, which is written back unless the timeout is absent or unwritable. */
static struct linux_time left_until(uint64_t deadline_ns)
{
    uint64_t now_ns = abi_clock();
    return linux_time_of(deadline_ns > now_ns ? deadline_ns - now_ns : 0);
}

/* --- poll ------------------------------------------------------------------------------------- */

static int64_t poll_program(uint64_t at, uint64_t count, uint64_t deadline_ns)
{
    if (count > process_limit(process_current(), RLIMIT_NOFILE))
        return -EINVAL;
    size_t bytes = count * sizeof(struct pollfd), reached = bytes;
    struct pollfd *polled = task_scratch(bytes);
    if (polled == NULL)
        return -ENOMEM;
    if (!program_take(polled, at, bytes))
        return -EFAULT;
    int64_t ready = poll_until(polled, count, deadline_ns);
    struct pollfd *reported = ready < 0 ? NULL : program_write(at, &reached);
    if (ready >= 0 && reached < bytes)
        return -EFAULT;
    for (size_t i = 0; i < count && ready >= 0; i++)
        reported[i].revents = polled[i].revents; /* and nothing else: other threads may change it */
    return ready;
}

int64_t linux_poll(uint64_t polled, uint64_t count, int timeout_ms)
{
    return poll_program(polled, count, deadline_ms(timeout_ms));
}

int64_t linux_ppoll(uint64_t polled, uint64_t count, uint64_t timeout, uint64_t mask,
                    size_t mask_bytes)
{
    uint64_t deadline_ns;
    int64_t error = poll_deadline(timeout, &deadline_ns);
    if (error == 0)
        error = poll_block(mask, mask_bytes);
    if (error != 0)
        return error;
    int64_t ready = poll_program(polled, count, deadline_ns);
    const struct linux_time left = left_until(deadline_ns);
    if (timeout != 0)
        (void)program_give(timeout, &left, sizeof left);
    return ready;
}

/* --- select ----------------------------------------------------------------------------------- */

enum { SETS = 3 }; /* readfds, writefds, exceptfds */

struct selected {
    uint64_t *words[SETS];
    struct pollfd *polled;
};

static const unsigned set_events[SETS] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};

/* The files that the program named. Returns how many, or an error. */
static int64_t take_sets(struct selected *selected, int count)
{
    int64_t used = 0;
    for (int i = 0; i < count; i++) {
        unsigned wanted = 0;
        for (unsigned set = 0; set < SETS; set++)
            wanted |= (selected->words[set][i / 64] >> (i % 64) & 1) != 0 ? set_events[set] : 0;
        if (wanted != 0 && file_of(i) == NULL)
            return -EBADF;
        if (wanted != 0)
            selected->polled[used++] = (struct pollfd){.fd = i, .events = (int16_t)wanted};
    }
    return used;
}

/* What is not ready leaves its sets. Returns how often files stand in them still. */
static int64_t notify_sets(struct selected *selected, int64_t used)
{
    int64_t reported = 0;
    for (int64_t i = 0; i < used; i++) {
        const struct pollfd *polled = &selected->polled[i];
        uint64_t bit = 1ull << (polled->fd % 64);
        for (unsigned set = 0; set < SETS; set++) {
            uint64_t *word = &selected->words[set][polled->fd / 64];
            if ((*word & bit) == 0)
                continue;
            if (((unsigned)polled->revents & set_events[set]) != 0)
                reported++;
            else
                *word &= ~bit;
        }
    }
    return reported;
}

static int64_t select_until(int count, const uint64_t at[SETS], uint64_t deadline_ns)
{
    if (count < 0)
        return -EINVAL;
    int most = fdtable_of(process_current())->room; /* Linux, too, looks no further */
    count = count < most ? count : most;
    size_t bytes = ((size_t)count + 63) / 64 * 8;
    uint64_t *words = task_scratch(SETS * bytes + (size_t)count * sizeof(struct pollfd));
    if (words == NULL)
        return -ENOMEM;
    struct selected selected = {.polled = (void *)(words + SETS * bytes / sizeof *words)};
    for (unsigned set = 0; set < SETS; set++) {
        selected.words[set] = memset(words + set * bytes / sizeof *words, 0, bytes);
        if (at[set] != 0 && !program_take(selected.words[set], at[set], bytes))
            return -EFAULT;
    }
    int64_t used = take_sets(&selected, count);
    int64_t ready = used < 0 ? used : poll_until(selected.polled, (size_t)used, deadline_ns);
    if (ready < 0)
        return ready;
    ready = notify_sets(&selected, used);
    for (unsigned set = 0; set < SETS; set++) {
        if (at[set] != 0 && !program_give(at[set], selected.words[set], bytes))
            return -EFAULT;
    }
    return ready;
}

int64_t linux_select(int count, uint64_t readable, uint64_t writable, uint64_t odd,
                     uint64_t timeout)
{
    struct linux_time time = {0}; /* its second word in microseconds */
    uint64_t deadline_ns = ABI_NEVER;
    if (timeout != 0) {
        if (!program_take(&time, timeout, sizeof time))
            return -EFAULT;
        if (time.s < 0 || time.ns < 0)
            return -EINVAL;
        if (__builtin_add_overflow(time.s, time.ns / 1000000, &time.s))
            time.s = INT64_MAX;
        time.ns = time.ns % 1000000 * 1000;
        deadline_ns = deadline_after(&time);
    }
    int64_t ready = select_until(count, (const uint64_t[]){readable, writable, odd}, deadline_ns);
    time = left_until(deadline_ns);
    time.ns /= 1000;
    if (timeout != 0)
        (void)program_give(timeout, &time, sizeof time);
    return ready;
}

int64_t linux_pselect6(int count, uint64_t readable, uint64_t writable, uint64_t odd,
                       uint64_t timeout, uint64_t mask_and_bytes)
{
    uint64_t deadline_ns, mask[2] = {0};
    if (mask_and_bytes != 0 && !program_take(mask, mask_and_bytes, sizeof mask))
        return -EFAULT;
    int64_t error = poll_deadline(timeout, &deadline_ns);
    if (error == 0)
        error = poll_block(mask[0], mask[1]);
    if (error != 0)
        return error;
    int64_t ready = select_until(count, (const uint64_t[]){readable, writable, odd}, deadline_ns);
    const struct linux_time left = left_until(deadline_ns);
    if (timeout != 0)
        (void)program_give(timeout, &left, sizeof left);
    return ready;
}
