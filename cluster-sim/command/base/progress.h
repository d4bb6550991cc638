/* The pace of progress lines during long work. Short work prints none. */
#ifndef EIDOLON_COMMAND_BASE_PROGRESS_H
#define EIDOLON_COMMAND_BASE_PROGRESS_H

#include <stdbool.h>
#include <sys/types.h>

/* True once in COMMAND_PROGRESS_MS, counted from the first call; the caller then prints a line. */
bool progress_is_due(void);

/* Wait until a line is due. False: `child` has ended instead, or cannot be watched. */
bool progress_await(pid_t child);

#endif
