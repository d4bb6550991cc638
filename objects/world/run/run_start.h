/* From what a client wishes to a process that runs it. */
#ifndef OBJECTS_WORLD_RUN_RUN_START_H
#define OBJECTS_WORLD_RUN_RUN_START_H

#include <stdbool.h>
#include <stddef.h>

struct file;
struct process;

/* The size of the terminal that `wish` (run.h) asks for. False: none. */
bool request_terminal(const char *launch_request, size_t bytes, unsigned *columns, unsigned *rows);

/* Is there a text with this letter? */
bool request_has(const char *launch_request, size_t bytes, char letter);

/* The program with these open files (NULL: the one before), whose references are taken, also if it
 * cannot be: then NULL, a line in `reason`, and the exit status for it. If it runs, `reason` is empty
 * or a line that warns its user. Only from a thread. */
struct process *run_start(const char *launch_request, size_t bytes, struct file *const files[3],
                          char *reason, size_t reason_bytes, int *status);

#endif
