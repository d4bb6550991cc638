/* Bounds of timers, each with its reason. */
#ifndef OBJECTS_LINUX_TIME_LIMITS_H
#define OBJECTS_LINUX_TIME_LIMITS_H

#define TIMERS_MAX 4096 /* that send signals, in the world: as many signals can wait in a process */

#endif
