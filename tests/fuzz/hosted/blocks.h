/* The hosted world's allocations, each a block of AddressSanitizer's heap.
 *
 * This module stands in for malloc. lwIP's pools, its heap and the frames keep their own code and
 * bounds; the linker wraps them (hosted.mk). Any allocation of these four kinds can be made to fail. */
#ifndef TESTS_FUZZ_HOSTED_BLOCKS_H
#define TESTS_FUZZ_HOSTED_BLOCKS_H

#include <stddef.h>
#include <stdint.h>

/* After `successes` more allocations, `failures` in a row fail. */
void blocks_fail(uint64_t successes, uint64_t failures);

/* How many are in use. */
size_t blocks_count(void);
/* Print where some of those in use were allocated, the newest first. */
void blocks_describe(void);

/* Their part of the snapshot. */
void blocks_keep(void);
void blocks_restore(void);

#endif
