/* key_tool DISK BOOT_CONF STOLEN_BOOT_CONF: tries stolen keys on the disk of a stopped node.
 *
 * The node's own keys find each body of the log and of the checkpoint. For each it prints
 * `log|store HEX 0|1`: the first bytes of the ciphertext, and whether the stolen keys open it. */
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/node_module.h"
#include "consensus/log.h"
#include "crypto/roster.h"
#include "include/check.h"
#include "replicate/store/store_format.h"

enum { WORLD = 1, SHOWN_BYTES = 16 };

static struct seal_keys own_keys, stolen_keys;
static struct disk_superblock superblock;
static const uint8_t *disk;

static const uint8_t *map(const char *path, size_t *bytes)
{
    char *data;
    CHECK(file_map(path, DISK_BYTES_MAX, &data, bytes) == 0);
    return (const uint8_t *)data;
}

/* Try the seed on every node's box. */
static void learn(const struct node_module *holder, const struct roster *roster,
                  struct seal_keys *keys)
{
    struct identity identity;
    struct roster_secrets secrets;
    identity_from_seed(&identity, holder->parts.config.identity_seed);
    FOR_EACH_NODE (node, node_set_up_to(ROSTER_NODES_MAX)) {
        if (roster_open_as_node(roster, node, &identity, &secrets) == STATUS_OK) {
            roster_update_keys(&roster->head, &secrets, keys);
        }
    }
}

static void load(const char *path, struct node_module *module, struct seal_keys *keys)
{
    size_t bytes;
    const uint8_t *data = map(path, &bytes);
    CHECK(node_module_parse(data, bytes, module) == 0);
    seal_keys_derive(keys, module->parts.config.sealing_key, module->parts.config.cluster_id);
    learn(module, &module->roster, keys);
}

/* False: not even the node's own keys open it. */
static bool try_body(struct seal_context context, const uint8_t *nonce, const uint8_t *tag,
                     const uint8_t *cipher, size_t bytes, void *plain)
{
    char start[2 * SHOWN_BYTES + 1];
    if (seal_open_body(&own_keys, &context, nonce, cipher, bytes, tag, plain) != STATUS_OK) {
        return false;
    }
    format_hex(cipher, SHOWN_BYTES, start);
    printf("%s %s %d\n", context.kind == SEAL_DELTA ? "log" : "store", start,
           seal_verify_body(&stolen_keys, &context, nonce, cipher, bytes, tag) == STATUS_OK);
    return true;
}

static void try_block(struct seal_context context, uint32_t slot, const uint8_t *nonce,
                      const uint8_t *tag, void *plain)
{
    const uint8_t *block = disk + superblock.store_offset + (slot - 1ull) * DISK_BLOCK_BYTES;
    CHECK(slot == 0 || try_body(context, nonce, tag, block, DISK_BLOCK_BYTES, plain));
}

/* Recurses to a depth of STORE_LEVELS_MAX. */
static void try_map(const struct disk_block_reference *at, unsigned level, uint32_t index)
{
    union store_node node = {.bytes = {0}};
    try_block(seal_context_map_node(WORLD, level, index), at->slot, at->nonce, at->tag, &node);
    for (uint32_t child = 0; child < STORE_FANOUT && at->slot != 0; child++) {
        const struct store_page_reference *page = &node.pages[child];
        const uint32_t number = index * STORE_FANOUT + child;
        if (level > 1) {
            try_map(&node.nodes[child], level - 1, number);
        } else {
            try_block(seal_context_page(WORLD, number), page->slot, page->nonce, page->tag, NULL);
        }
    }
}

/* Includes records that the log has dropped, unless they are overwritten in part. */
static void try_log(void)
{
    for (uint64_t offset = 0; offset < superblock.log_bytes; offset += sizeof(uint64_t)) {
        const struct log_record *record = (const void *)(disk + superblock.log_offset + offset);
        const struct group_entry *entry = &record->entry;
        if (record->magic == LOG_RECORD_MAGIC && record->type == LOG_COMMAND &&
            entry->bytes >= SHOWN_BYTES && entry->bytes <= ENTRY_BODY_BYTES_MAX) {
            (void)try_body(
                seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts),
                entry->nonce, entry->tag, (const uint8_t *)(record + 1), entry->bytes, NULL);
        }
    }
}

int main(int count, char **words)
{
    static struct node_module own, stolen;
    size_t bytes;
    CHECK(count == 4);
    CHECK(secrets_prepare() == 0);
    disk = map(words[1], &bytes);
    load(words[2], &own, &own_keys);
    load(words[3], &stolen, &stolen_keys);
    learn(&stolen, &own.roster, &stolen_keys);
    superblock = store_file_newer_superblock(disk);
    const struct disk_block_reference *record = &superblock.world_record;
    try_block(seal_context_world_record(WORLD), record->slot, record->nonce, record->tag, NULL);
    try_map(&superblock.map_root, superblock.map_levels, 0);
    try_log();
    return 0;
}
