/* Creates files from tar members. */
#ifndef OBJECTS_WORLD_TAR_TAR_MEMBERS_H
#define OBJECTS_WORLD_TAR_TAR_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/world/tar/tar_format.h"

struct inode;

struct tar_count {
    uint64_t begun_ns; /* inode_now_ns when the archive began */
    uint64_t made, left_out, attributes;
    uint32_t lines, reserved; /* log lines about skipped members */
};

/* Create the member; `content` holds a regular file's data. One that cannot be created is skipped
 * and logged. May take ownership of its attributes. False: out of memory. */
bool tar_put_member(struct tar_member *member, struct inode *content, struct tar_count *count);

/* Sanitize and truncate a path for a one-line message. */
void tar_show_path(const char *path, char *text, size_t bytes_max);

#endif
