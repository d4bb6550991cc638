/* Admission of new processes and threads: RLIMIT_NPROC, and root's reserve (shortage.h). */
#ifndef OBJECTS_LINUX_PROCESS_CENSUS_H
#define OBJECTS_LINUX_PROCESS_CENSUS_H

#include <stdbool.h>

/* Current counts. Processes include zombies. */
unsigned census_processes(void);
unsigned census_tasks(void);

/* Whether the current task may make another thread, or another process with its first thread. */
bool census_admit(bool is_thread);

/* These clear a shortage: the first when a process is reaped, the second in each scheduler round,
 * because a thread's slot is free only after it stops. Both are O(1) without a shortage. */
void census_note_free_process(void);
void census_poll(void);

#endif
