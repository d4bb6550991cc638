#include "cluster-sim/command/disks/grow.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/disk.h"
#include "include/disk/format.h"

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

/* By the arguments of its QEMU. */
static bool runs_with(unsigned node, const char *option, const char *value)
{
    static char arguments[COMMAND_SMALL_FILE_BYTES_MAX];
    char path[NODE_PATH_BYTES], wanted[16 + CORES_TOPOLOGY_BYTES];
    size_t bytes;
    pid_t pid;
    if (!process_alive(node_path(path, node, "qemu.pid"), &pid)) {
        return false;
    }
    (void)snprintf(path, sizeof path, "/proc/%ld/cmdline", (long)pid);
    const int length = snprintf(wanted, sizeof wanted, "%c%s%c%s", 0, option, 0, value);
    return file_read(path, arguments, sizeof arguments, &bytes) == 0 &&
           memmem(arguments, bytes, wanted, (size_t)length + 1) != NULL;
}

bool grow_has_machine(const struct cluster *cluster, unsigned node)
{
    char memory[16], topology[CORES_TOPOLOGY_BYTES];
    (void)snprintf(memory, sizeof memory, "%u", cluster_node_memory_mib(cluster, node));
    /* With one core, an earlier release may have started QEMU with another topology. */
    return runs_with(node, "-m", memory) &&
           (cluster_cores(cluster) == 1 ||
            runs_with(node, "-smp", cores_topology(cluster_node_cores(cluster, node), topology)));
}

/* A node's files change only while it is down. */
bool grow_is_done(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct boot_config boot;
    struct stat about;
    const bool is_done =
        disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot) == 0 &&
        boot.world_memory_bytes >> 20 == cluster->world_memory_mib &&
        boot_config_program_mib(&boot) == cluster->program_mib &&
        boot_config_cores(&boot) == cluster_cores(cluster) &&
        boot.cpu_level == cluster->cpu_level &&
        stat(node_path(path, node, "disk.img"), &about) == 0 &&
        about.st_size >> 20 >= cluster->disk_mib;
    explicit_bzero(&boot, sizeof boot);
    return is_done && grow_has_machine(cluster, node);
}
