#include "cluster-sim/command/legacy/migration_hosts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/legacy/migration_cluster.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"

/* --- A world between two clusters --- */

struct moving {
    struct world_source source;
    uint64_t term; /* with which the cluster begins that gets it */
    struct boot_ssh ssh;
    char owner[BACKUP_KEY_BYTES_MAX + 1], public[BACKUP_KEY_BYTES_MAX + 1];
};

/* Open the world of the stopped cluster in the working directory. */
static enum outcome take_up(const struct cluster *cluster, struct moving *moving)
{
    char reason[REASON_BYTES_MAX] = "";
    *moving = (struct moving){.term = 1};
    enum status status = world_source_of_stopped(&moving->source, cluster, reason);
    return status == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the disks of %s do not hold all of its world: %s",
                              cluster->shown, reason[0] != 0 ? reason : status_sentence(status));
}

static void put_down(struct moving *moving)
{
    world_source_close(&moving->source);
    explicit_bzero(moving, sizeof *moving);
    moving->source.disk = -1;
}

static int put_world(void *context, const struct cluster *cluster,
                     const struct cluster_secrets *secrets)
{
    struct moving *moving = context;
    return world_source_copy(cluster, secrets, &moving->source, moving->term, NULL);
}

/* --- From the hosts --- */

static int give_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    const struct moving *moving = context;
    int error = secrets_draw_history(&secrets->network);
    secrets->ssh = moving->ssh;
    return error != 0 ? error
                      : ssh_keys_take(cluster, &secrets->ssh, moving->owner, moving->public);
}

static int read_keys(struct moving *moving)
{
    char path[NODE_PATH_BYTES];
    int error = file_read(SSH_OWNER_FILE, moving->owner, sizeof moving->owner, NULL);
    error = error != 0
                ? error
                : file_read(SSH_OWNER_FILE ".pub", moving->public, sizeof moving->public, NULL);
    bool there = disk_read_ssh(node_path(path, 1, "boot.conf"), &moving->ssh) == STATUS_OK;
    return error != 0 || there ? error : EINVAL;
}

static int put_nothing(void *context, const struct cluster *cluster,
                       const struct cluster_secrets *secrets)
{
    (void)context;
    (void)cluster;
    (void)secrets;
    return 0;
}

static enum outcome make_here(const struct cluster *cluster, struct moving *moving, bool has_world)
{
    int error = read_keys(moving);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read the keys for ssh in %s: %s",
                            cluster->shown, strerror(error));
    }
    const struct create_heritage heritage = {
        .keys = give_keys, .disks = has_world ? put_world : put_nothing, .context = moving};
    const struct create_options options = {
        .directory = MIGRATION_HERE,
        .nodes = 1,
        .memory_mib = cluster->memory_mib,
        .world_memory_mib = cluster->world_memory_mib,
        .disk_mib = cluster->disk_mib,
        .heartbeat_ms = moving->source.boot.heartbeat_ms,
        .election_timeout_ms = moving->source.boot.election_timeout_ms,
        .timers_fixed = moving->source.boot.timers_fixed != 0,
        .world_program = cluster->world_program,
        .profile = cluster->profile,
        .heritage = &heritage,
    };
    enum outcome outcome = create_cluster(&options);
    error = chdir(cluster->directory) == 0 ? 0 : errno;
    if (outcome == OUTCOME_OK && error == 0) {
        error = file_write(MIGRATION_HERE "/isolated", "", 0);
    }
    return error == 0 ? outcome
                      : outcome_fail(OUTCOME_FAILED, "cannot write in %s: %s", cluster->shown,
                                     strerror(error));
}

enum outcome migration_fetch(const struct cluster *cluster, uint64_t *term)
{
    static struct moving moving;
    enum outcome outcome = take_up(cluster, &moving);
    *term = moving.source.term;
    if (outcome == OUTCOME_OK) {
        outcome = make_here(cluster, &moving, true);
    }
    put_down(&moving);
    return outcome;
}

enum outcome migration_fetch_nothing(const struct cluster *cluster)
{
    static struct moving moving;
    moving.source.boot.heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS;
    moving.source.boot.election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS;
    enum outcome outcome = make_here(cluster, &moving, false);
    explicit_bzero(&moving, sizeof moving);
    return outcome;
}

/* --- To the hosts --- */

/* The boot configurations are those of the nodes, for the world of `next`. */
static int make_directories(const struct cluster *next, uint64_t history, uint8_t sealing_key[32])
{
    char path[PATH_MAX], from[NODE_PATH_BYTES];
    int error = mkdir(MIGRATION_NEXT, 0700) == 0 ? 0 : errno;
    FOR_EACH_NODE (node, next->members) {
        if (error != 0) {
            break;
        }
        (void)snprintf(path, sizeof path, MIGRATION_NEXT "/node%u", node);
        error = mkdir(path, 0700) == 0 ? 0 : errno;
        strcat(path, "/boot.conf");
        if (error == 0) {
            error = disk_copy_boot_configuration(next, node_path(from, node, "boot.conf"), path,
                                                 history, sealing_key);
        }
    }
    return error;
}

static enum outcome make_next(const struct cluster *next, uint64_t history, struct moving *moving)
{
    struct cluster_secrets secrets = {.heartbeat_ms = 0};
    int error = secrets_draw(&secrets, next->members);
    error = error != 0 ? error : make_directories(next, history, secrets.sealing_key);
    if (error == 0 && chdir(MIGRATION_NEXT) != 0) {
        error = errno;
    }
    if (error == 0) {
        error = put_world(moving, next, &secrets);
        error = error != 0 ? error : cluster_write(next, "cluster");
        error = error != 0 ? error : create_bundles(next);
        error = chdir(next->directory) == 0 ? error : errno;
    }
    explicit_bzero(&secrets, sizeof secrets);
    return error == 0 || error == ECANCELED
               ? error == 0 ? OUTCOME_OK : OUTCOME_FAILED
               : outcome_fail(OUTCOME_FAILED, "cannot write %s/" MIGRATION_NEXT ": %s%s",
                              next->shown, strerror(error),
                              error == ENOSPC ? "; free some space on that file system" : "");
}

/* The first files of a world with a system, which `world reset` needs. */
static enum outcome copy_system(const struct cluster *cluster, const char *directory)
{
    static const char *const names[] = {SYSTEM_FILE, SETTINGS_FILE};
    for (unsigned at = 0; at < sizeof names / sizeof names[0]; at++) {
        char from[PATH_MAX], to[PATH_MAX];
        (void)snprintf(from, sizeof from, "%s/%s", directory, names[at]);
        (void)snprintf(to, sizeof to, MIGRATION_NEXT "/%s", names[at]);
        int error = migration_copy_file(from, to);
        if (error != 0 && error != ENOENT) {
            return outcome_fail(OUTCOME_FAILED, "cannot write %s/%s: %s", cluster->shown, to,
                                strerror(error));
        }
    }
    return OUTCOME_OK;
}

enum outcome migration_deliver(const struct cluster *cluster, const char *directory, uint64_t term)
{
    static struct moving moving = {.source = {.disk = -1}};
    static struct cluster from, next;
    char path[NODE_PATH_BYTES];
    uint64_t history = 0;
    enum outcome outcome = cluster_enter(&from, directory);
    if (outcome == OUTCOME_OK) {
        outcome = take_up(&from, &moving);
        if (disk_read_history(node_path(path, 1, "boot.conf"), &history) != 0 ||
            chdir(cluster->directory) != 0) {
            outcome = outcome_fail(OUTCOME_FAILED, "cannot read %s/%s", cluster->shown, directory);
        }
    }
    if (outcome == OUTCOME_OK) {
        next = *cluster;
        next.memory_mib = from.memory_mib;
        next.world_memory_mib = from.world_memory_mib;
        next.disk_mib = from.disk_mib;
        next.world_program = from.world_program;
        next.profile = from.profile;
        moving.term = term + FIRST_WORLD_TERMS_BETWEEN;
        outcome = make_next(&next, history, &moving);
    }
    put_down(&moving);
    if (outcome == OUTCOME_OK) {
        outcome = copy_system(cluster, directory);
    }
    if (outcome == OUTCOME_OK) {
        outcome = agents_give_bundles(cluster, MIGRATION_NEXT, NULL);
    }
    return outcome == OUTCOME_OK ? swap_on_hosts(cluster) : outcome;
}
