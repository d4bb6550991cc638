#include "cluster-sim/command/disks/grow.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/state/disk.h"
#include "include/disk_format.h"

bool grow_keeps_disk(uint64_t from_bytes, uint64_t to_bytes)
{
    return disk_store_offset(from_bytes) == disk_store_offset(to_bytes);
}

int grow_boot_configuration(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    uint8_t key[32];
    node_path(path, node, "boot.conf");
    int error = disk_copy_boot_configuration(cluster, path, path, 0, key);
    explicit_bzero(key, sizeof key);
    return error;
}

int grow_node_files(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct stat about;
    uint64_t wanted = (uint64_t)cluster->disk_mib << 20;
    int error = stat(node_path(path, node, "disk.img"), &about) == 0 ? 0 : errno;
    if (error == 0 && (uint64_t)about.st_size < wanted) {
        error = !grow_keeps_disk((uint64_t)about.st_size, wanted) ? disk_write_blank(cluster, path)
                : truncate(path, (off_t)wanted) == 0              ? 0
                                                                  : errno;
    }
    return error != 0 ? error : grow_boot_configuration(cluster, node);
}
