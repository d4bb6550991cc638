/* Clock and timer system calls. Each returns a result, or a negative error number. */
#ifndef OBJECTS_LINUX_TIME_CALLS_H
#define OBJECTS_LINUX_TIME_CALLS_H

#include <stdint.h>

/* clock.c */
int64_t linux_clock_gettime(int clock, uint64_t user_at);
int64_t linux_clock_getres(int clock, uint64_t user_at);
int64_t linux_gettimeofday(uint64_t time, uint64_t zone);
int64_t linux_time(uint64_t user_at);
int64_t linux_clock_settime(int clock, uint64_t time);
int64_t linux_settimeofday(uint64_t time, uint64_t zone);
int64_t linux_clock_adjtime(int clock, uint64_t at);
int64_t linux_adjtimex(uint64_t at);
int64_t linux_nanosleep(uint64_t time, uint64_t left);
int64_t linux_clock_nanosleep(int clock, int flags, uint64_t time, uint64_t left);

/* signal_timers.c */
int64_t linux_getitimer(int which, uint64_t user_at);
int64_t linux_setitimer(int which, uint64_t new, uint64_t old);
int64_t linux_alarm(unsigned seconds);
int64_t linux_timer_create(int clock, uint64_t event, uint64_t number);
int64_t linux_timer_settime(int number, int flags, uint64_t new, uint64_t old);
int64_t linux_timer_gettime(int number, uint64_t user_at);
int64_t linux_timer_getoverrun(int number);
int64_t linux_timer_delete(int number);

#endif
