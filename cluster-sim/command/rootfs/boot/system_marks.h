/* A system's files on their way into a world, without their content.
 *
 * The world keeps files as pages of its memory, and makes them itself; only it knows where. So it gets an
 * archive with all names and sizes, in which each page of a larger file has a *mark* in place of its
 * bytes. Whoever writes the world's pages onto a disk later puts there what the mark names. A world
 * takes some MiB a second, a disk some hundred. */
#ifndef EIDOLON_COMMAND_SYSTEM_MARKS_H
#define EIDOLON_COMMAND_SYSTEM_MARKS_H

#include <stdbool.h>
#include <stdint.h>

#include "include/disk_format.h"

struct system_marks {
    uint8_t key[16]; /* random: no page begins with it by chance */
    uint64_t count;
    int tar; /* descriptor of the whole archive; borrowed */
};

/* Write the archive with marks as the new file `path`. `tar`: one that system_file_check has accepted.
 * Returns 0 or an errno value. */
int system_marks_write(struct system_marks *marks, int tar, const char *path);

/* Does the page have a mark? Then it gets its bytes. *error: an errno value if they cannot be read. */
bool system_marks_fill(const struct system_marks *marks, uint8_t page[DISK_BLOCK_BYTES],
                       int *error);

#endif
