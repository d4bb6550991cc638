/* The table of restore point images on a disk of version 3.
 *
 * It takes TABLE_BLOCKS slots, each sealed as SEAL_TABLE with its index. Their references are in
 * the block of the checkpoint's world record, at TABLE_REFERENCES_OFFSET. The superblock has that
 * block's tag, so it authenticates them, and differs from version 2 only in its version number. */
#ifndef EIDOLON_REPLICATE_TABLE_FORMAT_H
#define EIDOLON_REPLICATE_TABLE_FORMAT_H

#include "include/disk/format.h"
#include "replicate/world/restore_point_list.h"

enum { TABLE_BLOCKS = 3, TABLE_REFERENCES_OFFSET = 2048 };

/* Numbers are part of the format. */
enum table_state {
    TABLE_ABSENT = 0, /* all else is zero, too */
    TABLE_WHOLE = 1,
    TABLE_PART = 2, /* incomplete: the rest must come from a peer */
};

/* The location of an image, in the form that a superblock uses for its checkpoint. */
struct table_image {
    uint32_t state; /* enum table_state */
    uint32_t map_levels;
    struct disk_block_reference map_root, world_record;
    uint8_t reserved[24]; /* zeros */
};

struct table {
    struct moment_list list;
    struct table_image images[MOMENTS_MAX]; /* in the order of the list */
    uint8_t reserved[512];                  /* zeros */
};

static_assert(sizeof(struct table_image) == 128, "image layout");
static_assert(sizeof(struct table) == (size_t)TABLE_BLOCKS * DISK_BLOCK_BYTES, "whole blocks");
static_assert(sizeof(struct world_record) <= TABLE_REFERENCES_OFFSET, "behind the record");

#endif
