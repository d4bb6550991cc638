/* Voluntary preemption points for long system calls. */
#ifndef OBJECTS_LINUX_MEMORY_PAUSE_H
#define OBJECTS_LINUX_MEMORY_PAUSE_H

#include <stdbool.h>

/* Yields, if called from a task. Other threads may change its memory and descriptors, so it must
 * look up again whatever it holds no reference to. False: the task must exit. */
bool pause_for_others(void);
/* Yields only if the time slice is over, like Linux's cond_resched. Cheap. */
void pause_if_overdue(void);

/* Call before releasing the address space. In a process's last task, it calls space_drain. */
void pause_to_free_memory(void);

#endif
