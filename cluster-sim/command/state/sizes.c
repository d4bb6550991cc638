#include "cluster-sim/command/state/sizes.h"

#include <stdio.h>

#include "cluster-sim/command/base/amount.h"
#include "include/disk/format.h"

static unsigned larger(unsigned one, unsigned two)
{
    return one > two ? one : two;
}

static unsigned smaller(unsigned one, unsigned two)
{
    return one < two ? one : two;
}

static unsigned mib_of(uint64_t bytes)
{
    return (unsigned)((bytes + (1u << 20) - 1) >> 20);
}

/* --- Nodes that hold their whole world in memory --- */

static unsigned unpaged_disk_mib(unsigned world_mib)
{
    return mib_of(disk_bytes_min_unpaged((uint64_t)world_mib << 20));
}

static unsigned unpaged_memory_mib(unsigned world_mib, unsigned disk_mib)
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

static unsigned world_mib_most(const struct cluster *cluster)
{
    const unsigned most = mib_of(boot_config_world_bytes_max(cluster->world_program));
    return cluster->program_mib != 0 || most < COMMAND_WORLD_MEMORY_MIB_MAX
               ? most
               : COMMAND_WORLD_MEMORY_MIB_MAX;
}

enum outcome sizes_fit_world(struct cluster *cluster, unsigned world_mib)
{
    unsigned most = world_mib_most(cluster);
    if (world_mib < COMMAND_WORLD_MEMORY_MIB_MIN || world_mib > most) {
        return outcome_fail(OUTCOME_USAGE, "a world of %u MiB is not possible: it has %d to %u%s",
                            world_mib, COMMAND_WORLD_MEMORY_MIB_MIN, most,
                            most == COMMAND_WORLD_MEMORY_MIB_MAX ? "; for more, use --size" : "");
    }
    cluster->world_memory_mib = world_mib;
    cluster->disk_mib = larger(cluster->disk_mib, unpaged_disk_mib(world_mib));
    cluster->memory_mib = whole_memory_mib(
        larger(cluster->memory_mib, unpaged_memory_mib(world_mib, cluster->disk_mib)), world_mib);
    return OUTCOME_OK;
}

/* --- Nodes that page --- */

static unsigned disk_mib_least(unsigned world_mib)
{
    return mib_of(disk_bytes_min((uint64_t)world_mib << 20));
}

unsigned sizes_memory_mib_least(const struct cluster *cluster)
{
    const unsigned world = cluster->world_memory_mib, disk = cluster->disk_mib;
    const unsigned maps =
        smaller(world / COMMAND_NODE_MEMORY_MAP_SHARE, COMMAND_NODE_MEMORY_MIB_MAPS_MAX);
    return smaller(COMMAND_NODE_MEMORY_MIB_KERNEL + maps + disk / COMMAND_NODE_MEMORY_BITMAP_SHARE +
                       COMMAND_NODE_CACHE_MIB_MIN,
                   unpaged_memory_mib(world, disk));
}

static unsigned usual_program_mib(unsigned size_mib)
{
    return smaller(size_mib, COMMAND_PROGRAM_MIB_USUAL_MAX);
}

enum outcome sizes_fit_size(struct cluster *cluster, unsigned size_mib)
{
    if (size_mib < COMMAND_WORLD_MEMORY_MIB_MIN || size_mib > COMMAND_SIZE_MIB_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "a world of %u MiB is not possible: --size takes %dM to %dG", size_mib,
                            COMMAND_WORLD_MEMORY_MIB_MIN, COMMAND_SIZE_MIB_MAX >> 10);
    }
    if (cluster->program_mib == 0 ||
        cluster->program_mib == usual_program_mib(cluster->world_memory_mib)) {
        cluster->program_mib = usual_program_mib(size_mib);
    }
    cluster->world_memory_mib = size_mib;
    /* The rest is room for restore points. */
    cluster->disk_mib =
        larger(cluster->disk_mib, larger(size_mib + size_mib / 3, disk_mib_least(size_mib)));
    cluster->memory_mib = larger(cluster->memory_mib, sizes_memory_mib_least(cluster));
    return OUTCOME_OK;
}

unsigned sizes_next_disk_mib(const struct cluster *cluster)
{
    return smaller(2 * cluster->disk_mib, COMMAND_DISK_MIB_MAX);
}

enum outcome sizes_bound_programs(struct cluster *cluster, unsigned program_mib)
{
    if (program_mib < COMMAND_WORLD_MEMORY_MIB_MIN || program_mib > cluster->world_memory_mib) {
        return outcome_fail(OUTCOME_USAGE,
                            "programs cannot have %u MiB: --world-memory takes %d to %u here, "
                            "which is the world's --size",
                            program_mib, COMMAND_WORLD_MEMORY_MIB_MIN, cluster->world_memory_mib);
    }
    cluster->program_mib = program_mib;
    return OUTCOME_OK;
}

uint64_t sizes_promised_bytes(const struct cluster *cluster, uint64_t programs_bytes)
{
    const uint64_t bound = (uint64_t)cluster->program_mib << 20;
    const bool is_promised = cluster->program_mib <= cluster->world_memory_mib / 2;
    return is_promised && programs_bytes < bound ? bound - programs_bytes : 0;
}

unsigned sizes_python_reserve_mib(const struct cluster *cluster)
{
    enum { SHARE = 8, MIB_MAX = 32 };
    const unsigned mib = cluster->world_memory_mib / SHARE;
    return mib < MIB_MAX ? mib : MIB_MAX;
}

enum outcome sizes_check(const struct cluster *cluster)
{
    unsigned world_most = world_mib_most(cluster);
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
    unsigned memory_least = sizes_memory_mib_least(cluster);
    if (cluster->memory_mib < memory_least || cluster->memory_mib > COMMAND_NODE_MEMORY_MIB_MAX) {
        return outcome_fail(
            OUTCOME_USAGE,
            "a node of %u MiB is too small or too large: --memory takes %u to %d here",
            cluster->memory_mib, memory_least, COMMAND_NODE_MEMORY_MIB_MAX);
    }
    return OUTCOME_OK;
}

const char *sizes_describe(const struct cluster *cluster, char text[SIZES_TEXT_BYTES])
{
    char size[AMOUNT_BYTES], programs[AMOUNT_BYTES], disk[AMOUNT_BYTES];
    (void)snprintf(text, SIZES_TEXT_BYTES,
                   "the world has %s, of which programs may use %s; each node has %u MiB of memory "
                   "and a sparse disk of %s",
                   amount_of_bytes((uint64_t)cluster->world_memory_mib << 20, size),
                   amount_of_bytes((uint64_t)cluster->program_mib << 20, programs),
                   cluster->memory_mib, amount_of_bytes((uint64_t)cluster->disk_mib << 20, disk));
    return text;
}
