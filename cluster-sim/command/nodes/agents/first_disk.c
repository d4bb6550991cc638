#include "cluster-sim/command/nodes/agents/first_disk.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/nodes/agents/client.h"
#include "cluster-sim/command/nodes/hosts/disk.h"
#include "cluster-sim/command/state/disk.h"
#include "crypto/seal.h"
#include "replicate/agent/erase.h"

enum { FIRST_INDEX = 1 }; /* of Raft, on a first disk; any leader appends an entry */

/* The newer superblock of the node's first disk. False: it has none any more. */
static bool read_first_disk(unsigned node, struct disk_superblock *superblock)
{
    char path[NODE_PATH_BYTES], head[STORE_FILE_HEAD_BYTES + 1] = "";
    const int error = file_read(node_path(path, node, "first-disk"), head, sizeof head, NULL);
    *superblock = store_file_newer_superblock((const uint8_t *)head);
    return error == 0;
}

static bool read_superblocks(const struct cluster *cluster, unsigned node,
                             uint8_t head[BUILTIN_STORE_HEAD_BYTES])
{
    struct host_disk *disk = NULL;
    char reason[REASON_BYTES_MAX];
    uint64_t bytes;
    struct owner_client *client = agent_client_new(cluster, node, reason);
    const bool is_read = client != NULL &&
                         host_disk_open(&disk, client, &bytes, reason) == STATUS_OK &&
                         host_disk_read(disk, 0, head, BUILTIN_STORE_HEAD_BYTES) == STATUS_OK;
    host_disk_free(disk);
    return is_read;
}

static bool read_keys(unsigned node, struct seal_keys *keys)
{
    char path[NODE_PATH_BYTES];
    struct boot_config boot;
    if (secrets_prepare() != 0 ||
        disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot) != 0) {
        return false;
    }
    seal_keys_derive(keys, boot.sealing_key, boot.cluster_id);
    explicit_bzero(&boot, sizeof boot);
    return true;
}

/* A store under the keys from before a `recover` does not verify. */
static bool is_of_member(const struct seal_keys *keys, const uint8_t *block)
{
    struct disk_superblock superblock;
    memcpy(&superblock, block, sizeof superblock);
    const enum status status = seal_check_superblock(keys, &superblock);
    return status == STATUS_OK ? superblock.joining == 0 : status == STATUS_UNKNOWN_VERSION;
}

bool first_disk_is_awaited(const struct cluster *cluster, unsigned node)
{
    uint8_t head[BUILTIN_STORE_HEAD_BYTES];
    struct seal_keys keys;
    struct disk_superblock first;
    if (!read_first_disk(node, &first)) {
        return false;
    }
    /* `recover` gives all nodes but the survivor a blank one. */
    if (first.magic == 0) {
        bundle_node_was_seen(cluster, node);
        return false;
    }
    if (bundle_node_is_known(node) || !read_superblocks(cluster, node, head) ||
        !read_keys(node, &keys)) {
        return false;
    }
    const bool is_member =
        is_of_member(&keys, head) || is_of_member(&keys, head + DISK_BLOCK_BYTES);
    seal_keys_wipe(&keys);
    if (is_member) {
        bundle_node_was_seen(cluster, node);
    }
    /* A damaged store may be the only copy, unless `recover` has just read its world. */
    const bool is_survivor = first.member_count == 1 && cluster_size(cluster) > 1;
    return !is_member && (builtin_store_is_empty(head) || is_survivor);
}

void first_disk_withhold(const struct cluster *cluster, struct cluster_status *status)
{
    uint64_t led_term = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->answered && about->last_index > FIRST_INDEX && about->term > led_term) {
            led_term = about->term;
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        struct disk_superblock first;
        /* A lower term is from before a `recover`. */
        if (status->nodes[node].awaits_first_disk && read_first_disk(node, &first) &&
            led_term >= first.raft_term) {
            bundle_node_was_seen(cluster, node);
            status->nodes[node].awaits_first_disk = false;
        }
    }
}

bool first_disk_is_due(const struct cluster *cluster, const struct cluster_status *status)
{
    unsigned blank = 0;
    bool is_new = false;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        struct disk_superblock first;
        blank += about->awaits_first_disk;
        is_new |= about->answered && about->voter && about->last_index == FIRST_INDEX;
        /* The survivor of a `recover` is the only member. */
        is_new |=
            about->awaits_first_disk && read_first_disk(node, &first) && first.member_count == 1;
    }
    return blank == cluster_size(cluster) || (blank > 0 && is_new);
}
