/* The tasks of one user share that user's processor time (shares.h) by their nice values.
 *
 * As on Linux, each step is a factor of 1.25, and SCHED_IDLE gets a fifth of what nice 19 does. */
#ifndef OBJECTS_LINUX_PROCESS_NICE_H
#define OBJECTS_LINUX_PROCESS_NICE_H

#include <stdint.h>

struct task;

/* Its nice value; a higher one for SCHED_IDLE. */
int nice_level(const struct task *task);
/* What `ns` of processor time, at most two turns, count for a task `levels` above its rivals. */
uint64_t nice_scale(int levels, uint64_t ns);

void nice_begin_task(const struct task *task);
/* After shares_poll: chooses among the runnable tasks of the user who is next. O(runnable threads).
 * It writes nothing while they all have the same nice value, and none is lent. */
void nice_poll(void);
void nice_end_turn(const struct task *task, uint64_t took_ns);
/* The task has run on another core. */
void nice_charge_lent(const struct task *task, uint64_t ns);
/* How much more weighted time it has had than its user's other tasks. */
uint64_t nice_lead_ns(const struct task *task);

#endif
