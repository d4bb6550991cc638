/* The self-check's writes: numbered blocks in a ring of 1 MiB, the scratch area. It lies outside
 * the parts that decide whether a disk is blank, so an interrupted test leaves a blank disk blank.
 *
 * Every sector begins with a signature. The rest follows from a random `run` and the block's
 * sequence number, so the machine needs no state to verify it after a power cut.
 *
 * All functions block, and return the disk's errors. */
#ifndef EIDOLON_SELFCHECK_SCRATCH_H
#define EIDOLON_SELFCHECK_SCRATCH_H

#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

enum {
    SCRATCH_OFFSET = 16 << 20,
    SCRATCH_BLOCK_BYTES = 4096,
    SCRATCH_BLOCKS = 256,
    SCRATCH_CHUNK_BYTES = 64 << 10,
    SCRATCH_DISK_BYTES_MIN = 2 * SCRATCH_OFFSET,
};

struct scratch {
    _Alignas(SCRATCH_BLOCK_BYTES) uint8_t buffer[SCRATCH_CHUNK_BYTES];
    enum status (*read)(uint64_t offset, void *buffer, size_t bytes);
    enum status (*write)(uint64_t offset, const void *buffer, size_t bytes); /* and flush */
};

/* FOREIGN: the area holds something other than zeros and test sectors. */
MUST_CHECK enum status scratch_check_unused(struct scratch *scratch);

MUST_CHECK enum status scratch_write(struct scratch *scratch, uint64_t run, uint64_t sequence);

/* Blocks 0 to `flushed` - 1 were acknowledged, and the next may be torn. Count how many of the last
 * SCRATCH_BLOCKS - 1 are missing or damaged. */
MUST_CHECK enum status scratch_count_lost(struct scratch *scratch, uint64_t run, uint64_t flushed,
                                          uint64_t *lost);

/* Zero the test sectors of all runs, and no others. */
MUST_CHECK enum status scratch_clean(struct scratch *scratch);

#endif
