/* Reads files of users, groups and keys by line, up to PORT_TEXT_FILE_BYTES_MAX. Never blocks. */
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

/* Read the next line, without its newline. An overlong line is returned empty, because truncation
 * could change its meaning. False: end of file. */
bool text_file_take_line(struct text_file *file, char *line, size_t bytes_max);

#endif
