#include "cluster-sim/command/nodes/first_disk.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/nodes/agent_client.h"
#include "cluster-sim/command/nodes/host_disk.h"
#include "cluster-sim/command/state/disk.h"
#include "crypto/seal.h"

/* As `recover` makes it for all nodes but the survivor. */
static bool is_meant_blank(unsigned node)
{
    char path[NODE_PATH_BYTES], head[STORE_FILE_HEAD_BYTES + 1];
    return file_read(node_path(path, node, "first-disk"), head, sizeof head, NULL) == 0 &&
           head[0] == 0;
}

static bool read_superblocks(const struct cluster *cluster, unsigned node,
                             uint8_t head[STORE_FILE_HEAD_BYTES])
{
    struct host_disk *disk = NULL;
    char reason[REASON_BYTES_MAX];
    uint64_t bytes;
    struct owner_client *client = agent_client_new(cluster, node, reason);
    const bool is_read = client != NULL &&
                         host_disk_open(&disk, client, &bytes, reason) == STATUS_OK &&
                         host_disk_read(disk, 0, head, STORE_FILE_HEAD_BYTES) == STATUS_OK;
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
    uint8_t head[STORE_FILE_HEAD_BYTES];
    struct seal_keys keys;
    if (is_meant_blank(node)) {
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
    return !is_member;
}

/* A node without an agent is never seen, however long it has run. */
static bool hears_unseen_node(const struct cluster *cluster, const struct cluster_status *status,
                              unsigned node)
{
    for (unsigned peer = 1; peer <= cluster->nodes; peer++) {
        if (status->nodes[peer].never_seen && status->nodes[node].peers[peer].link) {
            return true;
        }
    }
    return false;
}

void first_disk_withhold(const struct cluster *cluster, struct cluster_status *status)
{
    /* A first disk ends at index 1. */
    bool has_run = false;
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        has_run |= status->nodes[node].answered && status->nodes[node].last_index > 1;
    }
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        struct node_status *about = &status->nodes[node];
        if (about->awaits_first_disk && has_run) {
            bundle_node_was_seen(cluster, node);
        }
        about->awaits_first_disk &= !has_run && !hears_unseen_node(cluster, status, node);
    }
}
