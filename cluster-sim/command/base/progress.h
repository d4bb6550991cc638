/* The pace of progress lines during long work. Short work prints none. */
#ifndef EIDOLON_COMMAND_BASE_PROGRESS_H
#define EIDOLON_COMMAND_BASE_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* True once in COMMAND_PROGRESS_MS, counted from the first call; the caller then prints a line. */
bool progress_is_due(void);

/* Work of a known size. */
struct progress_meter {
    const char *work; /* such as "writing the disks" */
    uint64_t bytes, bytes_done, began_ms;
};

struct progress_meter progress_begin(const char *work, uint64_t bytes);
/* Prints the share that is done and the time left, if a line is due. */
void progress_add(struct progress_meter *meter, uint64_t bytes);

#endif
