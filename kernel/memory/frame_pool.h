/* The RAM that holds a world's pages: which frames are free, and which page each other one has.
 *
 * The pool never touches a frame, and reuses freed ones first, so a hypervisor allocates only as
 * many as were in use at once. Called by kernel/memory/world_memory.c. */
#ifndef EIDOLON_KERNEL_FRAME_POOL_H
#define EIDOLON_KERNEL_FRAME_POOL_H

#include <stdint.h>

#include "include/status.h"
#include "kernel/limits.h"
#include "kernel/memory/frame_piece.h"

#define FRAME_NONE UINT32_MAX
#define FRAME_LENT (UINT32_MAX - 1) /* in place of a page: the kernel uses the frame */

struct frame_use {
    uint32_t page; /* FRAME_NONE: the frame is free */
    uint32_t next; /* in its hash chain or the free list: a frame plus 1, or 0 at the end */
};

struct frame_pool {
    struct frame_use *uses;
    uint32_t *chains;
    uint64_t key;
    uint32_t chain_bits, hashed_first;
    uint32_t count;   /* an upper bound until frame_pool_fill */
    uint32_t touched; /* frames from this one on were never used */
    uint32_t free;
    struct frame_piece pieces[MEMORY_REGIONS_MAX + 1];
};

/* Reserves the lists for at most `count` frames. Only pages from `hashed_first` on can be looked up;
 * FRAME_NONE: none. `key` is random, so that a world cannot choose pages that collide. */
MUST_CHECK enum status frame_pool_init(struct frame_pool *pool, uint32_t count,
                                       uint32_t hashed_first, uint64_t key);
/* Takes the frames from the RAM that is left, except for MEMORY_SPARE_BYTES. Once. */
void frame_pool_fill(struct frame_pool *pool);

/* A frame for `page`, which has none. FRAME_NONE: all are in use. */
uint32_t frame_pool_take(struct frame_pool *pool, uint32_t page);
void frame_pool_release(struct frame_pool *pool, uint32_t frame);
/* The frame of `page`, which is at least `hashed_first`, or FRAME_NONE. */
uint32_t frame_pool_find(const struct frame_pool *pool, uint32_t page);

#endif
