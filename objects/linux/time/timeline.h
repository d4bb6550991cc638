/* The three timelines on which sleeps and timers expire.
 *
 * While all nodes are off, the monotonic clock pauses; then the kernel steps the wall clock
 * forward. Programs see a suspend: CLOCK_BOOTTIME makes the same step, and overdue timers on it and
 * on the wall clock expire at once. The wall clock also slews, and the owner can step it alone,
 * even backwards. */
#ifndef OBJECTS_LINUX_TIME_TIMELINE_H
#define OBJECTS_LINUX_TIME_TIMELINE_H

#include <stdbool.h>
#include <stdint.h>

enum timeline { TIMELINE_MONOTONIC, TIMELINE_WALL, TIMELINE_BOOT, TIMELINES };

/* For an absolute or a relative time of a clock that is no CPU clock. */
enum timeline timeline_of_clock(int clock, bool absolute);
uint64_t timeline_now_ns(enum timeline timeline);
/* The monotonic time at which to check whether `at_ns` has come, unless there is a step before. */
uint64_t timeline_wake_ns(enum timeline timeline, uint64_t at_ns);

/* By how much CLOCK_BOOTTIME is ahead of CLOCK_MONOTONIC. */
uint64_t timelines_suspended_ns(void);
/* The wall clock when CLOCK_BOOTTIME was 0: btime of /proc/stat. It is updated only when it is off
 * by more than BOOT_TIME_DRIFT_NS_MAX. */
uint64_t timelines_boot_s(void);

/* The counter of the wall clock's steps. Pass its address to task_wait to sleep until the next. */
const uint32_t *timelines_steps(void);
/* From the scheduler. True: there was a step, and all tasks were woken to check their deadlines. */
bool timelines_poll(void);

/* A deadline of task_wait is ABI_NEVER, a monotonic time, or a result of deadline_on. */
uint64_t deadline_on(enum timeline timeline, uint64_t at_ns);
/* 0: it has passed. */
uint64_t deadline_left_ns(uint64_t deadline);
/* As timeline_wake_ns. */
uint64_t deadline_wake_ns(uint64_t deadline);

#endif
