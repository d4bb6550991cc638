#include "replicate/world/world_cluster.h"

#include "include/abi/cluster.h"
#include "replicate/world/world_internal.h"

#define REVIEW_NS 100000000ull

void world_cluster_note_resume(struct world *world, unsigned cause, uint64_t pause_ms)
{
    cause = cause == ABI_CAUSE_START && !world->clock_guessed ? ABI_CAUSE_FAILOVER : cause;
    world->cluster.resume = cause + ABI_CAUSES * pause_ms;
    world->cluster.resumed = world->resumed;
}

static uint64_t summarize_nodes(const struct world *world)
{
    struct abi_status status = {0};
    world->ops.describe(world->ops.context, &status);
    uint64_t summary = 1;
    for (uint32_t i = 0; i < status.node_count; i++) {
        const struct abi_node_status *node = &status.nodes[i];
        summary = summary << 8 | node->number << 2 | node->up << 1 | node->voter;
    }
    return summary;
}

uint64_t world_cluster_call(struct world *world, uint64_t query)
{
    struct world_cluster *cluster = &world->cluster;
    if (query == ABI_CLUSTER_RESUME) {
        return cluster->resumed == world->resumed ? cluster->resume : ABI_CAUSE_OTHER;
    }
    if (query != ABI_CLUSTER_NODES) {
        return (uint64_t)-ABI_EINVAL;
    }
    if (cluster->nodes == 0) {
        cluster->nodes = summarize_nodes(world);
    }
    return cluster->nodes;
}

void world_cluster_review(struct world *world)
{
    struct world_cluster *cluster = &world->cluster;
    if (cluster->nodes == 0 || world_machine_ns(world) - cluster->reviewed_ns < REVIEW_NS) {
        return;
    }
    cluster->reviewed_ns = world_machine_ns(world);
    if (summarize_nodes(world) != cluster->nodes) {
        cluster->nodes = 0;
        world->wake = true;
    }
}
