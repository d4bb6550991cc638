/* The calls of Linux that this room answers, in the order of the files that have them. Each returns
 * as the call does: a result, or a negative error number. */
#ifndef OBJECTS_LINUX_TIME_CALLS_H
#define OBJECTS_LINUX_TIME_CALLS_H

#include <linux/time.h>

#include "objects/linux/entry/common.h"
#include "objects/linux/time/timeline.h"

/* clock.c; deadlines are as in timeline.h */
uint64_t ns_of(const struct linux_time *time);
struct linux_time linux_time_of(uint64_t ns);
bool time_is_valid(const struct linux_time *time);
bool clock_exists(int clock);
/* Whether the current task may sleep or set timers on it: 0, -EINVAL, -EOPNOTSUPP or -EPERM. */
int64_t clock_check_for_timer(int clock);
/* Whose CPU time it counts, for the current task. *task 0: the whole process's. False: nobody's. */
bool clock_counts_cpu(int clock, int *process, int *task);
/* Until when the call waits: it keeps that while it is made again. */
uint64_t deadline_after(const struct linux_time *time);
uint64_t deadline_at(const struct linux_time *time, bool by_wall_clock);
uint64_t deadline_ms(int timeout_ms);
/* When a timer is due that is set now; 0: never, as its time is 0. It may have been due before. */
uint64_t timer_start(const struct linux_time *time, bool absolute, enum timeline timeline);
int64_t linux_clock_gettime(int clock, uint64_t told);
int64_t linux_clock_getres(int clock, uint64_t told);
int64_t linux_gettimeofday(uint64_t time, uint64_t zone);
int64_t linux_time(uint64_t told);
int64_t linux_clock_settime(int clock, uint64_t time);
int64_t linux_settimeofday(uint64_t time, uint64_t zone);
int64_t linux_clock_adjtime(int clock, uint64_t at);
int64_t linux_adjtimex(uint64_t at);
int64_t linux_nanosleep(uint64_t time, uint64_t left);
int64_t linux_clock_nanosleep(int clock, int flags, uint64_t time, uint64_t left);

/* signal_timers.c */
int64_t linux_getitimer(int which, uint64_t told);
int64_t linux_setitimer(int which, uint64_t new, uint64_t old);
int64_t linux_alarm(unsigned seconds);
int64_t linux_timer_create(int clock, uint64_t event, uint64_t number);
int64_t linux_timer_settime(int number, int flags, uint64_t new, uint64_t old);
int64_t linux_timer_gettime(int number, uint64_t told);
int64_t linux_timer_getoverrun(int number);
int64_t linux_timer_delete(int number);
/* Waits until a CPU clock shows `until_ns`. 0, -EINTR or -ENOMEM. */
int64_t timers_wait_for_cpu(int clock, uint64_t until_ns);
/* The process has computed: what counts that may be due. */
void timers_note_computing(struct process *process);
/* May it have a timer or a limit that counts its CPU time? */
bool timers_count_computing(const struct process *process);
/* A task of the process takes this signal. If its timer was put off, that goes on, and `info` gets
 * the overruns since. */
struct signal_info;
void timers_note_taken(struct process *process, struct signal_info *info);
/* The process has ended, or (the second alone) begins a new program. */
void alarms_end(struct process *process);
void timers_end(const struct process *process);

#endif
