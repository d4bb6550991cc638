#include "replicate/selfcheck/scratch.h"

#include <stdbool.h>
#include <string.h>

#include "include/disk/hash64.h"

enum {
    SECTOR_BYTES = 512,
    SCRATCH_END = SCRATCH_OFFSET + SCRATCH_BLOCKS * SCRATCH_BLOCK_BYTES,
};

static const char signature[] = "eidolon self-check data";

static uint64_t offset_of(uint64_t sequence)
{
    return SCRATCH_OFFSET + sequence % SCRATCH_BLOCKS * SCRATCH_BLOCK_BYTES;
}

static void fill_block(uint8_t *block, uint64_t run, uint64_t sequence)
{
    for (size_t at = 0; at < SCRATCH_BLOCK_BYTES; at += sizeof(uint64_t)) {
        const uint64_t position[] = {sequence, at};
        const uint64_t word = hash64(run, position, sizeof position);
        memcpy(block + at, &word, sizeof word);
    }
    for (size_t at = 0; at < SCRATCH_BLOCK_BYTES; at += SECTOR_BYTES) {
        memcpy(block + at, signature, sizeof signature);
    }
}

/* Zero them in the buffer. False: there is none. */
static bool remove_test_sectors(struct scratch *scratch)
{
    bool found = false;
    for (size_t at = 0; at < SCRATCH_CHUNK_BYTES; at += SECTOR_BYTES) {
        if (memcmp(scratch->buffer + at, signature, sizeof signature) == 0) {
            memset(scratch->buffer + at, 0, SECTOR_BYTES);
            found = true;
        }
    }
    return found;
}

enum status scratch_check_unused(struct scratch *scratch)
{
    for (uint64_t offset = SCRATCH_OFFSET; offset < SCRATCH_END; offset += SCRATCH_CHUNK_BYTES) {
        const enum status status = scratch->read(offset, scratch->buffer, SCRATCH_CHUNK_BYTES);
        if (status != STATUS_OK) {
            return status;
        }
        remove_test_sectors(scratch);
        for (size_t at = 0; at < SCRATCH_CHUNK_BYTES; at++) {
            if (scratch->buffer[at] != 0) {
                return STATUS_FOREIGN;
            }
        }
    }
    return STATUS_OK;
}

enum status scratch_write(struct scratch *scratch, uint64_t run, uint64_t sequence)
{
    fill_block(scratch->buffer, run, sequence);
    return scratch->write(offset_of(sequence), scratch->buffer, SCRATCH_BLOCK_BYTES);
}

enum status scratch_count_lost(struct scratch *scratch, uint64_t run, uint64_t flushed,
                               uint64_t *lost)
{
    uint8_t *found = scratch->buffer, *expected = scratch->buffer + SCRATCH_BLOCK_BYTES;
    const uint64_t first = flushed < SCRATCH_BLOCKS ? 0 : flushed - SCRATCH_BLOCKS + 1;
    uint64_t count = 0;
    for (uint64_t sequence = first; sequence < flushed; sequence++) {
        const enum status status = scratch->read(offset_of(sequence), found, SCRATCH_BLOCK_BYTES);
        if (status != STATUS_OK) {
            return status;
        }
        fill_block(expected, run, sequence);
        count += memcmp(found, expected, SCRATCH_BLOCK_BYTES) != 0;
    }
    *lost = count;
    return STATUS_OK;
}

enum status scratch_clean(struct scratch *scratch)
{
    for (uint64_t offset = SCRATCH_OFFSET; offset < SCRATCH_END; offset += SCRATCH_CHUNK_BYTES) {
        enum status status = scratch->read(offset, scratch->buffer, SCRATCH_CHUNK_BYTES);
        if (status == STATUS_OK && remove_test_sectors(scratch)) {
            status = scratch->write(offset, scratch->buffer, SCRATCH_CHUNK_BYTES);
        }
        if (status != STATUS_OK) {
            return status;
        }
    }
    return STATUS_OK;
}
