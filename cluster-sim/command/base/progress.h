/* The pace of progress lines during long work. Short work prints none. */
#ifndef EIDOLON_COMMAND_BASE_PROGRESS_H
#define EIDOLON_COMMAND_BASE_PROGRESS_H

#include <stdbool.h>

/* True once in COMMAND_PROGRESS_MS, counted from the first call; the caller then prints a line. */
bool progress_is_due(void);

#endif
