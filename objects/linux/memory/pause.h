/* Lets others run in the middle of a long system call. */
#ifndef OBJECTS_LINUX_MEMORY_PAUSE_H
#define OBJECTS_LINUX_MEMORY_PAUSE_H

#include <stdbool.h>

/* Other threads may change the caller's memory and descriptors meanwhile, so it must look up again
 * whatever it holds no reference to. Does nothing outside of a task. False: the task is to end. */
bool pause_for_others(void);
/* Yields only if the time slice is over, like Linux's cond_resched. Cheap. */
void pause_if_overdue(void);

/* From a task that is about to give up its memory. If it is the last one that has the space, and
 * the space is large, this empties it while others run. */
void pause_to_free_memory(void);

#endif
