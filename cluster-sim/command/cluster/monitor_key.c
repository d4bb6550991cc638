/* `eidolon monitor-key`: a read-only key for a cluster on hosts (state/monitor.h). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "crypto/identity.h"

static const struct command_option new_option = {
    "--new", .help = "generate another key and revoke the previous one"};
static const struct command_option follow_option = {
    "--follow", .help = "the follow key instead: it also serves `backup --follow`"};

/* The key that the owner keeps, or another one; with the nodes as they are known today. */
static enum outcome take_key(const struct cluster *cluster, const struct monitor_kind *kind,
                             bool again, struct monitor_key *key)
{
    struct boot_config boot;
    char path[NODE_PATH_BYTES];
    int error = secrets_prepare();
    if (error == 0) {
        error = disk_read_boot_configuration(
            node_path(path, cluster_first_node(cluster), "boot.conf"), &boot);
    }
    if (error == 0 && (again || monitor_read(kind->kept_file, 0, key) != 0)) {
        error = secrets_draw_bytes(key->seed, sizeof key->seed);
    }
    if (error == 0) {
        memcpy(key->identities, boot.identities, sizeof key->identities);
    }
    explicit_bzero(&boot, sizeof boot);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot make a key in %s: %s", cluster->shown,
                                     strerror(error));
}

static enum outcome keep_key(const struct cluster *cluster, const struct monitor_kind *kind,
                             const struct monitor_key *key)
{
    const int error = monitor_write(kind->kept_file, cluster->members, key);
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, kind->kept_file, error);
}

/* Returns 0 or an errno value, after which `directory` is gone. */
static int fill_directory(const struct cluster *cluster, const char *directory,
                          const struct monitor_key *key, const struct roster_head *head,
                          bool follows)
{
    enum { KEY, HEAD, NAME, FOLLOWS, CLUSTER, FILES };
    static const char *const names[FILES] = {MONITOR_FILE, MONITOR_HEAD_FILE, MONITOR_NAME_FILE,
                                             MONITOR_FOLLOWS_FILE, "cluster"};
    const char *name = strrchr(cluster->directory, '/') + 1;
    char paths[FILES][PATH_MAX + 16];
    for (unsigned at = 0; at < FILES; at++) {
        (void)snprintf(paths[at], sizeof paths[at], "%s/%s", directory, names[at]);
    }
    int error = monitor_write(paths[KEY], cluster->members, key);
    error = error != 0 ? error : file_write(paths[HEAD], head, sizeof *head);
    error = error != 0 ? error : file_write(paths[NAME], name, strlen(name));
    error = error != 0 || !follows ? error : file_write(paths[FOLLOWS], "", 0);
    error = error != 0 ? error : cluster_write(cluster, paths[CLUSTER]);
    if (error != 0) {
        for (unsigned at = 0; at < FILES; at++) {
            (void)unlink(paths[at]);
        }
        (void)rmdir(directory);
    }
    return error;
}

/* Create the directory atomically. */
static enum outcome make_directory(const struct cluster *cluster, const char *name,
                                   const struct monitor_key *key, bool follows)
{
    char directory[PATH_MAX];
    struct roster_head head;
    TRY(roster_file_head(cluster, &head));
    if (!cluster_resolve(cluster, name, directory)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the directory is too long");
    }
    int error = mkdir(directory, 0700) == 0 ? 0 : errno;
    if (error == EEXIST) {
        return outcome_fail(OUTCOME_FAILED, "%s exists already; name another directory", name);
    }
    error = error != 0 ? error : fill_directory(cluster, directory, key, &head, follows);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot make the directory %s: %s", name,
                                     strerror(error));
}

/* DEGRADED, reported: a host did not get the key. */
static enum outcome monitor_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *directory = arguments_word(arguments, 1);
    struct monitor_key key;
    struct identity identity;
    const bool follows = arguments_has(arguments, &follow_option);
    const struct monitor_kind *kind = follows ? &monitor_follow : &monitor_read_only;
    if (!placement_of(cluster)->has_agents && follows) {
        return outcome_fail(OUTCOME_FAILED,
                            "the nodes of %s run on this machine, so no other can follow them; "
                            "run it here: %s backup %s REPOSITORY --follow",
                            cluster->shown, command_name(), cluster->shown);
    }
    if (!placement_of(cluster)->has_agents) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the nodes of %s run on this machine, where only its owner can query them; let a job "
            "of the owner write a file for others: %s status %s -o prometheus",
            cluster->shown, command_name(), cluster->shown);
    }
    TRY(background_process_need(cluster));
    TRY(take_key(cluster, kind, arguments_has(arguments, &new_option), &key));
    if (directory != NULL) {
        TRY(make_directory(cluster, directory, &key, follows));
    }
    /* Last, so that a command that fails revokes nothing. */
    TRY(keep_key(cluster, kind, &key));
    identity_from_seed(&identity, key.seed);
    enum outcome outcome = agents_send_monitor(cluster, kind, identity.public_key);
    identity_wipe(&identity);
    explicit_bzero(&key, sizeof key);
    if (directory != NULL && outcome != OUTCOME_FAILED && follows) {
        progress("%s can read the whole world, so copy it only by ssh: %s backup %s REPOSITORY "
                 "--follow",
                 directory, command_name(), directory);
    } else if (directory != NULL && outcome != OUTCOME_FAILED) {
        progress("%s has read-only access, wherever you copy it: %s status %s", directory,
                 command_name(), directory);
    }
    return outcome;
}

const struct command cmd_monitor_key = {
    .name = "monitor-key",
    .form = "DIR [FOLDER] [OPTIONS]",
    .summary = "create a read-only key for a cluster on hosts",
    .details =
        "Writes the key to the new directory FOLDER, which works as DIR for `status`, `events` and "
        "`log`, and for nothing else. Without FOLDER, only sends the key to the hosts again. "
        "The follow key can also read all of the world's data, and suspend it for a take-over.",
    .options = {&new_option, &follow_option},
    .example = "monitor-key demo demo-monitor",
    .refresh = REFRESH_ALWAYS,
    .with = monitor_command,
};
