#include "cluster-sim/command/legacy/migration_cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"

/* What there is of `from`, up to the next hole, at the same place in `to`. */
static int copy_extent(int from, int to, off_t at, off_t end)
{
    while (at < end) {
        off_t target = at;
        ssize_t done = copy_file_range(from, &at, to, &target, (size_t)(end - at), 0);
        if (done <= 0) {
            return done == 0 ? EIO : errno;
        }
    }
    return 0;
}

int migration_copy_file(const char *from_path, const char *to_path)
{
    struct stat about = {.st_size = 0};
    int from = open(from_path, O_RDONLY | O_CLOEXEC);
    int to = from < 0 ? -1 : open(to_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int error = to < 0 || fstat(from, &about) != 0 || ftruncate(to, about.st_size) != 0 ? errno : 0;
    off_t end = 0;
    while (error == 0 && end < about.st_size) {
        off_t at = lseek(from, end, SEEK_DATA);
        if (at < 0) {
            error = errno == ENXIO ? 0 : errno; /* the rest is a hole */
            break;
        }
        end = lseek(from, at, SEEK_HOLE);
        error = end < 0 ? errno : copy_extent(from, to, at, end);
    }
    if (to >= 0) {
        close(to);
    }
    if (from >= 0) {
        close(from);
    }
    return error;
}

/* Copy a file of the cluster, if it exists, to the same path below `directory`. */
static int copy_into(const char *directory, const char *path)
{
    char to[PATH_MAX];
    snprintf(to, sizeof to, "%s/%s", directory, path);
    int error = migration_copy_file(path, to);
    return error == ENOENT ? 0 : error;
}

static int make_directories(const struct cluster *cluster, const char *directory)
{
    char path[PATH_MAX];
    int error = mkdir(directory, 0700) == 0 ? 0 : errno;
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0) {
            break;
        }
        snprintf(path, sizeof path, "%s/node%u", directory, node);
        error = mkdir(path, 0700) == 0 ? 0 : errno;
    }
    snprintf(path, sizeof path, "%s/ssh", directory);
    error = error != 0 ? error : mkdir(path, 0700) == 0 ? 0 : errno;
    for (unsigned at = 0; ssh_keys_files[at] != NULL && error == 0; at++) {
        error = copy_into(directory, ssh_keys_files[at]);
    }
    return error;
}

enum outcome migration_copy_old(const struct cluster *cluster)
{
    static const char *const files[] = {"boot.conf", "disk.img", "kernel.elf"};
    char path[NODE_PATH_BYTES];
    int error = make_directories(cluster, MIGRATION_OLD);
    FOR_EACH_NODE (node, cluster->members) {
        for (unsigned at = 0; at < sizeof files / sizeof files[0] && error == 0; at++) {
            error = copy_into(MIGRATION_OLD, node_path(path, node, files[at]));
        }
    }
    error = error != 0 ? error : file_write(MIGRATION_OLD "/isolated", "", 0);
    /* Atomically: with half of this file the copy could not be destroyed, and DIR not started. */
    error = error != 0 ? error : cluster_write(cluster, MIGRATION_OLD "/cluster");
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, MIGRATION_OLD, error);
}

enum outcome migration_make_new(const struct cluster *cluster, unsigned world_mib,
                                const struct create_heritage *heritage)
{
    struct cluster new = *cluster;
    struct cluster_secrets secrets = {.heartbeat_ms = 0};
    char path[PATH_MAX], from[NODE_PATH_BYTES];
    enum outcome outcome = sizes_fit_world(&new, world_mib);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    int error = secrets_draw(&secrets, new.members);
    error = error != 0 ? error : make_directories(cluster, MIGRATION_NEW);
    FOR_EACH_NODE (node, new.members) {
        if (error != 0) {
            break;
        }
        snprintf(path, sizeof path, MIGRATION_NEW "/node%u/boot.conf", node);
        error = disk_copy_boot_configuration(&new, node_path(from, node, "boot.conf"), path, 0,
                                             secrets.sealing_key);
        if (error == 0) {
            snprintf(path, sizeof path, MIGRATION_NEW "/node%u/disk.img", node);
            error = disk_write_first(&new, &secrets, node, path);
        }
    }
    if (error == 0) {
        error =
            chdir(MIGRATION_NEW) == 0 ? heritage->disks(heritage->context, &new, &secrets) : errno;
        error = chdir(cluster->directory) == 0 ? error : errno;
    }
    explicit_bzero(&secrets, sizeof secrets);
    if (error == ECANCELED) {
        return OUTCOME_FAILED;
    }
    error = error != 0 ? error : cluster_write(&new, MIGRATION_NEW "/cluster");
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, MIGRATION_NEW, error);
}
