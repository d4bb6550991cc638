/* Timers that send signals: setitimer(2), timer_create(2), and the limit on CPU time. */
#ifndef OBJECTS_LINUX_TIME_SIGNAL_TIMERS_H
#define OBJECTS_LINUX_TIME_SIGNAL_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/time/due.h"

struct process;
struct signal_info;

struct interval_timer {
    struct due due; /* of the first one, which goes by the clock */
    int process;
    uint64_t next_ns, interval_ns; /* next 0: it is off */
};

/* Waits until a CPU clock shows `until_ns`. 0, -EINTR or -ENOMEM. */
int64_t timers_wait_for_cpu(int clock, uint64_t until_ns);
/* The process has computed: what counts that may be due. */
void timers_note_computing(struct process *process);
/* May it have a timer or a limit that counts its CPU time? */
bool timers_count_computing(const struct process *process);
/* A task of the process takes this signal. If its timer was put off, that goes on, and `info` gets
 * the overruns since. */
void timers_note_taken(struct process *process, struct signal_info *info);
/* The process has ended, or (the second alone) begins a new program. */
void alarms_end(struct process *process);
void timers_end(const struct process *process);

struct table_use table_use_timers(void);

#endif
