/* Who may take a place in the tables of processes and threads: RLIMIT_NPROC, and root's reserve
 * (process/shortage.h). */
#ifndef OBJECTS_LINUX_PROCESS_CENSUS_H
#define OBJECTS_LINUX_PROCESS_CENSUS_H

#include <stdbool.h>

/* How many there are, zombie processes included. */
unsigned census_processes(void);
unsigned census_tasks(void);

/* Whether the current task may make another thread, or another process with its first thread. */
bool census_admit(bool is_thread);

/* These end a shortage: the first when a process is forgotten, the second in each round of the
 * scheduler, as a thread's place is free only once it has stopped. Both are O(1) without one. */
void census_note_free_process(void);
void census_poll(void);

#endif
