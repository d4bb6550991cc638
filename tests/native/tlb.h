/* The MMU. Linux's mappings of the RAM are the TLB: a page fault fills it from the kernel's page
 * tables. Each carrier has its own, with a copy of each entry that it has mapped. A flush compares
 * those with the tables, and removes only what has changed.
 *
 * The open tables are used at all times (kernel/user/isolation.h), so nothing is isolated. */
#ifndef EIDOLON_TESTS_NATIVE_TLB_H
#define EIDOLON_TESTS_NATIVE_TLB_H

#include <stdbool.h>
#include <stdint.h>

/* Before the first carrier starts. */
void tlb_create(void);

/* Remove all of this carrier's mappings at the addresses of programs and of the world. */
void tlb_unmap_all(void);

/* CR3 and `invlpg`, for isolation_enter. The flush takes place in tlb_settle. */
uint64_t tlb_root(void);
void tlb_load_root(uint64_t root);
void tlb_invalidate_page(uintptr_t address);

/* Before each entry into ring 3. Without `has_space` the pages of the last program stay, as the
 * world's own code does not use them. */
void tlb_settle(bool has_space);

/* Where the page tables lead `address`. NULL: its page is not present. */
void *tlb_translate(uint64_t address);

/* Map the page, if the tables allow the access of the FAULT_* bits in `error`. */
bool tlb_fill(uint64_t address, uint64_t error);

#endif
