#include "cluster-sim/command/state/host_space.h"

#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/node_identity.h"

enum {
    LOW_SHARE = 10,
    FULL_BYTES_MAX = 1 << 30,   /* a busy world writes that within a minute */
    FULL_BYTES_MIN = 128 << 20, /* one checkpoint can take that */
};

static bool stat_image(unsigned node, char path[NODE_PATH_BYTES], struct stat *out)
{
    return stat(node_path(path, node, "disk.img"), out) == 0 && S_ISREG(out->st_mode);
}

struct host_space host_space_measure(unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct stat own, image;
    struct statvfs system;
    struct host_space space = {0};
    if (!stat_image(node, path, &own) || statvfs(path, &system) != 0) {
        return space;
    }
    space.size_bytes = (uint64_t)system.f_blocks * system.f_frsize;
    /* On a host QEMU is not root, and cannot use the blocks that are reserved for root. */
    space.free_bytes =
        node_identity_here() != 0 ? system.f_bavail * system.f_frsize : file_free_bytes(path);
    for (unsigned other = 1; other <= COMMAND_NODES_MAX; other++) {
        if (stat_image(other, path, &image) && image.st_dev == own.st_dev &&
            image.st_size > image.st_blocks * S_BLKSIZE) {
            space.sparse_bytes += (uint64_t)(image.st_size - image.st_blocks * S_BLKSIZE);
        }
    }
    return space;
}

static bool images_fit(const struct host_space *space)
{
    return space->size_bytes == 0 ||
           space->free_bytes >= space->sparse_bytes + COMMAND_FREE_BYTES_MIN;
}

enum host_level host_space_level(const struct host_space *space)
{
    if (images_fit(space) || (space->free_bytes >= space->size_bytes / LOW_SHARE &&
                              space->free_bytes >= FULL_BYTES_MIN)) {
        return HOST_HAS_SPACE;
    }
    return space->free_bytes < FULL_BYTES_MAX ? HOST_FULL : HOST_LOW;
}

enum condition_kind host_space_describe(const struct host_space *space, unsigned node,
                                        char text[CONDITION_TEXT_BYTES])
{
    char left[AMOUNT_BYTES], sparse[AMOUNT_BYTES];
    const bool is_full = host_space_level(space) == HOST_FULL;
    (void)snprintf(text, CONDITION_TEXT_BYTES,
                   "the host file system of node %u is %s: %.16s free, and the disk images there "
                   "can grow by %.16s",
                   node, is_full ? "nearly full" : "low on space",
                   amount_of_bytes(space->free_bytes, left),
                   amount_of_bytes(space->sparse_bytes, sparse));
    return is_full ? CONDITION_HOST_FULL : CONDITION_HOST_LOW;
}

/* Where this directory does not have the images, their size is unknown. */
bool host_space_may_fill(const char *path)
{
    char image[NODE_PATH_BYTES];
    struct stat own, other;
    struct statvfs system;
    if (stat(path, &own) != 0 || statvfs(path, &system) != 0) {
        return true; /* the write reports why */
    }
    const uint64_t free_bytes = system.f_bavail * system.f_frsize;
    const bool has_nodes = stat(HOSTS_NODE_DIRECTORIES, &other) == 0 && other.st_dev == own.st_dev;
    struct host_space space = {(uint64_t)system.f_blocks * system.f_frsize,
                               free_bytes > FULL_BYTES_MIN ? free_bytes - FULL_BYTES_MIN : 0,
                               has_nodes ? free_bytes : 0};
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        if (stat_image(node, image, &other) && other.st_dev == own.st_dev) {
            space.sparse_bytes = host_space_measure(node).sparse_bytes;
        }
    }
    return host_space_level(&space) == HOST_HAS_SPACE;
}

void host_space_warn(void)
{
    char left[AMOUNT_BYTES], sparse[AMOUNT_BYTES];
    const struct host_space space = host_space_measure(1);
    if (!images_fit(&space)) {
        progress("warning: the disk images can grow by %s, but their file system has only %s of "
                 "free space; "
                 "if it becomes full, the world pauses until there is space again",
                 amount_of_bytes(space.sparse_bytes, sparse),
                 amount_of_bytes(space.free_bytes, left));
    }
}
