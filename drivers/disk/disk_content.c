#include "drivers/disk/disk_content.h"

#include <stdbool.h>
#include <string.h>

#include "drivers/limits.h"
#include "include/disk/format.h"

enum { FRONT_BYTES = (DISK_VOTE_BLOCK_FIRST + DISK_VOTE_BLOCKS) * DISK_BLOCK_BYTES };

uint8_t disk_scratch[DISK_SCRATCH_BYTES] __attribute__((aligned(8)));

/* Does a block in front say that it is of this node? `known`: it is one of Eidolon's, whoever's. */
static bool is_of_node(const struct boot_config *boot, const uint8_t *block, bool *known)
{
    struct disk_superblock superblock;
    struct disk_vote vote;
    memcpy(&superblock, block, sizeof superblock);
    memcpy(&vote, block, sizeof vote);
    if (superblock.magic == DISK_MAGIC) {
        *known = true;
        return memcmp(superblock.cluster_id, boot->cluster_id, sizeof boot->cluster_id) == 0 &&
               superblock.node_number == boot->node_number;
    }
    if (vote.magic == DISK_VOTE_MAGIC) {
        *known = true;
        return memcmp(vote.cluster_id, boot->cluster_id, sizeof boot->cluster_id) == 0 &&
               raft_id_node(vote.raft_id) == boot->node_number;
    }
    return false;
}

/* Zeros from `start` to `end`? IO_ERROR: it cannot be read. */
static enum status is_zero(uint64_t start, uint64_t end, disk_reader *read, bool *zero)
{
    for (uint64_t at = start; at < end; at += DISK_SCRATCH_BYTES) {
        size_t bytes = end - at < DISK_SCRATCH_BYTES ? (size_t)(end - at) : DISK_SCRATCH_BYTES;
        enum status status = read(at, disk_scratch, bytes);
        if (status != STATUS_OK) {
            return status;
        }
        if (disk_scratch[0] != 0 || memcmp(disk_scratch, disk_scratch + 1, bytes - 1) != 0) {
            *zero = false;
            return STATUS_OK;
        }
    }
    *zero = true;
    return STATUS_OK;
}

bool disk_content_is_zero(uint64_t start, uint64_t end, disk_reader *read)
{
    bool zero;
    return is_zero(start, end, read, &zero) == STATUS_OK && zero;
}

/* Nothing in front says whose it is. A log of ours behind it does: each of its rounds begins there. */
static enum disk_content look_further(const struct boot_config *boot, uint64_t bytes,
                                      disk_reader *read)
{
    uint64_t magic = 0;
    if (bytes > DISK_LOG_OFFSET) {
        if (read(DISK_LOG_OFFSET, disk_scratch, DISK_BLOCK_BYTES) != STATUS_OK) {
            return DISK_UNREADABLE;
        }
        memcpy(&magic, disk_scratch, sizeof magic);
    }
    if (magic == DISK_LOG_MAGIC) {
        return DISK_DOUBTFUL;
    }
    uint64_t front_end = bytes < DISK_LOG_OFFSET ? bytes : DISK_LOG_OFFSET;
    uint64_t end_start = bytes < front_end + DISK_END_BYTES ? front_end : bytes - DISK_END_BYTES;
    bool front_zero, end_zero;
    if (is_zero(0, front_end, read, &front_zero) != STATUS_OK ||
        is_zero(end_start, bytes, read, &end_zero) != STATUS_OK) {
        return DISK_UNREADABLE;
    }
    if (!front_zero || !end_zero) {
        return DISK_OF_OTHERS;
    }
    return bytes >= disk_bytes_min(boot->world_memory_bytes) ? DISK_BLANK : DISK_DOUBTFUL;
}

enum disk_content disk_content_look(const struct boot_config *boot, uint64_t bytes,
                                    disk_reader *read)
{
    bool known = false;
    unsigned unreadable = 0;
    for (size_t at = 0; at < FRONT_BYTES && bytes >= FRONT_BYTES && unreadable < 2;
         at += DISK_BLOCK_BYTES) {
        if (read(at, disk_scratch, DISK_BLOCK_BYTES) != STATUS_OK) {
            unreadable++;
        } else if (is_of_node(boot, disk_scratch, &known)) {
            return DISK_OF_NODE;
        }
    }
    if (unreadable > 0) {
        return DISK_UNREADABLE;
    }
    return known ? DISK_DOUBTFUL : look_further(boot, bytes, read);
}

/* The superblocks are not authenticated yet. A false size costs only RAM. */
uint64_t disk_content_used_bytes(const struct boot_config *boot, uint64_t bytes, disk_reader *read)
{
    uint64_t wanted = DISK_USED_WORLDS * boot->world_memory_bytes;
    wanted = wanted > DISK_USED_BYTES_PLAIN ? wanted : DISK_USED_BYTES_PLAIN;
    bytes = bytes < DISK_BYTES_MAX ? bytes : DISK_BYTES_MAX;
    for (uint64_t block = 0; block < DISK_VOTE_BLOCK_FIRST && wanted < bytes; block++) {
        struct disk_superblock superblock = {0};
        if (read(block * DISK_BLOCK_BYTES, disk_scratch, DISK_BLOCK_BYTES) == STATUS_OK) {
            memcpy(&superblock, disk_scratch, sizeof superblock);
        }
        if (superblock.magic == DISK_MAGIC && superblock.disk_bytes > wanted) {
            wanted = superblock.disk_bytes / DISK_BLOCK_BYTES * DISK_BLOCK_BYTES;
        }
    }
    return wanted < bytes ? wanted : bytes;
}
