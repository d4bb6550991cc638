/* Creates a process from a launch request (run.h). */
#ifndef OBJECTS_WORLD_RUN_RUN_START_H
#define OBJECTS_WORLD_RUN_RUN_START_H

#include <stdbool.h>
#include <stddef.h>

struct file;
struct process;

/* Get the requested terminal size. False: no terminal is requested. */
bool request_terminal(const char *launch_request, size_t bytes, unsigned *columns, unsigned *rows);

/* Whether the request has a string with this tag. */
bool request_has(const char *launch_request, size_t bytes, char letter);

/* Start the program with `files` as descriptors 0 to 2 (NULL repeats the previous one); their
 * references are always consumed. On failure, returns NULL and sets `reason` and the exit `status`.
 * On success, `reason` is empty or a warning. Call only from a thread. */
struct process *run_start(const char *launch_request, size_t bytes, struct file *const files[3],
                          char *reason, size_t reason_bytes, int *status);

#endif
