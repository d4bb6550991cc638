#include "cluster-sim/command/state/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/registry.h"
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

enum outcome files_require_room(const struct cluster *cluster, const char *what)
{
    char disk[NODE_PATH_BYTES];
    for (unsigned node = 0; node <= COMMAND_NODES_MAX; node++) {
        const char *path = node == 0 ? "cluster" : node_path(disk, node, "disk.img");
        if ((node == 0 || cluster_has(cluster, node)) &&
            file_free_bytes(path) < COMMAND_FREE_BYTES_MIN) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s refused: the file system of %s/%s has less than %d MiB free; "
                                "free some space there, then try again",
                                what, cluster->shown, path, COMMAND_FREE_BYTES_MIN >> 20);
        }
    }
    return OUTCOME_OK;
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

/* --- The files that a cluster's directory is known to hold --- */

static const char *const cluster_files[] = {
    "cluster",
    "cluster.new",
    BARRED_FILE,
    "lock",
    "lock.new",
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
    "kernel.spare",
    "kernel.spare.new",
    OPERATION_LOCK_FILE,
    OPERATION_FILE,
    (OPERATION_FILE ".new"),
    RESIZING_FILE,
    (RESIZING_FILE ".new"),
    "first-world",
    SYSTEM_FILE,
    SETTINGS_FILE,
    (SETTINGS_FILE ".new"),
    SETTINGS_RENAME_FILE,
    COMPOSE_LOCK_FILE,
    COMPOSE_LISTEN_FILE,
    (COMPOSE_LISTEN_FILE ".new"),
    COMPOSE_FORWARDS_FILE,
    (COMPOSE_FORWARDS_FILE ".new"),
    REVOKED_GRANTS_FILE,
    (REVOKED_GRANTS_FILE ".new"),
    RESTORED_FILE,
    (RESTORED_FILE ".new"),
    GOES_ONLINE_FILE,
    (GOES_ONLINE_FILE ".new"),
    INSTANCE_FILE,
    (INSTANCE_FILE ".new"),
    UPGRADE_POINTS_FILE,
    REPOSITORIES_FILE,
    FOLLOW_FILE,
    (FOLLOW_FILE ".new"),
    FOLLOW_LOCK_FILE,
    ROSTER_FILE,
    (ROSTER_FILE ".new"),
    ROSTER_PENDING_FILE,
    (ROSTER_PENDING_FILE ".new"),
    NODE_CHANGE_FILE,
    (NODE_CHANGE_FILE ".new"),
    "isolated",
    FIXED_PORT_FILE,
    (FIXED_PORT_FILE ".new"),
    HOSTS_ACCEL_FILE,
    (HOSTS_ACCEL_FILE ".new"),
    "moment-copy.lock",
    "renewal.lock",
    "renewal.log",
    "renewal.objects",
    "renewal.switch",
    "renewal.switch.new",
};
static const char *const node_files[] = {
    "boot.conf",      "boot.conf.new",  "disk.img",
    "disk.img.new",   "qemu.pid",       "qemu.pid.new",
    "qemu.log",       "qemu.log.1",     "node.log",
    "node.log.1",     "events",         "events.1",
    "backup",         "note",           "note.new",
    "net.sock",       "mgmt.sock",      "disk.sock",
    "kernel.elf",     "kernel.elf.new", "first-disk",
    "first-disk.new", ERASED_DISK_FILE, "machine",
    "machine.new",    INSTALLING_FILE,  (INSTALLING_FILE ".new"),
    DRAINED_FILE,     "drained.new",    REMOVED_DISK_FILE,
    CHANGED_FILE,     "changed.new",
};
enum {
    CLUSTER_FILES = sizeof cluster_files / sizeof cluster_files[0],
    NODE_FILES = sizeof node_files / sizeof node_files[0]
};

static bool is_listed(const char *name, const char *const *names, size_t count)
{
    for (size_t at = 0; at < count && names[at] != NULL; at++) {
        if (strcmp(name, names[at]) == 0) {
            return true;
        }
    }
    return false;
}

/* `name` is relative to the cluster's directory. A monitor's and a host's directory count, too. */
static bool is_own(const struct cluster *cluster, const char *name)
{
    char text[COMMAND_HOST_NAME_BYTES_MAX + NODE_PATH_BYTES];
    bool found = is_listed(name, cluster_files, CLUSTER_FILES) ||
                 is_listed(name, ssh_keys_files, SIZE_MAX) || strcmp(name, MONITOR_FILE) == 0 ||
                 strcmp(name, "node") == 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (found) {
            break;
        }
        const size_t bytes = strlen(node_path(text, node, ""));
        found =
            (strncmp(name, text, bytes) == 0 && is_listed(name + bytes, node_files, NODE_FILES)) ||
            (cluster->hosts.count != 0 && strcmp(name, bundle_name(cluster, node, text)) == 0);
    }
    return found;
}

/* A cluster's files are one or two levels below its directory. */
static bool is_reserved(const char *path)
{
    static struct cluster cluster;
    char directory[PATH_MAX];
    text_copy(directory, sizeof directory, path);
    char *slash;
    for (unsigned level = 0; level < 2 && (slash = strrchr(directory, '/')) != NULL; level++) {
        *slash = 0;
        if (cluster_read(&cluster, directory) && is_own(&cluster, path + (slash - directory) + 1)) {
            return true;
        }
    }
    return false;
}

enum outcome files_refuse_reserved(const char *path)
{
    char real[PATH_MAX];
    if (!is_reserved(path) &&
        (realpath(path, real) == NULL || strcmp(real, path) == 0 || !is_reserved(real))) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s is one of a cluster's own files, and is not overwritten; choose a "
                        "name outside of the cluster's directory",
                        path);
}

/* --- Removal --- */

/* Remove the subdirectory `name` with these files, whose first `skip` bytes are left out. */
static void remove_below(int directory, const char *name, const char *const *files, size_t count,
                         size_t skip)
{
    const int below = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (below < 0) {
        return;
    }
    for (size_t at = 0; at < count && files[at] != NULL; at++) {
        unlinkat(below, files[at] + skip, 0);
    }
    for (unsigned number = 1; files == node_files && number <= REMOVED_DISKS_MAX; number++) {
        char older[NODE_PATH_BYTES];
        (void)snprintf(older, sizeof older, REMOVED_DISK_FILE ".%u", number);
        unlinkat(below, older, 0);
    }
    close(below);
    unlinkat(directory, name, AT_REMOVEDIR);
}

void files_remove_node(unsigned node)
{
    static const char *const disks[] = {"disk.img", ERASED_DISK_FILE, REMOVED_DISK_FILE};
    char path[NODE_PATH_BYTES];
    for (size_t at = 0; at < sizeof disks / sizeof disks[0]; at++) {
        if (access(node_path(path, node, disks[at]), F_OK) == 0) {
            return;
        }
    }
    (void)snprintf(path, sizeof path, "node%u", node);
    remove_below(AT_FDCWD, path, node_files, NODE_FILES, 0);
}

/* The file `cluster` goes last: until then the rest can be found and removed again. */
void destroy_leftovers(const char *path)
{
    static struct cluster cluster;
    char name[COMMAND_HOST_NAME_BYTES_MAX + 8];
    const int directory = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0) {
        return;
    }
    if (!cluster_read(&cluster, path)) {
        cluster = (struct cluster){.members = node_set_up_to(COMMAND_NODES_MAX)};
    }
    /* Removed nodes leave their directories. */
    FOR_EACH_NODE (node,
                   cluster.generation != 0 ? node_set_up_to(COMMAND_NODES_MAX) : cluster.members) {
        (void)snprintf(name, sizeof name, "node%u", node);
        remove_below(directory, name, node_files, NODE_FILES, 0);
    }
    FOR_EACH_NODE (node, cluster.hosts.count != 0 ? cluster.members : 0) {
        unlinkat(directory, bundle_name(&cluster, node, name), 0);
    }
    remove_below(directory, "ssh", ssh_keys_files, SIZE_MAX, strlen("ssh/"));
    for (unsigned at = CLUSTER_FILES; at > 0; at--) {
        unlinkat(directory, cluster_files[at - 1], 0);
    }
    close(directory);
    rmdir(path);
}

/* ` (a, b, ...)`, or nothing. */
static void list_remains(const char *path, char *text, size_t bytes_max)
{
    enum { NAMES_MAX = 5 };
    struct dirent **entries = NULL;
    const int count = scandir(path, &entries, NULL, alphasort);
    unsigned named = 0;
    text[0] = 0;
    for (int at = 0; at < count; at++) {
        const char *name = entries[at]->d_name;
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && named++ <= NAMES_MAX) {
            (void)snprintf(text + strlen(text), bytes_max - strlen(text), "%s%.60s",
                           named == 1 ? " (" : ", ", named > NAMES_MAX ? "..." : name);
        }
        free(entries[at]);
    }
    free(entries);
    text_copy(text + strlen(text), bytes_max - strlen(text), named > 0 ? ")" : "");
}

enum outcome destroy_files(const struct cluster *cluster)
{
    char remains[512];
    if (chdir("/") != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot leave %s: %s", cluster->shown, strerror(errno));
    }
    destroy_leftovers(cluster->directory);
    registry_remove(cluster->directory);
    if (access(cluster->directory, F_OK) != 0) {
        return OUTCOME_OK;
    }
    list_remains(cluster->directory, remains, sizeof remains);
    return outcome_fail(OUTCOME_FAILED,
                        "the cluster in %s is destroyed, but the directory holds other files%s or "
                        "cannot be removed; look into it and remove it yourself",
                        cluster->shown, remains);
}
