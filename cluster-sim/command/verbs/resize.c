#include "cluster-sim/command/verbs/resize.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/sizes.h"

enum { LOOK_MS = 100 };

static struct cluster_status status;

static uint64_t bytes_of(unsigned mib)
{
    return (uint64_t)mib << 20;
}

/* --- One node --- */

/* A disk may become blank, so only while all others are well. */
static enum outcome prepare(const struct rolling *rolling, unsigned node, bool planned)
{
    return planned ? node_ops(rolling->cluster)->resize(rolling->cluster, node) : OUTCOME_OK;
}

static bool has_room(const struct rolling *rolling, unsigned node)
{
    return status.nodes[node].past.memory_room >= bytes_of(rolling->cluster->world_memory_mib);
}

/* --- The world --- */

/* Can it, and can its nodes? Changes nothing. */
static enum outcome check(const struct cluster *cluster, const struct cluster *larger)
{
    enum outcome outcome = status_require_world(cluster, &status, "resize");
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (larger->world_memory_mib < cluster->world_memory_mib) {
        return outcome_fail(OUTCOME_USAGE, "a world only grows: this one has %u MiB",
                            cluster->world_memory_mib);
    }
    if (status.nodes[status.host].past.memory_room == 0) {
        return outcome_fail(OUTCOME_FAILED, "the nodes run an older release; first: %s upgrade %s",
                            command_name(), cluster->shown);
    }
    system_look(status.attach_port, COMMAND_RESIZE_MS, &status.system);
    if (status.system.state == SYSTEM_UNKNOWN) {
        return outcome_fail(OUTCOME_FAILED, "the world does not answer; look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (!status.system.memory_told) {
        return outcome_fail(OUTCOME_FAILED,
                            "this world runs the code of an older release, which cannot use more "
                            "memory; make a new cluster with --world-memory, and bring its files");
    }
    if (cluster->nodes == 1 &&
        !grow_keeps_disk(bytes_of(cluster->disk_mib), bytes_of(larger->disk_mib))) {
        return outcome_fail(OUTCOME_FAILED,
                            "a disk of %u MiB cannot grow, and no other node has the world while "
                            "it is replaced; a cluster of one node needs --disk 512 or more for "
                            "that, when it is created",
                            cluster->disk_mib);
    }
    return OUTCOME_OK;
}

/* Whoever hosts is asked until the world has it for good: a takeover may take it back. */
static enum outcome grow_world(const struct cluster *cluster)
{
    static struct background_call call;
    uint64_t deadline_ms = clock_ms() + COMMAND_RESIZE_MS;
    do {
        status_collect(cluster, &status);
        if (status.host != 0 &&
            background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d grow",
                               status.host, COMMAND_MANAGEMENT_DEADLINE_MS) == STATUS_OK) {
            printf("the world has %u MiB of memory, each node %u, and a disk of %u\n",
                   cluster->world_memory_mib, cluster->memory_mib, cluster->disk_mib);
            return OUTCOME_OK;
        }
        sleep_ms(LOOK_MS);
    } while (clock_ms() < deadline_ms);
    return outcome_fail(OUTCOME_FAILED,
                        "all nodes have room, but the world has not got it: %s; look at: %s "
                        "status %s",
                        status.host != 0 ? call.sentence : "no node runs it", command_name(),
                        cluster->shown);
}

static enum outcome resize(struct cluster *cluster)
{
    char options[32];
    (void)snprintf(options, sizeof options, " --world-memory %u", cluster->world_memory_mib);
    struct rolling rolling = {.cluster = cluster,
                              .status = &status,
                              .verb = "resize",
                              .options = options,
                              .is_changed = has_room,
                              .prepare = prepare};
    enum outcome outcome = rolling_run(&rolling);
    if (rolling.blamed != 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "resize stopped: it needs all nodes healthy, and node %u is not: %s; "
                            "the world is unchanged; when that is fixed: %s resize %s%s",
                            rolling.blamed, rolling.reason, command_name(), cluster->shown,
                            options);
    }
    return outcome == OUTCOME_OK ? grow_world(cluster) : outcome;
}

enum outcome resize_cluster(struct cluster *cluster, unsigned world_mib)
{
    static struct cluster larger;
    if (cluster->world_program != BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_FAILED,
                            "a world of Python objects gets more memory as a new one: %s world "
                            "renew %s --memory %u",
                            command_name(), cluster->shown, world_mib);
    }
    larger = *cluster;
    enum outcome outcome = sizes_fit_world(&larger, world_mib);
    if (outcome == OUTCOME_OK) {
        outcome = rolling_begin(cluster, &status, "resize", "it grows while it runs");
    }
    outcome = outcome == OUTCOME_OK ? check(cluster, &larger) : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    int error = cluster_write(&larger, "cluster");
    return error == 0 ? resize(&larger)
                      : outcome_fail(OUTCOME_FAILED, "cannot write %s/cluster: %s", cluster->shown,
                                     strerror(error));
}
