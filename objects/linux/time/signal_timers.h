/* Timers that send signals: setitimer(2), timer_create(2), and the limit on CPU time. */
#ifndef OBJECTS_LINUX_TIME_SIGNAL_TIMERS_H
#define OBJECTS_LINUX_TIME_SIGNAL_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/time/due.h"

struct process;
struct signal_info;

struct interval_timer {
    struct due due; /* only for ITIMER_REAL */
    int process;
    uint64_t next_ns, interval_ns; /* next 0: it is off */
};

/* Waits until a CPU clock shows `until_ns`. 0, -EINTR or -ENOMEM. */
int64_t timers_wait_for_cpu(int clock, uint64_t until_ns);
/* The process has used CPU time: check its CPU timers and limit. */
void timers_note_computing(struct process *process);
/* Sends the current process a signal about its CPU time, preferably to the current task. */
void timers_send_for_cpu(int number);
/* May it have a timer or a limit that counts its CPU time? */
bool timers_count_computing(const struct process *process);
/* The signal is dequeued. A deferred timer resumes, and `info` gets its overruns. */
void timers_note_taken(struct process *process, struct signal_info *info);
/* Call both at exit, and only timers_end at execve(2). */
void alarms_end(struct process *process);
void timers_end(const struct process *process);

struct table_use table_use_timers(void);

#endif
