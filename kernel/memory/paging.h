/* Bits of page table entries. */
#ifndef EIDOLON_KERNEL_PAGING_H
#define EIDOLON_KERNEL_PAGING_H

#define PAGE_BYTES 4096ull
#define LARGE_PAGE_BYTES (2ull << 20)

#define ENTRY_PRESENT (1ull << 0)
#define ENTRY_WRITABLE (1ull << 1)
#define ENTRY_USER (1ull << 2)
#define ENTRY_WRITE_THROUGH (1ull << 3)
#define ENTRY_CACHE_DISABLE (1ull << 4)
#define ENTRY_ACCESSED (1ull << 5)
#define ENTRY_DIRTY (1ull << 6)
#define ENTRY_LARGE (1ull << 7)
#define ENTRY_GLOBAL (1ull << 8)
#define ENTRY_HAS_FRAME (1ull << 9) /* ours, of a world's page: whatever ring 3 may do with it */
#define ENTRY_NO_EXECUTE (1ull << 63)
#define ENTRY_ADDRESS 0x000ffffffffff000ull

/* The entries of a root table for [ABI_FAR_BASE, ABI_FAR_END). */
#define ROOT_FAR_FIRST 128
#define ROOT_FAR_ENTRIES 2

#endif
