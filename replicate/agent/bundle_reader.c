#include "replicate/agent/bundle_reader.h"

#include "crypto/seal.h"
#include "replicate/node/node.h"

void bundle_reader_begin(struct bundle_reader *reader, const uint8_t *data, size_t bytes)
{
    const uint64_t *parts = reader->header.part_bytes;
    memset(reader, 0, sizeof *reader);
    if (!bundle_header_parse(data, bytes, &reader->header) ||
        roster_module_offset(parts[BUNDLE_BOOT_CONFIGURATION]) != BOOT_OWNER_OFFSET ||
        parts[BUNDLE_FIRST_DISK] > sizeof reader->superblocks ||
        parts[BUNDLE_FIRST_WORLD] % sizeof reader->block != 0) {
        reader->error = "it is damaged, or of a later release";
        return;
    }
    (void)crypto_generichash_init(&reader->checksum, NULL, 0, BUNDLE_CHECKSUM_BYTES);
    (void)crypto_generichash_update(&reader->checksum, data, reader->header.checked_bytes);
}

static size_t feed_world(struct bundle_reader *reader, const uint8_t *data, size_t bytes,
                         bool *has_block)
{
    const size_t filled = reader->part_done % sizeof reader->block;
    const size_t missing = sizeof reader->block - filled;
    memcpy((uint8_t *)&reader->block + filled, data, bytes < missing ? bytes : missing);
    if (bytes < missing) {
        return bytes;
    }
    const uint64_t number = reader->block.number;
    *has_block = number >= reader->next_block && number >= DISK_LOG_OFFSET / DISK_BLOCK_BYTES &&
                 number < DISK_BYTES_MAX / DISK_BLOCK_BYTES;
    if (*has_block) {
        reader->next_block = number + 1;
    } else {
        reader->error = "its blocks are out of order";
    }
    return missing;
}

size_t bundle_reader_feed(struct bundle_reader *reader, const uint8_t *data, size_t bytes,
                          bool *has_block)
{
    const uint64_t *parts = reader->header.part_bytes;
    *has_block = false;
    if (reader->part == BUNDLE_PARTS) {
        reader->error = "it is longer than its header says";
        return bytes;
    }
    const uint64_t left = parts[reader->part] - reader->part_done;
    bytes = bytes < left ? bytes : (size_t)left;
    if (reader->part == BUNDLE_BOOT_CONFIGURATION) {
        memcpy(reader->module + reader->part_done, data, bytes);
    } else if (reader->part == BUNDLE_FIRST_DISK) {
        memcpy(reader->superblocks + reader->part_done, data, bytes);
    } else if (reader->part == BUNDLE_FIRST_WORLD) {
        bytes = feed_world(reader, data, bytes, has_block);
    }
    (void)crypto_generichash_update(&reader->checksum, data, bytes);
    reader->part_done += bytes;
    while (reader->part < BUNDLE_PARTS && reader->part_done == parts[reader->part]) {
        reader->part++;
        reader->part_done = 0;
    }
    return bytes;
}

/* The agent must be able to boot with it, and its owner to connect afterwards. */
static const char *check_module(const struct bundle_reader *reader, const void *own_module,
                                struct boot_owner_module *next)
{
    struct boot_config own;
    char reason[REASON_BYTES_MAX];
    memcpy(&next->config, reader->module, sizeof next->config);
    if (boot_config_check(reader->module, sizeof reader->module, reason) != STATUS_OK ||
        boot_ssh_find(reader->module, sizeof reader->module, &next->ssh) != STATUS_OK ||
        boot_network_find(reader->module, sizeof reader->module, &next->network) != STATUS_OK) {
        return "its boot configuration is damaged, or of a later release";
    }
    memcpy(&own, own_module, sizeof own);
    const bool is_own =
        reader->header.node == own.node_number && next->config.node_number == own.node_number &&
        memcmp(next->config.cluster_id, own.cluster_id, sizeof own.cluster_id) == 0 &&
        sodium_memcmp(next->config.identity_seed, own.identity_seed, sizeof own.identity_seed) == 0;
    sodium_memzero(&own, sizeof own);
    return is_own ? NULL : "it is for another node";
}

static uint64_t check_superblocks(struct bundle_reader *reader, const struct boot_config *boot)
{
    struct seal_keys keys;
    uint64_t store_bytes = 0;
    seal_keys_derive(&keys, boot->sealing_key, boot->cluster_id);
    for (size_t at = 0; at < sizeof reader->superblocks; at += DISK_BLOCK_BYTES) {
        struct disk_superblock superblock;
        memcpy(&superblock, reader->superblocks + at, sizeof superblock);
        if (!sodium_is_zero(reader->superblocks + at, DISK_BLOCK_BYTES) &&
            (seal_check_superblock(&keys, &superblock) != STATUS_OK ||
             superblock.node_number != boot->node_number)) {
            reader->error = "its disk is damaged, or of a later release";
        }
        store_bytes = superblock.disk_bytes > store_bytes ? superblock.disk_bytes : store_bytes;
    }
    seal_keys_wipe(&keys);
    if (reader->next_block > store_bytes / DISK_BLOCK_BYTES) {
        reader->error = "it has blocks outside of its disk";
    }
    return store_bytes;
}

uint64_t bundle_reader_finish(struct bundle_reader *reader, const void *own)
{
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    struct boot_owner_module next;
    (void)crypto_generichash_final(&reader->checksum, checksum, sizeof checksum);
    if (reader->part != BUNDLE_PARTS ||
        memcmp(checksum, reader->header.checksum, sizeof checksum) != 0) {
        reader->error = "it is damaged or cut short";
        return 0;
    }
    reader->error = check_module(reader, own, &next);
    const uint64_t bytes = reader->error == NULL ? check_superblocks(reader, &next.config) : 0;
    sodium_memzero(&next, sizeof next);
    return bytes;
}
