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

#endif
