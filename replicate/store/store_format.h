/* The page store's map on disk.
 *
 * The map is a tree of fixed height over the page numbers of a world. A node is one slot: a union store_node, sealed whole as
 * SEAL_MAP_NODE at (level, index). Nodes of level 1 refer to pages, higher ones to nodes; the root stands in the superblock. A node
 * or page that is absent has slot 0; a node without children is absent itself. */
#ifndef EIDOLON_REPLICATE_STORE_FORMAT_H
#define EIDOLON_REPLICATE_STORE_FORMAT_H

#include <assert.h>
#include <stdint.h>

#include "include/disk/format.h"

enum { STORE_FANOUT = 64, STORE_LEVELS_MAX = 5, STORE_SUMMARY_BYTES = 16 };

/* A page of the checkpoint. All zero: absent. */
struct store_page_reference {
    uint32_t slot;
    uint32_t check;         /* page_check; 0: not known, on an old disk */
    uint64_t hash;          /* image_hash_content */
    uint8_t nonce[24];
    uint8_t tag[16];
};

union store_node {
    struct store_page_reference pages[STORE_FANOUT]; /* level 1; zeros follow */
    struct {
        struct disk_block_reference nodes[STORE_FANOUT];
        /* Of each child: seal_summary of its outline. Zeros: not known, on an old disk. */
        uint8_t summaries[STORE_FANOUT][STORE_SUMMARY_BYTES];
    };
    uint8_t bytes[DISK_BLOCK_BYTES];
};

static_assert(sizeof(union store_node) == DISK_BLOCK_BYTES, "a node is a slot");
static_assert(sizeof(struct store_page_reference) == 56, "page reference layout");
static_assert(sizeof(struct store_page_reference) * STORE_FANOUT <= DISK_BLOCK_BYTES, "a leaf fits a slot");
static_assert(sizeof(struct disk_block_reference) * STORE_FANOUT <= DISK_BLOCK_BYTES, "a node fits a slot");

#endif
