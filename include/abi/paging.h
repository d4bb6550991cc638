/* The world ABI, version 2: paging. A node's RAM is a cache of the world's memory.
 *
 * A world need not know: at a miss it stops until the page has been read. With this header it can
 * let only the thread wait that missed. Which pages are resident differs between nodes, and can
 * change between any two instructions, so every answer here is a hint. */
#ifndef EIDOLON_ABI_PAGING_H
#define EIDOLON_ABI_PAGING_H

#include <stdbool.h>

#include "include/abi/abi.h"

/* --- Addresses --- */

/* A *place* is an offset in the world's memory. Programs begin at ABI_OWN_END, so only the first
 * ABI_NEAR_BYTES are at ABI_WORLD_BASE + place. The others are at ABI_FAR_BASE + place. In a world
 * that has any, no program can be mapped in [ABI_FAR_BASE, ABI_FAR_END). Only ABI_CALL_DISCARD,
 * ABI_CALL_FETCH and ABI_CALL_SPACE take far addresses, and no range spans both windows. */
#define ABI_NEAR_BYTES ((63ull << 30) - ABI_WORLD_BASE)
#define ABI_FAR_BASE (64ull << 40)
#define ABI_FAR_END (ABI_FAR_BASE + (1ull << 40))

static inline uint64_t abi_address_of(uint64_t place)
{
    return (place < ABI_NEAR_BYTES ? ABI_WORLD_BASE : ABI_FAR_BASE) + place;
}

/* UINT64_MAX: the address is in neither window. */
static inline uint64_t abi_place_of(uint64_t address)
{
    if (address - ABI_WORLD_BASE < ABI_NEAR_BYTES) {
        return address - ABI_WORLD_BASE;
    }
    const bool is_far = address >= ABI_FAR_BASE + ABI_NEAR_BYTES && address < ABI_FAR_END;
    return is_far ? address - ABI_FAR_BASE : UINT64_MAX;
}

/* --- What the world's code supports --- */

/* Written by the world. Zeros: its code is older. It writes zeros before it takes other code. */
#define ABI_PAGING_ADDRESS (ABI_RING_STATE_ADDRESS + 0x800)
struct abi_paging {
    uint64_t bytes_max; /* the world may grow to this; 0: to ABI_WORLD_BYTES_MAX_UNPAGED */
    /* If this range of its own code is not empty, misses of programs and of instructions in the
     * range go to the fault handler. */
    uint64_t probe_first, probe_end;
};

/* Vectors of a struct abi_fault, whose `address` and `error` are those of the page fault.
 * MISS: the read has begun, or writers are throttled. Repeat the instruction when
 * ABI_PAGING_ARRIVALS or the resumed count has changed. LOST: no node can read the page. */
#define ABI_FAULT_MISS 257
#define ABI_FAULT_LOST 258

/* --- Calls --- */

/* rdi: address, rsi: bytes (whole pages of the heap, at most ABI_FETCH_BYTES_MAX). Begins to read
 * them, as far as the node has room, and never waits. Returns how many bytes from the address on
 * need no read; -ABI_EINVAL: no such range. */
#define ABI_CALL_FETCH 30
#define ABI_FETCH_BYTES_MAX (1ull << 20)

/* rdi: one of the following. Returns its value; -ABI_EINVAL: unknown. */
#define ABI_CALL_PAGING 31
/* Changes when a read for the world ends, or throttling does. Each change ends ABI_CALL_WAIT. */
#define ABI_PAGING_ARRIVALS 0
#define ABI_PAGING_FRAMES 1      /* pages that this node's RAM can hold */
#define ABI_PAGING_RESIDENT 2    /* pages that it holds */
#define ABI_PAGING_PROGRAM_MIB 3 /* the owner's bound for the programs' memory; 0: none */
#define ABI_PAGING_THROTTLED 4   /* 1: bulk writers should wait for a change of ARRIVALS */
#define ABI_PAGING_MISSES 5      /* on this node since its start */
#define ABI_PAGING_WHOLE 6       /* 1: all pages are resident, and no writer is throttled */
#define ABI_PAGING_LOCKS_MAX 7   /* pages that it keeps locked (include/abi/locks.h) */

#endif
