/* Lets file contents bypass the world at its first boot: it takes a few MiB/s, a disk hundreds.
 *
 * Only the world knows which of its pages hold a file. So it unpacks an archive with all names and
 * sizes, in which each page of a larger file is a placeholder, a *mark*. When the world's pages are
 * written to a disk, each mark is replaced by the content that it refers to. */
#ifndef EIDOLON_COMMAND_SYSTEM_MARKS_H
#define EIDOLON_COMMAND_SYSTEM_MARKS_H

#include <stdbool.h>
#include <stdint.h>

#include "include/disk/format.h"

struct system_marks {
    uint8_t key[16]; /* random: no page has it by chance */
    uint64_t count;
    int tar; /* descriptor of the whole archive; borrowed */
};

/* Write the archive with marks as the new file `path`. `tar`: one that system_file_check has accepted.
 * Returns 0 or an errno value. */
int system_marks_write(struct system_marks *marks, int tar, const char *path);

/* If the page is a mark, fill in its content and return true. *error: errno of a failed read. */
bool system_marks_fill(const struct system_marks *marks, uint8_t page[DISK_BLOCK_BYTES],
                       int *error);

#endif
