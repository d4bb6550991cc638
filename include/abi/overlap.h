/* The world ABI, version 2: programs with data at the addresses of the world's own memory.
 *
 * A program that is linked for fixed addresses may reach beyond ABI_WORLD_BASE. With process
 * isolation (include/abi/isolation.h) those addresses are unused while it runs, so its address
 * space may *overlap* the world's own memory. Each switch between such a program and the world's
 * own code flushes the TLB. */
#ifndef EIDOLON_ABI_OVERLAP_H
#define EIDOLON_ABI_OVERLAP_H

#include <stdbool.h>

#include "include/abi/abi.h"

/* Returns 1 if spaces may overlap, 0 without ABI_CALL_ISOLATE. */
#define ABI_CALL_OVERLAP 24

/* In each entry of the root of an overlapping space. Where spaces may not overlap, such an entry
 * maps nothing, so the program cannot run there and damage the world's own memory. */
#define ABI_ENTRY_OVERLAPS (1ull << 2)

/* The program sees its own pages from ABI_WORLD_BASE up to here. It cannot execute them. */
#define ABI_OVERLAP_END (60ull << 30)
/* The world's own code sees the program's addresses below ABI_OVERLAP_END from here on. */
#define ABI_OVERLAP_WINDOW 0xffffbf8000000000ull

/* Whether a range, which does not wrap, has an address that only overlapping spaces can map. */
static inline bool abi_overlaps(uint64_t address, uint64_t bytes)
{
    return address < ABI_OVERLAP_END && address + bytes > ABI_WORLD_BASE;
}

#endif
