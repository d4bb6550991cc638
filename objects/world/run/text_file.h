/* Files of the system that the personality itself reads, line by line: users, groups, keys.
 *
 * Nothing here waits. Bounds: of a file the first PORT_TEXT_FILE_BYTES_MAX are read. */
#ifndef OBJECTS_WORLD_RUN_TEXT_FILE_H
#define OBJECTS_WORLD_RUN_TEXT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct inode;

/* Valid until anything else runs. */
struct text_file {
    const struct inode *inode; /* NULL: there is no such file, and it has no lines */
    uint64_t at;
    unsigned line; /* the number of the last one that was taken */
};

struct text_file text_file_open(const char *path);

/* The next line, with a zero in place of its newline. One that has no room is empty, as a part of it
 * might mean something else. False: that was all. */
bool text_file_take_line(struct text_file *file, char *line, size_t bytes_max);

#endif
