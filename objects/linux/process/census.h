/* Admission of new processes and threads, by RLIMIT_NPROC and shortage.h; and the scans by which
 * other tables count what a user's processes hold. */
#ifndef OBJECTS_LINUX_PROCESS_CENSUS_H
#define OBJECTS_LINUX_PROCESS_CENSUS_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct process;

/* The user for whom the process counts, as shortage.h names users. NULL gives SHORTAGE_ROOT. */
uint32_t census_user(const struct process *process);
/* The sum of `weigh` over that user's processes. */
uint64_t census_sum(uint32_t user, uint64_t (*weigh)(const struct process *process));
/* The same over their file descriptors: it visits a file once for each. */
uint64_t census_sum_files(uint32_t user, uint64_t (*weigh)(const struct file *file));

/* Fixed-point 1, for what several share: each holder counts its fraction. */
#define CENSUS_WHOLE (1ull << 24)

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
