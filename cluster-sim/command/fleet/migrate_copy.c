#include "cluster-sim/command/fleet/migrate_copy.h"

#include <string.h>

#include "cluster-sim/command/backup/known_repositories.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/published_ports.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/nodes/status/past.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"

struct original {
    struct world_source source;
    struct boot_ssh ssh;
    char private_key[COMMAND_SMALL_FILE_BYTES_MAX], public_key[COMMAND_SMALL_FILE_BYTES_MAX];
};

static int take_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    const struct original *original = context;
    const int error = secrets_draw_history(&secrets->network);
    secrets->ssh = original->ssh;
    return error != 0
               ? error
               : ssh_keys_take(cluster, &secrets->ssh, original->private_key, original->public_key);
}

static int take_world(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    struct original *original = context;
    return world_source_copy(cluster, secrets, &original->source, 1, NULL);
}

static enum outcome read_keys(const struct cluster *cluster, struct original *original)
{
    char path[NODE_PATH_BYTES];
    node_path(path, original->source.boot.node_number, "boot.conf");
    if (disk_read_ssh(path, &original->ssh) != STATUS_OK ||
        file_read(SSH_OWNER_FILE, original->private_key, sizeof original->private_key, NULL) != 0 ||
        file_read(SSH_OWNER_FILE ".pub", original->public_key, sizeof original->public_key, NULL) !=
            0) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot read the keys in %s/ssh; restore them from a copy, or see "
                            "docs/security.md on replacing them",
                            cluster->shown);
    }
    return OUTCOME_OK;
}

/* The hosts begin without the local nodes' record. */
static enum outcome remember_backups(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        const int error = status_past_has_only_files(node) ? 0 : known_repositories_mark_unknown();
        if (error != 0) {
            return files_fail_write(cluster, REPOSITORIES_FILE, error);
        }
    }
    return OUTCOME_OK;
}

static enum outcome create(const struct cluster *cluster, const struct create_options *place,
                           struct original *original)
{
    const struct create_heritage heritage = {take_keys, take_world, original};
    struct create_options options = {.directory = MIGRATION_NEW,
                                     .nodes = place->hosts.count,
                                     .accel = place->accel,
                                     .hosts = place->hosts,
                                     .heritage = &heritage};
    const char *service = published_ports_find_unaddressed(&original->source.pages);
    if (service != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "an earlier release published the ports of the service %s, so private "
                            "ones would open to the network; run `up` first, which keeps its "
                            "container",
                            service);
    }
    copy_inherit_options(&options, cluster, &original->source.boot);
    TRY(read_keys(cluster, original));
    TRY(remember_backups(cluster));
    const enum outcome outcome = create_cluster(&options);
    TRY(copy_turn_to(cluster));
    return outcome;
}

enum outcome migrate_copy(const struct cluster *cluster, const struct create_options *place)
{
    static struct original original;
    char reason[REASON_BYTES_MAX] = "";
    if (secrets_prepare() != 0) {
        return outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
    }
    const enum status status = world_source_of_stopped(&original.source, cluster, reason);
    if (status != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "the disks of %s do not hold its complete world (%s); start it, and "
                            "try again once it is healthy: %s status %s",
                            cluster->shown, reason[0] != 0 ? reason : status_sentence(status),
                            command_name(), cluster->shown);
    }
    const enum outcome outcome = create(cluster, place, &original);
    world_source_close(&original.source);
    explicit_bzero(&original, sizeof original);
    return outcome;
}
