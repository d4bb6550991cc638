/* Decodes and validates an image's index (include/world/container_index.h) in memory. No name that
 * it returns leads out of its directory. Called by rootfs.c. */
#ifndef EIDOLON_PROGRAMS_CONTAINER_INDEX_READER_H
#define EIDOLON_PROGRAMS_CONTAINER_INDEX_READER_H

#include <limits.h>
#include <stdbool.h>

#include "include/world/container_index.h"

struct index_cursor {
    const char *at, *end;
};

/* Its pointers lead into the index. */
struct index_file {
    struct container_index_entry entry;
    const char *name, *target;
    struct index_cursor xattrs;
};

struct index_xattr {
    const char *name, *value;
    size_t value_bytes;
};

struct index_reader {
    struct container_index_header header;
    const char *layer_ids;
    struct index_cursor rest;
    unsigned depth_max;                                /* of the next entry */
    char path[PATH_MAX];                               /* of the last entry; "" for the root */
    uint16_t path_ends[CONTAINER_INDEX_DEPTH_MAX + 1]; /* of its ancestors, by depth */
};

/* Validate all of `data`, which is borrowed. Returns NULL, or what is wrong. */
const char *index_reader_open(struct index_reader *reader, const void *data, size_t bytes);

/* False: there are no more. */
bool index_reader_next(struct index_reader *reader, struct index_file *file);
bool index_reader_next_xattr(struct index_cursor *xattrs, struct index_xattr *xattr);

const char *index_reader_layer_id(const struct index_reader *reader, unsigned layer);

#endif
