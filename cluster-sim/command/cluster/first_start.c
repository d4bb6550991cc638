#include "cluster-sim/command/cluster/first_start.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/state/files.h"
#include "include/disk/format.h"

enum { HEAD_BLOCKS = DISK_VOTE_BLOCK_FIRST + DISK_VOTE_BLOCKS };

/* The blocks by which a disk that was ever started differs from a first one. False: no such file. */
static bool read_head(const char *path, uint8_t head[HEAD_BLOCKS * DISK_BLOCK_BYTES])
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return false;
    }
    memset(head, 0, HEAD_BLOCKS * DISK_BLOCK_BYTES);
    ssize_t bytes = pread(descriptor, head, HEAD_BLOCKS * DISK_BLOCK_BYTES, 0);
    close(descriptor);
    return bytes >= (ssize_t)DISK_BLOCK_BYTES;
}

static bool never_started(const uint8_t head[HEAD_BLOCKS * DISK_BLOCK_BYTES])
{
    for (size_t at = (size_t)DISK_VOTE_BLOCK_FIRST * DISK_BLOCK_BYTES;
         at < HEAD_BLOCKS * DISK_BLOCK_BYTES; at++) {
        if (head[at] != 0) {
            return false;
        }
    }
    return true;
}

/* A world from `create` is reproducible: `start` gives a fresh one the same files. A restored one
 * has no settings in its directory, and a migrated or recovered one has a later term. */
static bool has_nothing_to_lose(const struct disk_superblock *superblock)
{
    return superblock->sequence == 1 ||
           (superblock->raft_term == 1 && access(SETTINGS_FILE, F_OK) == 0);
}

/* Disks without the world must not pass for those that have it, so they are others from the start. */
static uint64_t incarnation_of(const struct disk_superblock *superblock, unsigned at)
{
    uint64_t drawn = raft_id_incarnation(superblock->members[at].raft_id);
    return superblock->sequence == 1 ? drawn
                                     : hash64(BOOT_FIRST_MAGIC, &drawn, sizeof drawn) >> 8 | 1;
}

bool first_start_read(const struct cluster *cluster, unsigned node, struct boot_first *first)
{
    /* Clusters on hosts keep the first block alone, until the node was seen. */
    static const char *const names[] = {"disk.img", "first-disk"};
    static uint8_t head[HEAD_BLOCKS * DISK_BLOCK_BYTES];
    char path[NODE_PATH_BYTES];
    bool found = false;
    for (unsigned at = 0; at < sizeof names / sizeof names[0] && !found; at++) {
        found = read_head(node_path(path, node, names[at]), head);
    }
    const struct disk_superblock superblock = store_file_newer_superblock(head);
    if (!found || cluster->generation != 0 || !never_started(head) ||
        superblock.magic != DISK_MAGIC || !has_nothing_to_lose(&superblock) ||
        superblock.node_number != node || superblock.member_count != cluster_size(cluster) ||
        memcmp(superblock.cluster_id, cluster->id, sizeof superblock.cluster_id) != 0) {
        return false;
    }
    *first = (struct boot_first){
        .magic = BOOT_FIRST_MAGIC, .version = BOOT_FIRST_VERSION, .bytes = sizeof *first};
    memcpy(first->cluster_id, cluster->id, sizeof first->cluster_id);
    for (unsigned at = 0; at < cluster_size(cluster); at++) {
        first->incarnations[at] = incarnation_of(&superblock, at);
    }
    first->checksum = boot_first_checksum(first);
    return true;
}
