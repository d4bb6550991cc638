#include "cluster-sim/command/nodes/create.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/member_settings.h"
#include "cluster-sim/command/state/registry.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "replicate/agent/member.h"

static enum outcome check_options(const struct create_options *options)
{
    if (options->nodes != 1 && options->nodes != 3 && options->nodes != 5) {
        return outcome_fail(OUTCOME_USAGE, "a cluster has 1, 3 or 5 nodes, not %u", options->nodes);
    }
    const char *kernel = getenv("EIDOLON_KERNEL");
    if (options->hosts.count != 0 && options->hosts.reach == HOSTS_OFFLINE && kernel != NULL &&
        kernel_lacks_offline(kernel)) {
        return outcome_fail(OUTCOME_FAILED, "the kernel that EIDOLON_KERNEL names is too old to "
                                            "keep a clone offline on hosts; unset that variable");
    }
    const struct cluster sizes = {.memory_mib = options->memory_mib,
                                  .world_memory_mib = options->world_memory_mib,
                                  .program_mib = options->program_mib,
                                  .disk_mib = options->disk_mib,
                                  .world_program = options->world_program};
    enum outcome outcome = sizes_check(&sizes);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return create_check_timers(options->heartbeat_ms, options->election_timeout_ms);
}

enum outcome create_check_timers(unsigned heartbeat_ms, unsigned election_timeout_ms)
{
    if (!member_timers_are_valid(heartbeat_ms, election_timeout_ms)) {
        return outcome_fail(OUTCOME_USAGE, "a heartbeat of %u ms with an election timeout of %u ms is not possible: --heartbeat takes 10 to 1000, "
                            "--election-timeout three times that to 10000", heartbeat_ms, election_timeout_ms);
    }
    return OUTCOME_OK;
}

/* Make the folders above `path` that are missing; `*there`: length of the part of `path` that was there before. */
static int make_parents(const char *path, size_t *there)
{
    char partial[PATH_MAX];
    snprintf(partial, sizeof partial, "%s", path);
    *there = 0;
    bool missing = false;
    for (char *slash = strchr(partial + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        if (mkdir(partial, 0700) == 0) {
            missing = true;
        } else if (errno != EEXIST) {
            return errno;
        } else if (!missing) {
            *there = (size_t)(slash - partial);
        }
        *slash = '/';
    }
    return 0;
}

/* Take them away again, as far as they are still empty. */
static void remove_parents(const char *path, size_t there)
{
    char partial[PATH_MAX];
    snprintf(partial, sizeof partial, "%s", path);
    for (char *slash = strrchr(partial, '/'); slash != NULL && (size_t)(slash - partial) > there; slash = strrchr(partial, '/')) {
        *slash = 0;
        rmdir(partial);
    }
}

/* A loss of power takes back neither the folder at `path` nor those above it that were made for it. */
static int keep_names(const char *path, size_t there)
{
    char partial[PATH_MAX];
    snprintf(partial, sizeof partial, "%s", path);
    int error = file_keep_name(partial);
    for (char *slash = strrchr(partial, '/'); slash != NULL && (size_t)(slash - partial) > there && error == 0; slash = strrchr(partial, '/')) {
        *slash = 0;
        error = file_keep_name(partial);
    }
    return error;
}

int create_bundles(const struct cluster *cluster)
{
    int error = 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0 || cluster->hosts.count == 0) {
            break;
        }
        char kernel[NODE_PATH_BYTES];
        error = kernel_for_node(cluster, node, kernel) == OUTCOME_OK ? bundle_write(cluster, node, kernel) : ECANCELED;
    }
    return error;
}

/* Only a roster can name a witness, so such a cluster begins with one. Returns as fill_folder. */
static int name_witness(struct cluster *cluster, struct cluster_secrets *secrets)
{
    static struct roster roster;
    const struct boot_config boot = {.node_count = cluster_size(cluster)};
    const unsigned at = boot.node_count - 1;
    struct roster_draft draft = {.head = {0}};
    struct member_settings settings = {.other = ""};
    roster_initial(&draft.head, &boot, secrets->ssh.owner_key);
    FOR_EACH_NODE (node, cluster->members) {
        text_copy(settings.nodes[node - 1].host, sizeof settings.nodes[0].host,
                  cluster->hosts.names[node - 1]);
    }
    draft.head.nodes[at].lead = ROSTER_LEAD_NEVER;
    settings.nodes[at].memory_mib = sizes_memory_mib_least(cluster);
    settings.nodes[at].cores = cluster_cores(cluster) > 1 ? 1 : 0;
    int error = member_settings_format(&settings, draft.secrets.settings) ? 0 : ENAMETOOLONG;
    if (error == 0 && roster_file_found(cluster, secrets, &draft, &roster) != OUTCOME_OK) {
        error = ECANCELED;
    }
    explicit_bzero(&draft, sizeof draft);
    return error == 0 ? file_write(ROSTER_FILE, &roster, sizeof roster) : error;
}

/* Write all files of `cluster` below the fresh folder `building`. ECANCELED: said already why not. */
static int fill_folder(struct cluster *cluster, struct cluster_secrets *secrets, const struct create_options *options, const char *building)
{
    const struct create_heritage *heritage = options->heritage;
    char system[PATH_MAX];
    int error = getrandom(cluster->id, sizeof cluster->id, 0) == (ssize_t)sizeof cluster->id ? 0 : EIO;
    if (error == 0) {
        error = secrets_draw(secrets, cluster->members);
    }
    if (error == 0 && chdir(building) != 0) {
        error = errno;
    }
    if (error == 0 && options->system != NULL) {
        error = cluster_resolve(cluster, options->system, system) ? system_file_keep(system) : ENAMETOOLONG;
        error = error == 0 ? file_write(SETTINGS_FILE, options->settings, options->settings_bytes) : error;
    }
    if (error == 0) {
        error = heritage == NULL ? ssh_keys_draw(cluster, &secrets->ssh) : heritage->keys(heritage->context, cluster, secrets);
    }
    if (error == 0 && options->hosts.has_witness != 0) {
        error = name_witness(cluster, secrets);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0) {
            break;
        }
        char path[NODE_PATH_BYTES];
        snprintf(path, sizeof path, "node%u", node);
        if (mkdir(path, 0700) != 0) {
            error = errno;
            break;
        }
        error = disk_write_boot_configuration(cluster, secrets, node, node_path(path, node, "boot.conf"));
        if (error == 0) {
            error = node_ops(cluster)->write_first_disk(cluster, secrets, node);
        }
    }
    if (error == 0 && heritage != NULL) {
        error = heritage->disks(heritage->context, cluster, secrets);
    }
    if (error == 0 && options->hosts.is_port_fixed != 0) {
        error = file_write(FIXED_PORT_FILE, "", 0);
    }
    error = error == 0 && options->system != NULL ? system_file_sync() : error;
    error = error == 0 ? cluster_write(cluster, "cluster") : error;
    return error == 0 ? create_bundles(cluster) : error;
}

void create_block_interrupts(sigset_t *before)
{
    sigset_t interrupts;
    sigemptyset(&interrupts);
    sigaddset(&interrupts, SIGINT);
    sigaddset(&interrupts, SIGTERM);
    sigaddset(&interrupts, SIGHUP);
    sigprocmask(SIG_BLOCK, &interrupts, before);
}

/* Rename the folder `building` to `target`, which must not exist. Where the file system cannot promise that in one step (NFS), an empty folder holds the
 * place. Returns 0 or an errno value. */
static int move_into_place(const char *building, const char *target)
{
    if (renameat2(AT_FDCWD, building, AT_FDCWD, target, RENAME_NOREPLACE) == 0) {
        return 0;
    }
    if (errno != EINVAL || mkdir(target, 0700) != 0) {
        return errno;
    }
    int error = rename(building, target) == 0 ? 0 : errno;
    if (error != 0) {
        rmdir(target);
    }
    return error;
}

static enum outcome build_folder(const struct create_options *options, const char *target)
{
    char building[PATH_MAX];
    int length = snprintf(building, sizeof building, "%.*s/.creating-%ld", (int)(strrchr(target, '/') - target), target, (long)getpid());
    if (length < 0 || length >= PATH_MAX) {
        return outcome_fail(OUTCOME_USAGE, "the name of the directory is too long: %s",
                            options->directory);
    }
    struct cluster cluster = {.members = node_set_up_to(options->nodes), .memory_mib = options->memory_mib,
                              .world_memory_mib = options->world_memory_mib, .disk_mib = options->disk_mib, .lock = -1,
                              .accel = options->accel, .world_program = options->world_program,
                              .protection_keys = options->protection_keys,
                              .program_mib = options->program_mib,
                              .cores = options->cores,
                              .cpu_level = options->cpu_level,
                              .python_first = options->python_first, .hosts = options->hosts};
    if (getcwd(cluster.caller, sizeof cluster.caller) == NULL) {
        strcpy(cluster.caller, "/");
    }
    text_shell_word(cluster.shown, sizeof cluster.shown, options->directory);
    cores_warn_local(&cluster);
    struct cluster_secrets secrets = {.heartbeat_ms = options->heartbeat_ms, .election_timeout_ms = options->election_timeout_ms,
                                      .timers_fixed = options->timers_fixed,
                                      .time_server = options->time_server,
                                      .network = hosts_boot_network(&options->hosts)};
    sigset_t before;
    create_block_interrupts(&before);
    size_t there;
    int error = make_parents(target, &there);
    if (error == 0 && mkdir(building, 0700) != 0) {
        error = errno;
    }
    if (error == 0) {
        error = fill_folder(&cluster, &secrets, options, building);
        error = error == 0 ? file_write("lock", target, strlen(target)) : error; /* origin.h */
        error = error == 0 ? move_into_place(building, target) : error;
        if (error != 0) {
            destroy_leftovers(building);
        } else {
            error = keep_names(target, there);
            if (error != 0) {
                destroy_leftovers(target);
            }
        }
    }
    if (error != 0) {
        remove_parents(target, there);
    }
    explicit_bzero(&secrets, sizeof secrets);
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (error == ECANCELED) {
        return OUTCOME_FAILED;
    }
    if (error != 0) {
        return outcome_fail(
            OUTCOME_FAILED, "cannot create a cluster in %s: %s; nothing was left behind%s",
            options->directory, strerror(error),
            error == ENOSPC ? "; free some space on that file system, then try again"
            : error == EEXIST
                ? "; another command was faster: look at what it made, or choose another directory"
                : "");
    }
    return OUTCOME_OK;
}

static bool holds_cluster(const char *target)
{
    char path[PATH_MAX];
    int length = snprintf(path, sizeof path, "%s/cluster", target);
    return length < PATH_MAX && access(path, F_OK) == 0;
}

static enum outcome refuse_taken(const char *target, const char *directory)
{
    struct stat about;
    char shown[PATH_MAX];
    if (lstat(target, &about) != 0) {
        return OUTCOME_OK;
    }
    text_shell_word(shown, sizeof shown, directory);
    return holds_cluster(target)
               ? outcome_fail(OUTCOME_FAILED,
                              "%s exists already; choose another directory, or remove that "
                              "cluster, its world and its keys with: %s destroy %s",
                              shown, command_name(), shown)
               : outcome_fail(OUTCOME_FAILED,
                              "%s exists already and is not a cluster; choose another directory",
                              shown);
}

enum outcome create_check_place(const char *directory)
{
    return refuse_taken(directory, directory);
}

enum outcome create_cluster(const struct create_options *options)
{
    enum outcome outcome = check_options(options);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    char target[PATH_MAX];
    char here[PATH_MAX];
    size_t name_bytes = strlen(options->directory);
    if (name_bytes == 0) {
        return outcome_fail(OUTCOME_USAGE, "the name of the directory is empty");
    }
    if (options->directory[0] != '/' && getcwd(here, sizeof here) == NULL) {
        return outcome_fail(
            OUTCOME_FAILED,
            "cannot determine the current directory: %s; name the new one by its absolute path",
            strerror(errno));
    }
    int length = options->directory[0] == '/' ? snprintf(target, sizeof target, "%s", options->directory)
                                              : snprintf(target, sizeof target, "%s/%s", here, options->directory);
    if (length < 0 || length >= PATH_MAX) {
        return outcome_fail(OUTCOME_USAGE, "the name of the directory is too long: %s",
                            options->directory);
    }
    while (length > 1 && target[length - 1] == '/') {
        target[--length] = 0;
    }
    outcome = refuse_taken(target, options->directory);
    outcome = outcome == OUTCOME_OK ? build_folder(options, target) : outcome;
    if (outcome == OUTCOME_OK) {
        registry_add(target);
    }
    if (outcome == OUTCOME_OK && options->hosts.count != 0 && (options->heritage == NULL || options->system != NULL)) {
        char shown[PATH_MAX];
        text_shell_word(shown, sizeof shown, options->directory);
        progress("each host has a bundle in %s; bring them there and install them: %s deploy %s", shown, command_name(), shown);
        progress("for machines without Linux, see docs/bare-metal.md");
    }
    return outcome;
}

enum outcome create_blank_disk(const struct cluster *cluster, unsigned node, bool keep)
{
    char path[NODE_PATH_BYTES], kept[NODE_PATH_BYTES];
    struct stat disk, earlier;
    node_path(path, node, "disk.img");
    node_path(kept, node, ERASED_DISK_FILE);
    keep = keep && lstat(path, &disk) == 0 && (disk.st_blocks > 0 || S_ISLNK(disk.st_mode));
    /* The same file is there if an earlier try was killed. */
    if (keep && link(path, kept) != 0 && (errno != EEXIST || lstat(kept, &earlier) != 0 || earlier.st_ino != disk.st_ino)) {
        return outcome_fail(OUTCOME_FAILED,
                            "no other node has the world, and this disk cannot be kept as %s/%s: %s; "
                            "move it away yourself, or the file of that name, then try again",
                            cluster->shown, kept, strerror(errno));
    }
    int error = disk_write_blank(cluster, path);
    if (keep && lstat(path, &earlier) == 0 && earlier.st_ino == disk.st_ino) {
        unlink(kept);
    } else if (keep) {
        progress("no other node has the world, so the old disk is kept as %s/%s; to undo this, "
                 "rename it to disk.img while the node is down",
                 cluster->shown, kept);
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot make the disk of node %u blank: %s", node, strerror(error));
    }
    return OUTCOME_OK;
}
