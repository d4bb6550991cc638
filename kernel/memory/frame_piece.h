/* The frame pool consists of pieces of RAM. Frames are numbered through all pieces, from 0. */
#ifndef EIDOLON_KERNEL_FRAME_PIECE_H
#define EIDOLON_KERNEL_FRAME_PIECE_H

#include <stdint.h>

#include "include/check.h"
#include "kernel/memory/paging.h"

/* An array of these has the largest first, and ends with an empty one. */
struct frame_piece {
    uint64_t physical;
    uint32_t first, count;
};

static inline uint64_t frame_physical(const struct frame_piece *piece, uint32_t frame)
{
    for (; frame - piece->first >= piece->count; piece++) {
        CHECK(piece->count != 0);
    }
    return piece->physical + (frame - piece->first) * PAGE_BYTES;
}

/* The frame that a page table entry maps. */
static inline uint32_t frame_of_entry(const struct frame_piece *piece, uint64_t entry)
{
    const uint64_t physical = entry & ENTRY_ADDRESS;
    for (; (physical - piece->physical) / PAGE_BYTES >= piece->count; piece++) {
        CHECK(piece->count != 0);
    }
    return piece->first + (uint32_t)((physical - piece->physical) / PAGE_BYTES);
}

#endif
