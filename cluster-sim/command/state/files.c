#include "cluster-sim/command/state/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/ssh_keys.h"

const char *bundle_name(const struct cluster *cluster, unsigned node,
                        char name[COMMAND_HOST_NAME_BYTES_MAX + 8])
{
    (void)snprintf(name, COMMAND_HOST_NAME_BYTES_MAX + 8, "%s.node",
                   hosts_address_of(cluster->hosts.names[node - 1]));
    return name;
}

enum outcome files_fail_write(const struct cluster *cluster, const char *path, int error)
{
    return outcome_fail(
        OUTCOME_FAILED, "cannot write %s/%s: %s%s", cluster->shown, path, strerror(error),
        error == ENOSPC ? "; free some space on that file system, then try again" : "");
}

/* --- The root file system --- */

static int copy(int from)
{
    ssize_t done;
    int kept = open(SYSTEM_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (kept < 0) {
        return errno;
    }
    while ((done = sendfile(kept, from, NULL, 1 << 30)) > 0) {
    }
    int error = done < 0 ? errno : 0;
    close(kept);
    return error;
}

/* One that has no name is ours, and only gets one. */
int system_file_keep(const char *path)
{
    struct stat facts;
    int from = open(path, O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        return errno;
    }
    bool named = fstat(from, &facts) == 0 && facts.st_nlink == 0 &&
                 linkat(AT_FDCWD, path, AT_FDCWD, SYSTEM_FILE, AT_SYMLINK_FOLLOW) == 0;
    int error = named ? 0 : copy(from);
    close(from);
    return error;
}

int system_file_sync(void)
{
    int kept = open(SYSTEM_FILE, O_RDONLY | O_CLOEXEC);
    int error = kept < 0 || fsync(kept) != 0 ? errno : 0;
    if (kept >= 0) {
        close(kept);
    }
    return error;
}

/* --- Removal: only the files that a cluster's directory is known to hold --- */

static const char *const cluster_files[] = {
    "cluster",
    "cluster.new",
    "lock",
    "network",
    "network.new",
    "forwards",
    "forwards.new",
    "switch.pid",
    "switch.pid.new",
    "switch.log",
    "control.sock",
    "port.sock",
    "kernel.before",
    "kernel.before.new",
    "kernel.next",
    "kernel.next.new",
    "upgrade.lock",
    "first-world",
    SYSTEM_FILE,
    SETTINGS_FILE,
    SETTINGS_RENAME_FILE,
    COMPOSE_LOCK_FILE,
    COMPOSE_FORWARDS_FILE,
    (COMPOSE_FORWARDS_FILE ".new"),
    "isolated",
    "moment-copy.lock",
    "renewal.lock",
    "renewal.log",
    "renewal.objects",
    "renewal.switch",
    "renewal.switch.new",
};
static const char *const node_files[] = {
    "boot.conf",  "boot.conf.new",  "disk.img",   "disk.img.new",   "qemu.pid",  "qemu.pid.new",
    "qemu.log",   "qemu.log.1",     "node.log",   "node.log.1",     "events",    "events.1",
    "backup",     "note",           "note.new",   "net.sock",       "mgmt.sock", "disk.sock",
    "kernel.elf", "kernel.elf.new", "first-disk", "first-disk.new",
};
enum {
    CLUSTER_FILES = sizeof cluster_files / sizeof cluster_files[0],
    NODE_FILES = sizeof node_files / sizeof node_files[0]
};

/* They have the names of the hosts, which the file `cluster` tells. */
static void remove_bundles(int folder)
{
    char path[64], text[COMMAND_SMALL_FILE_BYTES_MAX], name[COMMAND_HOST_NAME_BYTES_MAX + 8];
    struct cluster cluster = {.lock = -1};
    snprintf(path, sizeof path, "/proc/self/fd/%d/cluster", folder);
    if (file_read(path, text, sizeof text, NULL) == 0 && cluster_parse(&cluster, text)) {
        for (unsigned node = 1; node <= cluster.hosts.count; node++) {
            unlinkat(folder, bundle_name(&cluster, node, name), 0);
        }
    }
}

/* Empty the folder of the descriptor. The file `cluster` goes last: until then the rest can be
 * found and removed again. */
static void remove_ours(int folder)
{
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        char path[NODE_PATH_BYTES];
        for (unsigned at = 0; at < NODE_FILES; at++) {
            unlinkat(folder, node_path(path, node, node_files[at]), 0);
        }
        snprintf(path, sizeof path, "node%u", node);
        unlinkat(folder, path, AT_REMOVEDIR);
    }
    remove_bundles(folder);
    for (unsigned at = 0; ssh_keys_files[at] != NULL; at++) {
        unlinkat(folder, ssh_keys_files[at], 0);
    }
    unlinkat(folder, "ssh", AT_REMOVEDIR);
    for (unsigned at = CLUSTER_FILES; at > 0; at--) {
        unlinkat(folder, cluster_files[at - 1], 0);
    }
}

void destroy_leftovers(const char *path)
{
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder >= 0) {
        remove_ours(folder);
        close(folder);
    }
    rmdir(path);
}

enum outcome destroy_files(const struct cluster *cluster)
{
    if (chdir("/") != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot leave %s: %s", cluster->shown, strerror(errno));
    }
    destroy_leftovers(cluster->directory);
    struct stat about;
    if (stat(cluster->directory, &about) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the cluster in %s is destroyed, but the directory holds other files "
                            "or cannot be removed; look into it and remove it yourself",
                            cluster->shown);
    }
    return OUTCOME_OK;
}
