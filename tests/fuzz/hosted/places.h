/* Where things stand in the fuzzer's address space. The fuzzer itself is linked at 1 GiB. */
#ifndef TESTS_FUZZ_HOSTED_PLACES_H
#define TESTS_FUZZ_HOSTED_PLACES_H

/* The world's own memory, from ABI_WORLD_BASE on. It is small, so that inputs can exhaust it. */
#define HOSTED_HEAP_BASE 0x10200000ull
#define HOSTED_HEAP_BYTES (24ull << 20)

/* Programs stand below the world and between these two. AddressSanitizer's shadow takes the
 * addresses from 2 GiB to 16 TiB, where a world's programs begin otherwise. */
#define HOSTED_PROGRAMS_FIRST 0x110000000000ull
#define HOSTED_PROGRAMS_END 0x400000000000ull

#endif
