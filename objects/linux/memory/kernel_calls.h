/* Wrappers of the kernel's memory calls (include/abi/abi.h), which tests can replace. */
#ifndef OBJECTS_LINUX_MEMORY_KERNEL_CALLS_H
#define OBJECTS_LINUX_MEMORY_KERNEL_CALLS_H

#include <stdbool.h>
#include <stdint.h>

/* Selects the page tables for addresses outside the world's own memory; 0: none. */
void kernel_use_space(uint64_t root);
/* Invalidates these pages of the current space after their entries change, like a TLB flush. */
void kernel_forget(uint64_t at, uint64_t bytes);
/* Discards pages, like MADV_DONTNEED. Returns the bytes done, which may be fewer; 0: failure. */
uint64_t kernel_discard(uint64_t at, uint64_t bytes);
/* Loads one byte. Returns 0, or ABI_FAULT_MISS or ABI_FAULT_LOST in place of waiting for its page.
 * Defined in entry/entry.S. */
uint64_t kernel_probe(uint64_t at);
/* Call after a change of the lock table (include/abi/locks.h). It does not enter the kernel. */
void kernel_note_locks(uint32_t root);
/* Whether spaces may overlap the world's own memory now (include/abi/overlap.h). */
bool kernel_allows_overlap(void);
/* The end of the addresses that programs can have. */
uint64_t kernel_programs_end(void);

#endif
