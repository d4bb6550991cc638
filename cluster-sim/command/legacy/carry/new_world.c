#include "cluster-sim/command/legacy/carry/new_world.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/legacy/migration_cluster.h"
#include "cluster-sim/command/rootfs/boot/first_boot.h"
#include "cluster-sim/command/rootfs/prepare.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"
#include "include/boot_config.h"

enum outcome new_world_prepare(const struct cluster *cluster, enum profile profile,
                               struct create_options *system)
{
    *system = (struct create_options){
        .directory = cluster->directory,
        .nodes = 1,
        .profile = profile,
        .heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS,
        .election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS,
        .accel = placement_local_accel(cluster),
    };
    return rootfs_prepare_small(system);
}

/* `system`, with the sizes of `cluster`. */
static struct create_options options_of(const struct create_options *system,
                                        const struct cluster *cluster)
{
    struct create_options options = *system;
    options.directory = MIGRATION_NEW;
    options.memory_mib = cluster->memory_mib;
    options.world_memory_mib = cluster->world_memory_mib;
    options.disk_mib = cluster->disk_mib;
    return options;
}

enum outcome new_world_make_trial(const struct cluster *cluster,
                                  const struct create_options *system, unsigned world_mib)
{
    struct cluster sizes = *cluster;
    sizes.world_program = BOOT_WORLD_LINUX;
    enum outcome outcome = sizes_fit_world(&sizes, world_mib);
    struct create_options options = options_of(system, &sizes);
    const struct create_heritage booted = first_boot_heritage(&options);
    options.heritage = first_boot_is_possible() ? &booted : NULL;
    outcome = outcome == OUTCOME_OK ? create_cluster(&options) : outcome;
    int error = chdir(cluster->directory) == 0 ? 0 : errno;
    if (outcome == OUTCOME_OK && error == 0) {
        error = file_write(MIGRATION_NEW "/isolated", "", 0);
    }
    return error == 0 ? outcome
                      : outcome_fail(OUTCOME_FAILED, "cannot write in %s: %s", cluster->shown,
                                     strerror(error));
}

/* A new history id lets a world that booted elsewhere detect its new cluster. */
static int generate_history(const struct cluster *new)
{
    struct boot_network drawn = {.magic = 0};
    char path[NODE_PATH_BYTES];
    ssh_keys_complete(new);
    int error = secrets_draw_history(&drawn);
    FOR_EACH_NODE (node, new->members) {
        error = error != 0 ? error : disk_write_history(node_path(path, node, "boot.conf"), &drawn);
    }
    return error;
}

/* As `create` does. If the world cannot boot here, `start` uploads its root file system. */
static int give_system(void *context, const struct cluster *new,
                       const struct cluster_secrets *secrets)
{
    const struct create_options options = options_of(context, new);
    const struct create_heritage booted = first_boot_heritage(&options);
    int error = generate_history(new);
    error = error == 0 ? system_file_keep(options.system) : error;
    error = error == 0 ? system_file_sync() : error;
    if (error == 0) {
        error = file_write(SETTINGS_FILE, options.settings, options.settings_bytes);
    }
    return error == 0 && first_boot_is_possible() ? booted.disks(booted.context, new, secrets)
                                                  : error;
}

enum outcome new_world_make(const struct cluster *cluster, const struct create_options *system,
                            unsigned world_mib)
{
    struct create_options options = *system;
    struct cluster with_system = *cluster;
    with_system.world_program = BOOT_WORLD_LINUX;
    with_system.profile = system->profile;
    const struct create_heritage heritage = {.disks = give_system, .context = &options};
    return migration_make_new(&with_system, world_mib, &heritage);
}
