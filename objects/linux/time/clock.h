/* Clocks, and the conversion of system calls' timeouts to deadlines (timeline.h). */
#ifndef OBJECTS_LINUX_TIME_CLOCK_H
#define OBJECTS_LINUX_TIME_CLOCK_H

#include <linux/time.h>
#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/time/timeline.h"

struct linux_time {
    int64_t s, ns;
};

struct linux_timer_setting {
    struct linux_time interval, value;
};

uint64_t ns_of(const struct linux_time *time);
struct linux_time linux_time_of(uint64_t ns);
bool time_is_valid(const struct linux_time *time);
bool clock_exists(int clock);
/* Whether the current task may sleep or set timers on it: 0, -EINVAL, -EOPNOTSUPP or -EPERM. */
int64_t clock_check_for_timer(int clock);
/* Whose CPU time it counts, for the current task. *task 0: the whole process's. False: nobody's. */
bool clock_counts_cpu(int clock, int *process, int *task);
/* Compute the current system call's deadline, which is kept across restarts. */
uint64_t deadline_after(const struct linux_time *time);
uint64_t deadline_at(const struct linux_time *time, bool by_wall_clock);
uint64_t deadline_ms(int timeout_ms);
/* The expiry of a timer armed now, possibly in the past. 0: `time` is zero, which disarms it. */
uint64_t timer_start(const struct linux_time *time, bool absolute, enum timeline timeline);

#endif
