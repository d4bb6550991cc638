/* What the blocks of a tar archive say. No state, no I/O.
 *
 * A member is a head of 512 bytes, then its bytes, filled up to whole blocks. Two things may stand
 * before it as members of their own: a long name (GNU), and records with anything that has no room
 * in a head (POSIX: pax). Known of them is what a file here has. */
#ifndef OBJECTS_WORLD_TAR_TAR_FORMAT_H
#define OBJECTS_WORLD_TAR_TAR_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/files/limits.h"

#define TAR_BLOCK_BYTES 512u

enum tar_status {
    TAR_OK,
    TAR_NOT_ONE,  /* its first block is no head */
    TAR_DAMAGED,  /* a later one is none */
    TAR_NUMBER,   /* a number in a head is none */
    TAR_RECORDS,  /* records are not what they should be */
    TAR_SIZES,    /* sizes contradict each other */
    TAR_TOO_LONG, /* more records, or pieces of a file, than TAR_..._MAX */
    TAR_CUT_OFF,  /* there is no end */
    TAR_MEMORY    /* there is none left */
};

/* Kinds of members, by the letter in the head. */
enum tar_kind {
    TAR_FILE = '0',
    TAR_NAME = '1', /* one more of a file that came before */
    TAR_LINK = '2',
    TAR_LETTERS = '3', /* a device */
    TAR_BLOCKS = '4',
    TAR_DIRECTORY = '5',
    TAR_PIPE = '6',
    TAR_SPARSE = 'S', /* a file with holes, as GNU's tar wrote them before it had records */
    TAR_LONG_NAME = 'L',
    TAR_LONG_LINK = 'K',
    TAR_ITS_RECORDS = 'x',
    TAR_ALL_RECORDS = 'g', /* for all members that follow */
    TAR_LABEL = 'V'        /* of the archive */
};

/* It is no file, but tells of the member behind it. */
static inline bool tar_kind_is_extension(enum tar_kind kind)
{
    return kind == TAR_LONG_NAME || kind == TAR_LONG_LINK || kind == TAR_ITS_RECORDS ||
           kind == TAR_ALL_RECORDS;
}

/* A stretch of a file with holes that has bytes. */
struct tar_extent {
    uint64_t at, bytes;
};

/* Which of a member's facts records have told; the head does not count for them. */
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
    uint32_t attributes; /* that were told and have no place here */
};

/* A clone (include/tar_extensions.h) has its pages as one piece, their source as `next_extent`. */
struct tar_member {
    struct tar_metadata metadata;
    enum tar_kind kind;
    uint32_t mode, device;
    uint64_t bytes;             /* that follow its head */
    bool is_sparse;             /* it is a file with holes: */
    bool map_in_bytes;          /* ... the map stands before its bytes, as text */
    bool map_continues;         /* ... more of the map follows the head, in blocks of its own */
    uint64_t whole;             /* ... how long it is with its holes */
    struct tar_extent *extents; /* ... from malloc; its owner frees it */
    uint32_t extent_count, extent_capacity;
    uint64_t next_extent;         /* ... where the next one stands, of those told one by one */
    struct attribute *attributes; /* from malloc, likewise */
    char path[PATH_BYTES_MAX], link[PATH_BYTES_MAX];
};

bool tar_is_empty(const uint8_t *block);
/* What the head tells and records did not. OK, DAMAGED, NUMBER, and those of tar_add_extent. */
enum tar_status tar_take_head(const uint8_t *block, struct tar_member *member);
/* One more block of the map behind a head. */
enum tar_status tar_take_map(const uint8_t *block, struct tar_member *member);
/* Records, of this member or of all that follow. */
enum tar_status tar_take_records(const char *text, size_t bytes, struct tar_member *member);
/* SIZES: it does not stand behind the last one, or ends behind the file. TOO_LONG, MEMORY. */
enum tar_status tar_add_extent(struct tar_member *member, uint64_t at, uint64_t bytes);

#endif
