/* The node's RAM, which is a file in memory, and kernel/memory/memory.h on it. */
#ifndef EIDOLON_TESTS_NATIVE_RAM_H
#define EIDOLON_TESTS_NATIVE_RAM_H

#include <stdint.h>

/* Map it at NATIVE_RAM_BASE. As on a machine, the kernel's image takes a part of `bytes`. */
void ram_create(uint64_t bytes);

/* Before each boot but the first. The RAM keeps its content, as in a machine. */
void ram_reset(void);

/* Map `bytes` bytes from `physical` at `address`, with PROT_* `rights`. Returns as mmap. */
long ram_map(uint64_t address, uint64_t physical, uint64_t bytes, int rights);

#endif
