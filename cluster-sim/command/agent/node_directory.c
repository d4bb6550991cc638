#include "cluster-sim/command/agent/node_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/agent/stale_bundle.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_identity.h"

static_assert((int)BUNDLE_CHECKSUM_BYTES == (int)NODE_IDENTITY_CHECKSUM_BYTES, "one checksum");

/* --- Where it stands --- */

static enum outcome find_place(const struct bundle *bundle, const char *place, char path[PATH_MAX])
{
    char name[HOSTS_NODE_NAME_BYTES], here[PATH_MAX] = "";
    const char *state = getenv("XDG_STATE_HOME");
    const char *home = getenv("HOME");
    int length;
    hosts_node_name(bundle->cluster.id, bundle->node, name);
    if (place != NULL) {
        if (place[0] == 0 || (place[0] != '/' && getcwd(here, sizeof here) == NULL)) {
            return outcome_fail(OUTCOME_USAGE, "--folder takes the name of a directory");
        }
        length = snprintf(path, PATH_MAX, "%s%s%s", here, here[0] != 0 ? "/" : "", place);
    } else if (geteuid() == 0) {
        length = snprintf(path, PATH_MAX, HOSTS_NODE_DIRECTORIES "/%s", name);
    } else if (state != NULL && state[0] == '/') {
        length = snprintf(path, PATH_MAX, "%s/eidolon/%s", state, name);
    } else if (home != NULL && home[0] == '/') {
        length = snprintf(path, PATH_MAX, "%s/.local/state/eidolon/%s", home, name);
    } else {
        return outcome_fail(OUTCOME_FAILED, "HOME is not set to an absolute path; name a directory "
                                            "for the node with --folder FOLDER");
    }
    while (length > 1 && length < PATH_MAX && path[length - 1] == '/') {
        path[--length] = 0;
    }
    return length < PATH_MAX ? OUTCOME_OK
                             : outcome_fail(OUTCOME_USAGE, "the name of the directory is too long");
}

/* --- Its files --- */

/* All files but the disk. `cluster` goes before `node`: what was not finished is done again. */
static int write_files(const struct bundle *bundle)
{
    char path[NODE_PATH_BYTES];
    struct cluster cluster = bundle->cluster;
    (void)snprintf(path, sizeof path, "node%u", bundle->node);
    int error = mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : errno;
    if (error == 0) {
        error = file_write(node_path(path, bundle->node, "boot.conf"),
                           bundle->parts[BUNDLE_BOOT_CONFIGURATION].data,
                           bundle->parts[BUNDLE_BOOT_CONFIGURATION].bytes);
    }
    if (error == 0) {
        error = file_write(node_path(path, bundle->node, "kernel.elf"),
                           bundle->parts[BUNDLE_KERNEL].data, bundle->parts[BUNDLE_KERNEL].bytes);
    }
    if (error == 0) {
        accel_explain(cluster.accel);
        cores_warn_host(&cluster, bundle->node, cores_of_this_machine());
        error = cluster_write(&cluster, "cluster");
    }
    return error == 0 ? node_identity_write(bundle->node, bundle->cluster_checksum) : error;
}

static void remove_files(unsigned node, bool all)
{
    static const char *const files[] = {
        "kernel.elf.part", "boot.conf",    "kernel.elf", "disk.img",  "qemu.pid", "qemu.log",
        "qemu.log.1",      "node.log",     "node.log.1", "mgmt.sock", "note",     "boot.conf.new",
        "kernel.elf.new",  "disk.img.new", "events",     "events.1",  "backup",   ERASED_DISK_FILE,
        "node.log.1.new",
    };
    char path[NODE_PATH_BYTES];
    for (unsigned at = 0; at < sizeof files / sizeof files[0]; at++) {
        unlink(node_path(path, node, files[at]));
    }
    unlink(node_path(path, node, "boot.conf.before"));
    (void)snprintf(path, sizeof path, "node%u", node);
    rmdir(path);
    unlink(NODE_DIRECTORY_SEED);
    unlink(NODE_DIRECTORY_SEED ".new");
    unlink(NODE_DIRECTORY_CHANGED);
    unlink(OPERATION_FILE);
    unlink(NODE_DIRECTORY_MONITOR);
    unlink(NODE_DIRECTORY_FOLLOW);
    unlink(NODE_DIRECTORY_REVOKED);
    if (all) {
        unlink("cluster");
        unlink("cluster.new");
        unlink("node");
        unlink("node.new");
    }
}

/* Write the node's first disk, with the world if the bundle carries one. Write a blank disk if the
 * bundle has neither. */
static int write_disk(const struct bundle *bundle, const char *path)
{
    int error = disk_write_image(&bundle->cluster, path, bundle->parts[BUNDLE_FIRST_DISK].data,
                                 bundle->parts[BUNDLE_FIRST_DISK].bytes);
    return error == 0 && bundle->parts[BUNDLE_FIRST_WORLD].bytes > 0
               ? first_world_unpack(path, bundle->parts[BUNDLE_FIRST_WORLD].data,
                                    bundle->parts[BUNDLE_FIRST_WORLD].bytes)
               : error;
}

/* Build the directory next to `place`, then rename it. */
static int make_directory(const struct bundle *bundle, const char *place)
{
    char building[PATH_MAX + 32], path[NODE_PATH_BYTES];
    (void)snprintf(building, sizeof building, "%s.new-%ld", place, (long)getpid());
    g_autofree char *parent = g_path_get_dirname(place);
    int error = g_mkdir_with_parents(parent, 0700) == 0 ? 0 : errno;
    if (error != 0 || mkdir(building, 0700) != 0 || chdir(building) != 0) {
        error = error != 0 ? error : errno;
        rmdir(building);
        return error;
    }
    error = write_files(bundle);
    if (error == 0) {
        error = write_disk(bundle, node_path(path, bundle->node, "disk.img"));
    }
    /* Some file systems cannot promise to replace nothing (NFS); they do not replace files,
     * either. */
    if (error == 0 && renameat2(AT_FDCWD, building, AT_FDCWD, place, RENAME_NOREPLACE) != 0 &&
        (errno != EINVAL || rename(building, place) != 0)) {
        error = errno;
    }
    if (error == 0) {
        return file_keep_name(place);
    }
    remove_files(bundle->node, true);
    rmdir(building);
    return error;
}

static enum outcome report_lost_disk(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    if (access(node_path(path, node, "disk.img"), F_OK) == 0) {
        return OUTCOME_OK;
    }
    progress("node %u has lost its disk; it gets a blank one and joins again by itself", node);
    int error = disk_write_blank(cluster, path);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot make a disk of %u MiB in %s: %s",
                                     cluster->disk_mib, cluster->shown, strerror(error));
}

/* --- Entering --- */

static bool same(const struct bundle *bundle, enum bundle_part part, const char *file)
{
    char path[NODE_PATH_BYTES];
    char *data;
    size_t bytes;
    if (file_load(node_path(path, bundle->node, file), COMMAND_KERNEL_BYTES_MAX, &data, &bytes) !=
        0) {
        return false;
    }
    bool equal =
        bytes == bundle->parts[part].bytes && memcmp(data, bundle->parts[part].data, bytes) == 0;
    explicit_bzero(data, bytes);
    free(data);
    return equal;
}

/* It may hold the only key to the node's disk. Returns 0 or an errno value. */
static int keep_boot_configuration(const struct bundle *bundle)
{
    char path[NODE_PATH_BYTES];
    node_path(path, bundle->node, "boot.conf");
    if (same(bundle, BUNDLE_BOOT_CONFIGURATION, "boot.conf")) {
        return 0;
    }
    char content[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t bytes = 0;
    int error = 0;
    if (file_read(path, content, sizeof content, &bytes) == 0) {
        error = file_write(node_path(path, bundle->node, "boot.conf.before"), content, bytes);
    }
    explicit_bzero(content, sizeof content);
    return error;
}

static enum outcome require_current_roster(const struct cluster *cluster,
                                           const struct bundle *bundle)
{
    if (!stale_bundle_has_older_roster(bundle)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "the bundle is out of date: node %u on this host has a later roster of "
                        "nodes and keys; nothing was changed; `%s status DIR` updates the bundles; "
                        "to run the node as it is, name %s in place of the bundle",
                        bundle->node, command_name(), cluster->shown);
}

/* The directory exists: check that it is this node's, and update it from `bundle`. */
static enum outcome update(struct cluster *cluster, const struct bundle *bundle, bool force,
                           bool *changed)
{
    unsigned node;
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    if (!node_identity_read(&node, checksum) || node != bundle->node ||
        memcmp(cluster->id, bundle->cluster.id, sizeof cluster->id) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s holds another node already; name another directory with --folder",
                            cluster->shown);
    }
    if (memcmp(checksum, bundle->cluster_checksum, sizeof checksum) == 0 &&
        same(bundle, BUNDLE_BOOT_CONFIGURATION, "boot.conf") &&
        same(bundle, BUNDLE_KERNEL, "kernel.elf")) {
        return OUTCOME_OK;
    }
    TRY(require_current_roster(cluster, bundle));
    const char *difference = force ? NULL : stale_bundle_difference(cluster, bundle);
    if (difference != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "the bundle is out of date: node %u on this host has %s; nothing was "
                            "changed; use the copy of the cluster's directory in which that "
                            "command was run; to run the node as it is, name %s in place of the "
                            "bundle; if it is this host that is out of date, add --force",
                            node, difference, cluster->shown);
    }
    *changed = true;
    int error = keep_boot_configuration(bundle);
    error = error != 0 ? error : write_files(bundle);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write the files of node %u in %s: %s", node,
                            cluster->shown, strerror(error));
    }
    char directory[PATH_MAX];
    text_copy(directory, sizeof directory, cluster->directory);
    return cluster_enter(cluster, directory);
}

static enum outcome enter_by_bundle(struct cluster *cluster, struct bundle *bundle,
                                    const char *place, bool force, bool *changed)
{
    char directory[PATH_MAX];
    struct stat about;
    TRY(find_place(bundle, place, directory));
    bool fresh = stat(directory, &about) != 0;
    int error = fresh ? make_directory(bundle, directory) : 0;
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot make the directory %s of the node: %s%s",
                            directory, strerror(error),
                            error == EACCES ? "; name another one with --folder" : "");
    }
    TRY(cluster_enter(cluster, directory));
    return !fresh ? update(cluster, bundle, force, changed) : OUTCOME_OK;
}

/* `path` is a node's directory itself, so `place` must be NULL or the same one. */
static enum outcome enter_directory(struct cluster *cluster, unsigned *node, const char *path,
                                    const char *place)
{
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    if (place != NULL && !file_is_same(path, place)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s is a node's directory itself, and --folder names another one; give "
                            "--folder only with a bundle",
                            path);
    }
    TRY(cluster_enter(cluster, path));
    if (!node_identity_read(node, checksum)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not a node's directory; name a bundle, as `eidolon create DIR "
                            "--hosts ...` makes them: DIR/HOST.node",
                            path);
    }
    return OUTCOME_OK;
}

bool node_directory_is(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 && S_ISDIR(about.st_mode);
}

enum outcome node_directory_find(struct cluster *cluster, unsigned *node, const char *path,
                                 const char *place)
{
    char directory[PATH_MAX];
    struct bundle bundle;
    if (node_directory_is(path)) {
        return enter_directory(cluster, node, path, place);
    }
    enum outcome outcome = bundle_read(path, &bundle);
    if (outcome == OUTCOME_OK) {
        outcome = find_place(&bundle, place, directory);
    }
    if (outcome == OUTCOME_OK && !node_directory_is(directory)) {
        outcome =
            outcome_fail(OUTCOME_NOT_FOUND,
                         "that node is not on this host: there is no directory %s", directory);
    }
    outcome = outcome == OUTCOME_OK ? enter_directory(cluster, node, directory, NULL) : outcome;
    if (outcome == OUTCOME_OK &&
        (*node != bundle.node || memcmp(cluster->id, bundle.cluster.id, sizeof cluster->id) != 0)) {
        outcome = outcome_fail(OUTCOME_FAILED,
                               "%s holds another node than that of %s; name the right directory "
                               "with --folder",
                               directory, path);
    }
    bundle_free(&bundle);
    return outcome;
}

enum outcome node_directory_enter(struct cluster *cluster, unsigned *node, const char *path,
                                  const char *place, bool force, bool *changed)
{
    *changed = false;
    struct bundle bundle;
    enum outcome outcome;
    if (node_directory_is(path)) {
        if (force) {
            progress("--force replaces nothing: %s is a node's directory, not a bundle", path);
        }
        outcome = enter_directory(cluster, node, path, place);
    } else {
        outcome = bundle_read(path, &bundle);
        if (outcome == OUTCOME_OK) {
            *node = bundle.node;
            outcome = enter_by_bundle(cluster, &bundle, place, force, changed);
        }
        bundle_free(&bundle);
    }
    return outcome == OUTCOME_OK ? report_lost_disk(cluster, *node) : outcome;
}

enum outcome node_directory_hold(const struct cluster *cluster, unsigned node)
{
    int descriptor = open("agent.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write in %s: %s", cluster->shown,
                            strerror(errno));
    }
    if (flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
        close(descriptor);
        return outcome_fail(OUTCOME_FAILED,
                            "node %u runs on this host already, by another `eidolon node run` or "
                            "as a service",
                            node);
    }
    return OUTCOME_OK; /* it stays open as long as we live */
}

void node_directory_erase(unsigned node)
{
    remove_files(node, false);
}

/* --- Another bundle --- */

#define NEXT NODE_DIRECTORY_NEXT
#define NEXT_BUILDING "next.new"

bool node_directory_waits(void)
{
    return access(NEXT, F_OK) == 0;
}

static enum outcome fail_next(const struct cluster *cluster, unsigned node, int error)
{
    return outcome_fail(OUTCOME_FAILED, "cannot put another bundle of node %u in %s: %s", node,
                        cluster->shown, strerror(error));
}

static void remove_next(const char *directory, unsigned node)
{
    if (chdir(directory) == 0) {
        remove_files(node, true);
        if (chdir("..") == 0) {
            rmdir(directory);
        }
    }
}

void node_directory_drop(unsigned node)
{
    unlink(NODE_DIRECTORY_PART);
    remove_next(NEXT_BUILDING, node);
    remove_next(NEXT, node);
}

/* Works in the new directory NEXT_BUILDING. */
static int build_next(const struct bundle *bundle)
{
    char path[NODE_PATH_BYTES];
    int error = mkdir(NEXT_BUILDING, 0700) == 0 && chdir(NEXT_BUILDING) == 0 ? 0 : errno;
    if (error != 0) {
        return error;
    }
    error = write_files(bundle);
    error = error != 0 ? error : write_disk(bundle, node_path(path, bundle->node, "disk.img"));
    return chdir("..") != 0 ? errno : error;
}

enum outcome node_directory_keep(const struct cluster *cluster, unsigned node)
{
    struct bundle bundle;
    enum outcome outcome = bundle_read(NODE_DIRECTORY_PART, &bundle);
    if (outcome == OUTCOME_OK &&
        (bundle.node != node || memcmp(bundle.cluster.id, cluster->id, sizeof cluster->id) != 0)) {
        outcome = outcome_fail(OUTCOME_FAILED, "what came is the bundle of another node");
    }
    outcome = outcome == OUTCOME_OK ? require_current_roster(cluster, &bundle) : outcome;
    node_directory_drop(node);
    if (outcome == OUTCOME_OK) {
        int error = build_next(&bundle);
        if (error == 0 && rename(NEXT_BUILDING, NEXT) != 0) {
            error = errno;
        }
        error = error != 0 ? error : file_keep_name(NEXT);
        if (error != 0) {
            node_directory_drop(node);
            outcome = fail_next(cluster, node, error);
        }
    }
    bundle_free(&bundle);
    return outcome;
}

/* `next` itself goes last: as long as it is there, the node does not start. */
enum outcome node_directory_take(struct cluster *cluster, unsigned node)
{
    static const char *const files[] = {"boot.conf", "kernel.elf", "disk.img"};
    char names[5][NODE_PATH_BYTES] = {[3] = "cluster", [4] = "node"};
    char waiting[NODE_PATH_BYTES + sizeof NEXT], directory[PATH_MAX];
    int error = 0;
    if (!node_directory_waits()) {
        return OUTCOME_OK;
    }
    for (unsigned at = 0; at < 5 && error == 0; at++) {
        if (at < 3) {
            node_path(names[at], node, files[at]);
        }
        (void)snprintf(waiting, sizeof waiting, NEXT "/%s", names[at]);
        if (rename(waiting, names[at]) != 0 && errno != ENOENT) {
            error = errno;
        }
    }
    error = error != 0 ? error : file_keep_name(names[0]);
    error = error != 0 ? error : file_keep_name("cluster");
    if (error != 0) {
        return fail_next(cluster, node, error);
    }
    node_directory_drop(node);
    text_copy(directory, sizeof directory, cluster->directory);
    return cluster_enter(cluster, directory);
}
