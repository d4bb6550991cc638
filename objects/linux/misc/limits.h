/* Bounds of timers and of /proc, each with its reason. */
#ifndef OBJECTS_LINUX_MISC_LIMITS_H
#define OBJECTS_LINUX_MISC_LIMITS_H

#define TIMERS_MAX 4096 /* that send signals, in the world: as many signals can wait in a process */
#define TEXT_BYTES_MAX (16u << 20) /* of one file of /proc: a process with all its regions */

#endif
