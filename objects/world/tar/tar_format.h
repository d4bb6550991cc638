/* Parses tar blocks. No state, no I/O. A member is a 512-byte header and data padded to whole
 * blocks. GNU long names and pax records precede it as members of their own. */
#ifndef OBJECTS_WORLD_TAR_TAR_FORMAT_H
#define OBJECTS_WORLD_TAR_TAR_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/files/limits.h"

#define TAR_BLOCK_BYTES 512u

enum tar_status {
    TAR_OK,
    TAR_NOT_ONE,  /* the first block is not a header */
    TAR_DAMAGED,  /* a later header is invalid */
    TAR_NUMBER,   /* invalid numeric field */
    TAR_RECORDS,  /* malformed pax records */
    TAR_SIZES,    /* sizes contradict each other */
    TAR_TOO_LONG, /* records or extents exceed limits.h */
    TAR_CUT_OFF,  /* truncated */
    TAR_MEMORY
};

/* The header's typeflag. */
enum tar_kind {
    TAR_FILE = '0',
    TAR_NAME = '1', /* hard link */
    TAR_LINK = '2',
    TAR_LETTERS = '3', /* character device */
    TAR_BLOCKS = '4',
    TAR_DIRECTORY = '5',
    TAR_PIPE = '6',
    TAR_SPARSE = 'S', /* old GNU sparse format */
    TAR_LONG_NAME = 'L',
    TAR_LONG_LINK = 'K',
    TAR_ITS_RECORDS = 'x',
    TAR_ALL_RECORDS = 'g', /* for all members that follow */
    TAR_LABEL = 'V'        /* volume label */
};

/* Whether it only holds metadata for what follows. */
static inline bool tar_kind_is_extension(enum tar_kind kind)
{
    return kind == TAR_LONG_NAME || kind == TAR_LONG_LINK || kind == TAR_ITS_RECORDS ||
           kind == TAR_ALL_RECORDS;
}

/* A data range of a sparse file. */
struct tar_extent {
    uint64_t at, bytes;
};

/* Fields set by extension records, which override the header. */
enum {
    HAS_PATH = 1,
    HAS_LINK = 2,
    HAS_SIZE = 4,
    HAS_UID = 8,
    HAS_GID = 16,
    HAS_MTIME = 32,
    HAS_ATIME = 64
};

struct tar_metadata {
    unsigned present;
    uint32_t user, group;
    uint64_t bytes;
    uint64_t mtime_ns, atime_ns;
    uint32_t attributes; /* count of unsupported ones */
};

/* A clone (include/world/tar_extensions.h) has its pages as one piece, their source as
 * `next_extent`. */
struct tar_member {
    struct tar_metadata metadata;
    enum tar_kind kind;
    uint32_t mode, device;
    uint64_t bytes;             /* size of the data after the header */
    bool is_sparse;             /* the members up to `next_extent` describe a sparse file */
    bool map_in_bytes;          /* the map precedes the data, as text */
    bool map_continues;         /* continuation blocks of the map follow the header */
    uint64_t whole;             /* file size, including holes */
    struct tar_extent *extents; /* from malloc; the member's owner frees it */
    uint32_t extent_count, extent_capacity;
    uint64_t next_extent;         /* offset of the next extent, if each has its own records */
    struct attribute *attributes; /* owned like `extents` */
    char path[PATH_BYTES_MAX], link[PATH_BYTES_MAX];
};

bool tar_is_empty(const uint8_t *block);
/* Parse the fields that no record has set. OK, DAMAGED, NUMBER, or as tar_add_extent. */
enum tar_status tar_take_head(const uint8_t *block, struct tar_member *member);
/* Parse a continuation block of a sparse map. */
enum tar_status tar_take_map(const uint8_t *block, struct tar_member *member);
/* Parse pax records, per-member or global. */
enum tar_status tar_take_records(const char *text, size_t bytes, struct tar_member *member);
/* SIZES: it is out of order, or ends beyond the file. TOO_LONG, MEMORY. */
enum tar_status tar_add_extent(struct tar_member *member, uint64_t at, uint64_t bytes);

#endif
