#include "drivers/disk/disk_owner.h"

#include <string.h>

#include "drivers/disk/disk.h"
#include "drivers/disk/disk_content.h"
#include "drivers/disk/disk_label.h"
#include "drivers/disk/gpt.h"
#include "include/disk/gpt.h"
#include "include/disk/hash64.h"

enum { HEAD_BYTES = (DISK_VOTE_BLOCK_FIRST + DISK_VOTE_BLOCKS) * DISK_BLOCK_BYTES };

union record {
    struct disk_superblock superblock;
    struct disk_vote vote;
    struct mbr mbr;
};

static bool read_record(uint64_t offset, void *record, size_t bytes)
{
    if (disk_raw_read(offset, disk_scratch, DISK_BLOCK_BYTES) != STATUS_OK) {
        return false;
    }
    memcpy(record, disk_scratch, bytes);
    return true;
}

static bool is_superblock(const struct disk_superblock *superblock)
{
    return superblock->magic == DISK_MAGIC &&
           superblock->checksum ==
               hash64(DISK_MAGIC, superblock, offsetof(struct disk_superblock, checksum));
}

static bool is_vote(const struct disk_vote *vote)
{
    return vote->magic == DISK_VOTE_MAGIC &&
           vote->checksum == hash64(DISK_VOTE_MAGIC, vote, offsetof(struct disk_vote, checksum));
}

static enum disk_holds set_owner(struct disk_info *disk, const uint8_t *cluster_id, uint32_t node)
{
    memcpy(disk->cluster_id, cluster_id, sizeof disk->cluster_id);
    disk->node_number = node;
    return DISK_HOLDS_NODE;
}

static enum disk_holds inspect_installed(struct disk_info *disk, const struct disk_layout *layout)
{
    struct boot_config config;
    if (!read_record(layout->configuration.offset, &config,
                     offsetof(struct boot_config, sealing_key))) {
        return DISK_HOLDS_UNKNOWN;
    }
    memset(disk_scratch, 0, DISK_BLOCK_BYTES); /* the keys */
    disk->is_installed = true;
    return config.magic == BOOT_CONFIG_MAGIC
               ? set_owner(disk, config.cluster_id, config.node_number)
               : DISK_HOLDS_NODE;
}

/* Some formats leave sector 0 alone, so the marker may have outlived the installation. */
static enum disk_holds inspect_unfinished(const struct disk_info *disk)
{
    const uint64_t table_end = (disk->sector_bytes == DISK_BLOCK_BYTES ? 3 : 1) * DISK_BLOCK_BYTES;
    return disk_content_is_zero(table_end, DISK_LOG_OFFSET, disk_raw_read) ? DISK_HOLDS_UNFINISHED
                                                                           : DISK_HOLDS_OTHER;
}

/* A label counts only with a store that is erased or damaged: it can outlive a reformatting. */
static enum disk_holds inspect_ownerless(struct disk_info *disk)
{
    static const struct boot_config nobody = {.node_number = UINT32_MAX};
    const uint64_t bytes = disk->bytes / DISK_BLOCK_BYTES * DISK_BLOCK_BYTES;
    const enum disk_content content = disk_content_look(&nobody, bytes, disk_raw_read);
    if (content == DISK_UNREADABLE) {
        return DISK_HOLDS_UNKNOWN;
    }
    if (content == DISK_BLANK ||
        (bytes < DISK_BYTES_MIN && disk_content_is_zero(0, bytes, disk_raw_read))) {
        return DISK_HOLDS_NOTHING;
    }
    struct disk_label label;
    const bool has_store = content == DISK_DOUBTFUL && bytes >= DISK_BYTES_MIN;
    if ((has_store || disk_content_is_zero(0, HEAD_BYTES, disk_raw_read)) &&
        disk_label_read(bytes, &label) == STATUS_OK) {
        return set_owner(disk, label.cluster_id, label.node_number);
    }
    return has_store ? DISK_HOLDS_NODE : DISK_HOLDS_OTHER;
}

static enum disk_holds inspect(struct disk_info *disk, struct disk_layout *layout)
{
    if (gpt_read(disk, disk_raw_read, layout) == STATUS_OK) {
        return inspect_installed(disk, layout);
    }
    for (uint64_t at = 0; at < HEAD_BYTES; at += DISK_BLOCK_BYTES) {
        union record record;
        if (!read_record(at, &record, sizeof record)) {
            continue;
        }
        if (at == 0 && record.mbr.signature == 0 &&
            memcmp(record.mbr.code, GPT_UNFINISHED_TEXT, sizeof GPT_UNFINISHED_TEXT) == 0) {
            return inspect_unfinished(disk);
        }
        if (is_superblock(&record.superblock)) {
            return set_owner(disk, record.superblock.cluster_id, record.superblock.node_number);
        }
        if (is_vote(&record.vote)) {
            return set_owner(disk, record.vote.cluster_id, raft_id_node(record.vote.raft_id));
        }
        if (at == 0 && record.mbr.signature == MBR_SIGNATURE) {
            return DISK_HOLDS_OTHER; /* partitioning leaves the following blocks as they were */
        }
    }
    return inspect_ownerless(disk);
}

void disk_owner_find(struct disk_info *disk, struct disk_layout *layout)
{
    disk->holds = inspect(disk, layout);
}

uint64_t disk_owner_store_bytes(uint64_t offset)
{
    uint64_t bytes = 0;
    for (uint64_t block = 0; block < DISK_VOTE_BLOCK_FIRST; block++) {
        struct disk_superblock superblock;
        if (read_record(offset + block * DISK_BLOCK_BYTES, &superblock, sizeof superblock) &&
            is_superblock(&superblock) && superblock.disk_bytes > bytes) {
            bytes = superblock.disk_bytes;
        }
    }
    return bytes;
}
