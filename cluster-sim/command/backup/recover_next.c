#include "cluster-sim/command/backup/recover_next.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/backup/recover_points.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"
#include "crypto/identity.h"

/* --- Secrets --- */

/* An agent that runs proves the identity that it began with. */
static int keep_identity(const struct cluster *cluster, struct cluster_secrets *secrets,
                         unsigned node)
{
    struct boot_config boot;
    struct identity identity;
    char path[NODE_PATH_BYTES];
    const char *wrong =
        disk_check_boot_configuration(cluster, node, node_path(path, node, "boot.conf"));
    if (wrong != NULL) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "%s/%s cannot be used: %s; copy it from the node's host, then try again",
                           cluster->shown, path, wrong);
        return ECANCELED;
    }
    int error = disk_read_boot_configuration(path, &boot);
    if (error == 0) {
        memcpy(secrets->identity_seeds[node - 1], boot.identity_seed, sizeof boot.identity_seed);
        identity_from_seed(&identity, boot.identity_seed);
        memcpy(secrets->identities[node - 1], identity.public_key, sizeof identity.public_key);
        identity_wipe(&identity);
    }
    explicit_bzero(&boot, sizeof boot);
    return error;
}

static int generate_secrets(const struct cluster *cluster, const struct recovery *recovery,
                            struct cluster_secrets *secrets)
{
    const struct boot_config *boot = &recovery->source.boot;
    char path[NODE_PATH_BYTES];
    *secrets = (struct cluster_secrets){
        .heartbeat_ms = boot->heartbeat_ms,
        .election_timeout_ms = boot->election_timeout_ms,
        .timers_fixed = boot->timers_fixed != 0,
        .network = hosts_boot_network(&cluster->hosts),
        .time_server.port =
            (uint16_t)(boot->time_server_port[0] | (unsigned)boot->time_server_port[1] << 8),
    };
    memcpy(secrets->time_server.address, boot->time_server, sizeof secrets->time_server.address);
    enum status ssh =
        disk_read_ssh(node_path(path, recovery->survivors.node, "boot.conf"), &secrets->ssh);
    int error = ssh == STATUS_IO_ERROR ? EIO : secrets_draw(secrets, cluster->members);
    error = error != 0 ? error : secrets_draw_history(&secrets->network);
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0) {
            break;
        }
        if (placement_of(cluster)->has_agents && !recovery->absent[node]) {
            error = keep_identity(cluster, secrets, node);
        }
    }
    return error;
}

/* The survivor votes from the start. If it is a spare, it takes the place of a lost voter. A
 * witness would keep the world waiting for the other nodes. */
static void promote_survivor(struct roster_head *head, const struct recovery *recovery)
{
    struct roster_node *survivor = &head->nodes[recovery->survivors.node - 1];
    if (survivor->lead == ROSTER_LEAD_NEVER) {
        survivor->lead = ROSTER_LEAD_AVOID;
        progress("node %u is a witness no longer, so that it can run the world; when the others "
                 "are back, give it `node set --lead never` again",
                 recovery->survivors.node);
    }
    FOR_EACH_NODE (node, roster_with_role(head, ROSTER_VOTER)) {
        if (survivor->role == ROSTER_SPARE && recovery->absent[node]) {
            survivor->role = ROSTER_VOTER;
            head->nodes[node - 1].role = ROSTER_SPARE;
        }
    }
}

/* Members and administrators stay. All pages are encrypted again, so no old key does. */
static int renew_roster(struct cluster *next, const struct recovery *recovery,
                        struct cluster_secrets *secrets)
{
    static struct roster roster;
    struct roster_draft draft;
    enum outcome outcome = roster_file_load(next, &draft);
    if (outcome == OUTCOME_OK) {
        promote_survivor(&draft.head, recovery);
        draft.head.key_count = 1;
        memset(draft.secrets.keys, 0, sizeof draft.secrets.keys);
        outcome = roster_file_found(next, secrets, &draft, &roster);
    }
    explicit_bzero(&draft, sizeof draft);
    return outcome == OUTCOME_OK ? 0 : ECANCELED;
}

/* Without an administrator's key, a local cluster can still be recovered. */
static void end_lineage(const struct cluster *cluster, struct recovery *recovery,
                        const struct cluster_secrets *secrets)
{
    struct roster_head old = {.magic = 0};
    struct identity admin;
    struct seal_keys keys;
    roster_initial(&old, &recovery->source.boot, NULL);
    const int error = ssh_keys_read_owner(&admin);
    if (error == 0) {
        lineage_end(&recovery->notices, &old, &admin);
    } else {
        progress("warning: %s/" SSH_OWNER_FILE " cannot be read (%s), so old nodes that return "
                 "are not suspended",
                 cluster->shown, strerror(error));
    }
    identity_wipe(&admin);
    seal_keys_derive(&keys, secrets->sealing_key, cluster->id);
    lineage_tag(&recovery->notices, &keys);
    seal_keys_wipe(&keys);
}

/* --- Files: all functions work in MIGRATION_NEXT --- */

static int write_node(const struct cluster *cluster, const struct cluster_secrets *secrets,
                      unsigned node, bool survives)
{
    char path[NODE_PATH_BYTES];
    (void)snprintf(path, sizeof path, "node%u", node);
    int error = mkdir(path, 0700) == 0 ? 0 : errno;
    if (error == 0) {
        error = disk_write_boot_configuration(cluster, secrets, node,
                                              node_path(path, node, "boot.conf"));
    }
    if (error != 0 || !placement_of(cluster)->has_local_disks) {
        return error;
    }
    node_path(path, node, "disk.img");
    return survives ? disk_write_first(cluster, secrets, node, path)
                    : disk_write_blank(cluster, path);
}

static int write_notices(const struct cluster *cluster, const struct recovery *recovery)
{
    const char *name = placement_of(cluster)->has_local_disks ? "disk.img" : "first-disk";
    const struct lineage_record *record = &recovery->notices;
    char path[NODE_PATH_BYTES];
    const int disk = open(node_path(path, recovery->survivors.node, name), O_WRONLY | O_CLOEXEC);
    if (disk < 0) {
        return errno;
    }
    const bool is_written =
        pwrite(disk, record, sizeof *record, LINEAGE_FIRST_DISK_OFFSET) >= 0 && fsync(disk) == 0;
    const int error = is_written ? 0 : errno;
    close(disk);
    return error;
}

/* What hosts get: the world for the survivor, a blank disk for all others. */
static int write_bundles(const struct cluster *cluster, unsigned survivor)
{
    static const uint8_t nothing[DISK_BLOCK_BYTES];
    char path[NODE_PATH_BYTES];
    int error = 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0) {
            break;
        }
        if (node != survivor) {
            error = file_write(node_path(path, node, "first-disk"), nothing, sizeof nothing);
        }
    }
    return error == 0 ? create_bundles(cluster) : error;
}

static int fill(const struct cluster *cluster, struct recovery *recovery,
                const struct cluster_secrets *secrets)
{
    unsigned survivor = recovery->survivors.node;
    const struct first_world_survivor first = {
        .node = survivor,
        .points = recovery->keeps_points ? &recovery->source.points : NULL,
        .add_images = recover_copy_points,
        .context = recovery,
    };
    int error = cluster_write(cluster, "cluster");
    if (error == 0 && secrets->roster != NULL) {
        error = file_write(ROSTER_FILE, secrets->roster, sizeof *secrets->roster);
    }
    FOR_EACH_NODE (node, cluster->members) {
        error = error != 0 ? error : write_node(cluster, secrets, node, node == survivor);
    }
    if (error == 0) {
        error = world_source_copy(cluster, secrets, &recovery->source,
                                  recovery->source.term + FIRST_WORLD_TERMS_BETWEEN, &first);
    }
    error = error != 0 ? error : write_notices(cluster, recovery);
    return error == 0 && placement_of(cluster)->has_agents ? write_bundles(cluster, survivor)
                                                           : error;
}

enum outcome recover_make_next(const struct cluster *cluster, struct recovery *recovery)
{
    struct cluster_secrets secrets = {.roster = NULL};
    struct cluster next = *cluster;
    recovery->cluster = cluster;
    recovery->directory = open(".", O_PATH | O_CLOEXEC);
    int error = recovery->directory < 0 ? errno : generate_secrets(cluster, recovery, &secrets);
    if (error == 0) {
        end_lineage(cluster, recovery, &secrets);
    }
    if (error == 0 && cluster->generation != 0) {
        error = renew_roster(&next, recovery, &secrets);
    }
    if (error == 0 && (mkdir(MIGRATION_NEXT, 0700) != 0 || chdir(MIGRATION_NEXT) != 0)) {
        error = errno;
    }
    if (error == 0) {
        error = fill(&next, recovery, &secrets);
        error = chdir(cluster->directory) == 0 ? error : errno;
    }
    close(recovery->directory);
    explicit_bzero(&secrets, sizeof secrets);
    if (error == ECANCELED) {
        return OUTCOME_FAILED;
    }
    return error == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot write %s/" MIGRATION_NEXT ": %s%s",
                              cluster->shown, strerror(error),
                              error == ENOSPC ? "; free some space on that file system" : "");
}
