/* From an archive's member to a file in the tree. */
#ifndef OBJECTS_WORLD_TAR_TAR_MEMBERS_H
#define OBJECTS_WORLD_TAR_TAR_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/world/tar/tar_format.h"

struct inode;

struct tar_count {
    uint64_t begun_ns; /* node_now_ns when the archive began */
    uint64_t made, left_out, attributes;
    uint32_t lines, reserved; /* in the log, of what was left out */
};

/* Make what the member says; `content`, of a file, has its bytes. What cannot be there is left out,
 * with a line in the log. The member's attributes may be taken. False: there is no memory. */
bool tar_put_member(struct tar_member *member, struct inode *content, struct tar_count *count);

/* A member's path for people, with what would break a line replaced, and cut where it is too long. */
void tar_show_path(const char *path, char *text, size_t bytes_max);

#endif
