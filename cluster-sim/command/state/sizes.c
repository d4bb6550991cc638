#include "cluster-sim/command/state/sizes.h"

#include "include/disk_format.h"

static unsigned disk_mib_least(unsigned world_mib)
{
    return (unsigned)((disk_bytes_min((uint64_t)world_mib << 20) + (1u << 20) - 1) >> 20);
}

static unsigned memory_mib_least(unsigned world_mib, unsigned disk_mib)
{
    return world_mib + world_mib / COMMAND_NODE_MEMORY_WORLD_SHARE +
           disk_mib / COMMAND_NODE_MEMORY_DISK_SHARE + COMMAND_NODE_MEMORY_MIB_BESIDE_WORLD;
}

/* Has the node its memory in two parts, of which neither holds the world? */
static bool splits_world(unsigned memory_mib, unsigned world_mib)
{
    return memory_mib >= Q35_MEMORY_MIB_SPLIT && memory_mib < Q35_MEMORY_MIB_LOWER + world_mib &&
           world_mib > Q35_MEMORY_MIB_LOWER - COMMAND_NODE_MEMORY_MIB_LOWER_TAKEN;
}

/* The node's least memory of at least `memory_mib` that has the world in one piece. */
static unsigned whole_memory_mib(unsigned memory_mib, unsigned world_mib)
{
    return splits_world(memory_mib, world_mib) ? Q35_MEMORY_MIB_LOWER + world_mib : memory_mib;
}

static unsigned world_mib_most(unsigned world_program)
{
    return (unsigned)(boot_config_world_bytes_max(world_program) >> 20);
}

enum outcome sizes_fit_world(struct cluster *cluster, unsigned world_mib)
{
    unsigned most = world_mib_most(cluster->world_program);
    if (world_mib < COMMAND_WORLD_MEMORY_MIB_MIN || world_mib > most) {
        return outcome_fail(OUTCOME_USAGE, "a world of %u MiB is not possible: it has %d to %u",
                            world_mib, COMMAND_WORLD_MEMORY_MIB_MIN, most);
    }
    unsigned disk = disk_mib_least(world_mib);
    cluster->world_memory_mib = world_mib;
    cluster->disk_mib = cluster->disk_mib > disk ? cluster->disk_mib : disk;
    unsigned memory = memory_mib_least(world_mib, cluster->disk_mib);
    cluster->memory_mib =
        whole_memory_mib(cluster->memory_mib > memory ? cluster->memory_mib : memory, world_mib);
    return OUTCOME_OK;
}

enum outcome sizes_check(const struct cluster *cluster)
{
    unsigned world_most = world_mib_most(cluster->world_program);
    if (cluster->world_memory_mib < COMMAND_WORLD_MEMORY_MIB_MIN ||
        cluster->world_memory_mib > world_most) {
        return outcome_fail(OUTCOME_USAGE,
                            "a world of %u MiB is not possible: --world-memory takes %d to %u",
                            cluster->world_memory_mib, COMMAND_WORLD_MEMORY_MIB_MIN, world_most);
    }
    unsigned disk_least = disk_mib_least(cluster->world_memory_mib);
    if (cluster->disk_mib < disk_least || cluster->disk_mib > COMMAND_DISK_MIB_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "a disk of %u MiB is too small or too large for a world of %u MiB: "
                            "--disk takes %u to %d here",
                            cluster->disk_mib, cluster->world_memory_mib, disk_least,
                            COMMAND_DISK_MIB_MAX);
    }
    unsigned memory_least = whole_memory_mib(
        memory_mib_least(cluster->world_memory_mib, cluster->disk_mib), cluster->world_memory_mib);
    if (cluster->memory_mib < memory_least || cluster->memory_mib > COMMAND_NODE_MEMORY_MIB_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "a node of %u MiB is too small or too large for a world of %u MiB and "
                            "a disk of %u MiB: --memory takes %u "
                            "to %d here",
                            cluster->memory_mib, cluster->world_memory_mib, cluster->disk_mib,
                            memory_least, COMMAND_NODE_MEMORY_MIB_MAX);
    }
    unsigned split_memory_least = Q35_MEMORY_MIB_LOWER + cluster->world_memory_mib;
    if (splits_world(cluster->memory_mib, cluster->world_memory_mib)) {
        return outcome_fail(OUTCOME_USAGE,
                            "a node of %u MiB has its memory in two parts, %d MiB and %u MiB, and "
                            "neither holds a world of %u MiB, which is "
                            "one piece: --memory takes %u to %d here, or %u to %d",
                            cluster->memory_mib, Q35_MEMORY_MIB_LOWER,
                            cluster->memory_mib - Q35_MEMORY_MIB_LOWER, cluster->world_memory_mib,
                            memory_least, Q35_MEMORY_MIB_SPLIT - 1, split_memory_least,
                            COMMAND_NODE_MEMORY_MIB_MAX);
    }
    return OUTCOME_OK;
}
