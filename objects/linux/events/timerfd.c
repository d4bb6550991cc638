/* timerfd_create(2) and related calls. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/time.h>
#include <linux/timerfd.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/events/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/time/clock.h"
#include "objects/linux/time/due.h"

struct timer {
    struct due due; /* armed until waiters are notified */
    struct file *file;
    uint64_t next_ns, interval_ns; /* next 0: it is off */
    bool by_wall_clock;
    uint8_t clock;    /* 0: CLOCK_REALTIME or CLOCK_MONOTONIC, as by_wall_clock says */
    uint8_t timeline; /* of next_ns */
    bool cancels_on_set;
    uint32_t steps_seen; /* of the wall clock */
};

static bool is_cancelled(const struct timer *timer)
{
    return timer->cancels_on_set && timer->steps_seen != *timelines_steps();
}

void timer_file_is_due(struct due *due)
{
    task_event(((const struct timer *)due)->file->awaited);
}

static void set(struct timer *timer, uint64_t next_ns)
{
    timer->next_ns = next_ns;
    due_set_on(&timer->due, DUE_FILE, timer->timeline, next_ns);
}

static int64_t timer_read(struct file *file, void *buffer, size_t bytes)
{
    struct timer *timer = file->state;
    uint64_t now_ns = timeline_now_ns(timer->timeline), count = 1;
    if (bytes < sizeof count)
        return -EINVAL;
    if (is_cancelled(timer)) {
        timer->steps_seen = *timelines_steps();
        if (timer->next_ns <= now_ns)
            set(timer, 0); /* Linux, too, drops the expiries and does not restart the timer */
        return -ECANCELED;
    }
    if (timer->next_ns == 0 || now_ns < timer->next_ns)
        return -EAGAIN;
    if (timer->interval_ns != 0)
        count += (now_ns - timer->next_ns) / timer->interval_ns;
    set(timer, timer->interval_ns == 0 ? 0 : timer->next_ns + count * timer->interval_ns);
    memcpy(buffer, &count, sizeof count);
    return sizeof count;
}

static unsigned timer_ready(struct file *file)
{
    const struct timer *timer = file->state;
    if (is_cancelled(timer))
        return POLLIN;
    return timer->next_ns != 0 && timeline_now_ns(timer->timeline) >= timer->next_ns ? POLLIN : 0;
}

static int64_t timer_write(struct file *file, const void *data, size_t bytes)
{
    (void)file, (void)data, (void)bytes;
    return -EINVAL;
}

static void timer_close(struct file *file)
{
    struct timer *timer = file->state;
    set(timer, 0);
    free(timer);
}

KEPT(068)
static const struct file_operations timer_kind = {.name = "[timerfd]",
                                                  .mode = 0600,
                                                  .read = timer_read,
                                                  .write = timer_write,
                                                  .poll = timer_ready,
                                                  .close = timer_close};

int64_t linux_timerfd_create(int clock, uint32_t flags)
{
    bool known = clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC ||
                 (clock >= CLOCK_BOOTTIME && clock <= CLOCK_BOOTTIME_ALARM);
    if (!known || (flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    if (clock_check_for_timer(clock) != 0)
        return -EPERM;
    struct timer *timer = calloc(1, sizeof *timer);
    struct file *file =
        timer == NULL ? NULL : file_new(&timer_kind, (flags & O_NONBLOCK) | O_RDWR, timer);
    if (file == NULL) {
        free(timer);
        return -ENOMEM;
    }
    timer->file = file;
    timer->by_wall_clock = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_ALARM;
    timer->clock = (uint8_t)clock;
    if (timer->by_wall_clock)
        file_await(file, timer, timelines_steps());
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

static int64_t timer_of(int fd, struct timer **timer)
{
    const struct file *file = file_of(fd);
    if (file == NULL || file->kind != &timer_kind)
        return file == NULL ? -EBADF : -EINVAL;
    *timer = file->state;
    return 0;
}

static struct linux_timer_setting setting_of(const struct timer *timer)
{
    uint64_t now_ns = timeline_now_ns(timer->timeline), next_ns = timer->next_ns;
    if (next_ns != 0 && next_ns <= now_ns && timer->interval_ns != 0)
        next_ns += ((now_ns - next_ns) / timer->interval_ns + 1) * timer->interval_ns;
    return (struct linux_timer_setting){.interval = linux_time_of(timer->interval_ns),
                                        .value =
                                            linux_time_of(next_ns > now_ns ? next_ns - now_ns : 0)};
}

int64_t linux_timerfd_gettime(int number, uint64_t user_at)
{
    struct timer *timer;
    int64_t error = timer_of(number, &timer);
    if (error != 0)
        return error;
    const struct linux_timer_setting setting = setting_of(timer);
    return program_give(user_at, &setting, sizeof setting) ? 0 : -EFAULT;
}

int64_t linux_timerfd_settime(int number, int flags, uint64_t new, uint64_t old)
{
    struct timer *timer;
    struct linux_timer_setting wanted;
    if (!program_take(&wanted, new, sizeof wanted))
        return -EFAULT;
    if (!time_is_valid(&wanted.value) || !time_is_valid(&wanted.interval) ||
        (flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) != 0)
        return -EINVAL;
    int64_t error = timer_of(number, &timer);
    if (error != 0)
        return error;
    const struct linux_timer_setting before = setting_of(timer);
    timer->interval_ns = ns_of(&wanted.interval);
    const bool absolute = (flags & TFD_TIMER_ABSTIME) != 0, was_cancelled = is_cancelled(timer);
    const int clock = timer->clock != 0 || timer->by_wall_clock ? timer->clock : CLOCK_MONOTONIC;
    timer->timeline = (uint8_t)timeline_of_clock(clock, absolute);
    timer->cancels_on_set =
        timer->by_wall_clock && absolute && (flags & TFD_TIMER_CANCEL_ON_SET) != 0;
    timer->steps_seen = *timelines_steps();
    set(timer, timer_start(&wanted.value, absolute, timer->timeline));
    task_event(timer->file->awaited);
    if (was_cancelled && timer->cancels_on_set && timer->next_ns != 0)
        return -ECANCELED; /* it is set all the same */
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}
