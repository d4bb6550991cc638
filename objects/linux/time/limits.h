/* Bounds of timers, each with its reason. */
#ifndef OBJECTS_LINUX_TIME_LIMITS_H
#define OBJECTS_LINUX_TIME_LIMITS_H

#define TIMERS_MAX 4096 /* that send signals, in the world: as many signals can wait in a process */

/* In one round of the scheduler. Sending a signal may search a queue of thousands. */
#define DUES_A_ROUND 32
#define DUE_MOVES_A_ROUND 4096 /* from one list of due.c to another */

/* Periodic timers whose signals nobody takes expire so far apart, all together, */
#define TIMER_IDLE_SPACING_NS 1000000ull
#define TIMER_IDLE_DELAY_NS_MAX 4000000000ull /* ... but each at least so often */

/* The wall clock may run faster than the monotonic one. So a long wait for it is aimed again when
 * this part is left. A short one is not, as each wake of an idle world costs an epoch. */
#define WALL_WAIT_LONG_NS 1800000000000ull
#define WALL_WAIT_EARLY_DIVISOR 64

/* Programs identify a process by btime plus its start time, so btime ignores so much slewing. */
#define BOOT_TIME_DRIFT_NS_MAX 2000000000ull

#endif
