/* The node's physical memory and the kernel's own address space (layout: kernel/layout.h).
 *
 * Memory is handed out once, at boot, and never returned: there is no page allocator to run dry later. */
#ifndef EIDOLON_KERNEL_MEMORY_H
#define EIDOLON_KERNEL_MEMORY_H

#include <stddef.h>
#include <stdint.h>

#include "kernel/boot/boot_info.h"

/* Take over from the boot tables: build the final page tables for the memory that the loader told, with text, rodata and data under
 * their own rights, and switch to them. What the loader left in memory may be overwritten from now on. */
void memory_init(const struct boot_info *info);

/* `bytes` bytes of zeroed, physically contiguous memory in the direct map, aligned to `alignment` (a power of two, at most 2 MiB).
 * For ever. NULL: there is not that much. */
void *memory_reserve(size_t bytes, size_t alignment);
/* The same, not zeroed: what stood there in a former life may be read from it. */
void *memory_reserve_raw(size_t bytes, size_t alignment);

/* Reserve whole zeroed pages, and map them at `address`, above the image. Or memory_too_small. */
void memory_reserve_at(uint64_t address, size_t bytes);

/* The physical address of a page of RAM for real mode, which is never reserved. 0: none. */
uint64_t memory_low_page(void);

/* The machine's usable RAM. */
uint64_t memory_total(void);

/* Bytes that memory_reserve could still give in all. */
size_t memory_left(void);
/* The same, in one piece. */
size_t memory_largest(void);

/* The physical address of something in the direct map or in the kernel image; contiguous as far as the object is. */
uint64_t memory_physical(const void *address);

/* The address of RAM in the direct map. */
void *memory_direct(uint64_t physical);

/* There is not even enough for the kernel: say so, with what to do, and restart. */
_Noreturn void memory_too_small(void);

/* The registers of a device, uncached. Mapping the same range again is harmless. NULL: beyond the device map, or no physical address here. */
void *memory_map_device(uint64_t physical, size_t bytes);

/* The root of all page tables; its lower half is the world's. For kernel/memory/world_memory.c. */
uint64_t *memory_root_table(void);

#endif
