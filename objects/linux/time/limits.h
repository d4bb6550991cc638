/* Bounds of timers, each with its reason. */
#ifndef OBJECTS_LINUX_TIME_LIMITS_H
#define OBJECTS_LINUX_TIME_LIMITS_H

#define TIMERS_MAX 8192 /* POSIX timers in the world; one user's fit SIGNALS_QUEUED_MAX */

/* Expiries per scheduler round. Sending a signal may search a queue of thousands. */
#define DUES_A_ROUND 32
#define DUE_MOVES_A_ROUND 4096 /* timers moved between the lists of due.c */

/* Periodic timers whose signals nobody dequeues are deferred, and expire this far apart. */
#define TIMER_IDLE_SPACING_NS 1000000ull
#define TIMER_IDLE_DELAY_NS_MAX 4000000000ull /* the longest such deferral */

/* The wall clock may run faster than the monotonic one, so a long wait is recomputed when 1/64 of
 * it is left. A short one is not, as each wake-up of an idle world costs an epoch. */
#define WALL_WAIT_LONG_NS 1800000000000ull
#define WALL_WAIT_EARLY_DIVISOR 64

/* Programs identify a process by btime plus its start time, so btime ignores so much slewing. */
#define BOOT_TIME_DRIFT_NS_MAX 2000000000ull

#endif
