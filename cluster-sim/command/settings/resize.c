#include "cluster-sim/command/settings/resize.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/settings/change.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/operation_file.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/status/status_cores.h"
#include "include/agent/settings.h"

static const struct command_option size_option = {
    "--size", "SIZE", .help = "the world's new size, as in 200G; at most 700G",
    .fallback = "unchanged"};
static const struct command_option memory_option = {
    "--memory", "MIB", .help = "RAM of each node; it may also shrink", .fallback = "unchanged"};
static const struct command_option world_memory_option = {
    "--world-memory", "MIB",
    .help = "what programs may use, in a world that has a --size. Otherwise its new size, at most "
            "4096, with nodes that hold it in RAM",
    .fallback = "unchanged"};
static const struct command_option disk_option = {
    "--disk", "MIB", .help = "size of each node's disk", .fallback = "what the world needs"};
static const struct command_option cores_option = {
    "--cores", "N", .help = "processor cores of each node, 1 to 16; they may also become fewer",
    .fallback = "unchanged"};
static const struct command_option cpu_option = {
    "--cpu", "LEVEL", .help = "x86-64-v3 adds AVX2, from the world's next cold reboot on",
    .fallback = "unchanged"};

enum { LOOK_MS = 100, OPTIONS_BYTES = OPERATION_SIZES_BYTES };

static struct cluster_status status;
static bool is_unresponsive; /* the world: only the nodes change, for a cold reboot */

static uint64_t bytes_of(unsigned mib)
{
    return (uint64_t)mib << 20;
}

/* --- One node --- */

/* A restore point that only `node` has; 0: there is none. */
static uint64_t find_only_copy(const struct cluster *cluster, unsigned node)
{
    static struct past past;
    const unsigned count = nodes_look(cluster, &status, &past) == STATUS_OK ? past.count : 0;
    for (unsigned at = 0; at < count; at++) {
        if (past.points[at].nodes == 1u << node) {
            return past.points[at].number;
        }
    }
    return 0;
}

/* A node whose disk was erased fetches the restore points only after it has become healthy. */
static enum outcome await_copies(const struct rolling *rolling, unsigned node)
{
    const struct cluster *cluster = rolling->cluster;
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_CHANGE_MS;
    const uint64_t disk_bytes = status.nodes[node].past.disk_bytes;
    if (cluster_size(cluster) == 1 || grow_keeps_disk(disk_bytes, bytes_of(cluster->disk_mib))) {
        return OUTCOME_OK;
    }
    for (uint64_t number; (number = find_only_copy(cluster, node)) != 0; sleep_ms(LOOK_MS)) {
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "resize stopped: the disk of node %u must be erased to grow, and "
                                "no other has restore point %llu; wait or drop it, then: %s resize "
                                "%s%s",
                                node, (unsigned long long)number, command_name(), cluster->shown,
                                rolling->options);
        }
    }
    return OUTCOME_OK;
}

/* A disk may become blank, so only while all others are well. */
static enum outcome prepare(const struct rolling *rolling, unsigned node, bool planned)
{
    return planned ? node_ops(rolling->cluster)->resize(rolling->cluster, node) : OUTCOME_OK;
}

static bool has_room(const struct rolling *rolling, unsigned node)
{
    return status.nodes[node].past.memory_room >= bytes_of(rolling->cluster->world_memory_mib);
}

static bool has_sizes(const struct rolling *rolling, unsigned node)
{
    return has_room(rolling, node) &&
           node_ops(rolling->cluster)->check_sizes(rolling->cluster, node) == STATUS_OK;
}

/* --- The world --- */

/* Can it, and can its nodes? Changes nothing. */
static enum outcome check(const struct cluster *cluster, const struct cluster *larger)
{
    /* After an election, there is a leader some time before it runs the world. */
    if (status.host == 0) {
        TRY(status_await_world(cluster, &status, "resize", 0));
    }
    if (status.host == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "resize failed: no node runs the world yet; nothing was changed; look "
                            "at: %s status %s",
                            command_name(), cluster->shown);
    }
    is_unresponsive =
        world_is_unresponsive(cluster) && (strcmp(status.world_state, "stopped") == 0 ||
                                           larger->world_memory_mib == cluster->world_memory_mib);
    if (!is_unresponsive) {
        TRY(status_require_world(cluster, &status, "resize"));
    }
    if (larger->world_memory_mib < cluster->world_memory_mib) {
        return outcome_fail(OUTCOME_USAGE, "a world only grows: this one has %u MiB",
                            cluster->world_memory_mib);
    }
    system_look(is_unresponsive ? 0 : status.attach_port, COMMAND_RESIZE_MS, &status.system);
    if (!is_unresponsive && status.system.state == SYSTEM_UNKNOWN) {
        return outcome_fail(OUTCOME_FAILED, "the world does not answer; look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (cluster_quorum(cluster) == 1 &&
        !grow_keeps_disk(bytes_of(cluster->disk_mib), bytes_of(larger->disk_mib))) {
        return outcome_fail(OUTCOME_FAILED,
                            "a disk of %u MiB cannot grow, and no other node has the world while "
                            "it is replaced; a cluster of one node needs --disk 512 or more for "
                            "that, when it is created",
                            cluster->disk_mib);
    }
    return OUTCOME_OK;
}

static enum outcome check_cores(const struct cluster *cluster, const struct cluster *larger)
{
    if (cluster_cores(cluster) == 1 && cluster_cores(larger) == 1) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        struct agent_settings settings;
        TRY(node_ops(cluster)->read_settings(cluster, node, &settings));
        cores_warn_host(larger, node, settings.host_cores);
    }
    cores_warn_local(larger);
    return OUTCOME_OK;
}

static enum outcome check_cpu_level(const struct cluster *cluster, const struct cluster *larger)
{
    FOR_EACH_NODE (node, larger->cpu_level > cluster->cpu_level ? cluster->members : 0) {
        struct agent_settings settings;
        TRY(node_ops(cluster)->read_settings(cluster, node, &settings));
        if (settings.cpu_level_max < larger->cpu_level) {
            return outcome_fail(OUTCOME_FAILED,
                                "the machine of node %u lacks x86-64-v3; nothing was changed; "
                                "replace the machine",
                                node);
        }
    }
    return OUTCOME_OK;
}

/* Sizes cannot shrink again, so all bare-metal machines must agree before DIR changes. */
static enum outcome check_machines(const struct cluster *larger, bool sets_memory)
{
    FOR_EACH_NODE (node, larger->members) {
        if (node_is_bare_metal(&status.nodes[node])) {
            struct agent_change change;
            TRY(node_settings_plan_resize(larger, node, &change));
            change.wanted.memory_mib = sets_memory ? larger->memory_mib : 0;
            TRY(node_settings_try(node, change, "resize"));
            if (sets_memory) {
                progress("node %u uses all of its machine's RAM, whatever --memory says", node);
            }
        }
    }
    return OUTCOME_OK;
}

static void advise_media(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (status.nodes[node].machine == MACHINE_MEDIUM) {
            progress("the ISO of node %u has the old sizes, so it works only with the present "
                     "disk; replace it: %s image %s %u --iso FILE",
                     node, command_name(), cluster->shown, node);
        }
    }
}

static void report(const struct cluster *cluster)
{
    char text[SIZES_TEXT_BYTES];
    if (cluster->program_mib != 0) {
        puts(sizes_describe(cluster, text));
    } else {
        printf("the world has %u MiB of memory, each node %u, and a disk of %u\n",
               cluster->world_memory_mib, cluster->memory_mib, cluster->disk_mib);
    }
}

static void report_cores(const struct cluster *cluster)
{
    const unsigned cores = cluster_cores(cluster);
    printf("the cluster is set to %u core%s for each node\n", cores, cores == 1 ? "" : "s");
    system_look(is_unresponsive ? 0 : status.attach_port, COMMAND_RESIZE_MS, &status.system);
    if (cores > 1 && status.system.cpus == cores) {
        printf("programs that start from now on see %u CPUs; restart the others to let them use "
               "more\n",
               cores);
    }
    status_print_core_differences(cluster, &status);
}

/* Ask the current leader until the new size is committed: a failover may undo it. */
static enum outcome grow_world(const struct cluster *cluster)
{
    static struct background_call call;
    uint64_t deadline_ms = clock_ms() + COMMAND_RESIZE_MS;
    do {
        status_collect(cluster, &status);
        if (status.host != 0 &&
            node_request(&call, status.host, COMMAND_MANAGEMENT_DEADLINE_MS, "grow") == STATUS_OK) {
            report(cluster);
            return operation_done(cluster, "resize");
        }
        if (status.host != 0 && call.status == STATUS_UNSUPPORTED) {
            TRY(operation_done(cluster, "resize"));
            return outcome_fail(OUTCOME_FAILED,
                                "all nodes have room, but the world's code is too old for this "
                                "size; run `%s upgrade %s`, then this command again",
                                command_name(), cluster->shown);
        }
        sleep_ms(LOOK_MS);
    } while (clock_ms() < deadline_ms);
    return outcome_fail(OUTCOME_FAILED,
                        "all nodes have room, but the world has not got it: %s; look at: %s "
                        "status %s",
                        status.host != 0 ? call.sentence : "no node runs it", command_name(),
                        cluster->shown);
}

/* All nodes have the sizes now. The resize may have begun in another directory. */
static enum outcome publish_sizes(struct cluster *cluster, const char *options)
{
    if (!placement_of(cluster)->has_agents) {
        return OUTCOME_OK;
    }
    TRY(node_settings_keep_sizes(cluster, cluster));
    return settings_change_revise(cluster, "resize", options);
}

static enum outcome resize(struct cluster *cluster, const char *options)
{
    struct rolling rolling = {.cluster = cluster,
                              .status = &status,
                              .verb = "resize",
                              .options = options,
                              .is_changed = has_sizes,
                              .before_stop = await_copies,
                              .prepare = prepare};
    enum outcome outcome = rolling_run(&rolling);
    if (rolling.blamed != 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "resize stopped: it needs all nodes healthy, and node %u is not: %s; "
                            "the world is unchanged; when that is fixed: %s resize %s%s",
                            rolling.blamed, rolling.reason, command_name(), cluster->shown,
                            options);
    }
    TRY(outcome);
    TRY(publish_sizes(cluster, options));
    advise_media(cluster);
    if (is_unresponsive) {
        printf("the nodes have these sizes; the world does not answer, and gets them by: %s world "
               "reboot %s --cold\n",
               command_name(), cluster->shown);
        return operation_done(cluster, "resize");
    }
    return grow_world(cluster);
}

/* --- Without a quorum --- */

static bool is_only_memory(const struct resize_request *request)
{
    return request->size_mib == RESIZE_KEEP && request->world_memory_mib == RESIZE_KEEP &&
           request->disk_mib == RESIZE_KEEP && request->cores == 0 && request->cpu == NULL;
}

/* One look may fall into an election. */
static bool finds_leader(const struct cluster *cluster)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    while (status.leader == 0 && status.state == CLUSTER_NO_QUORUM && clock_ms() < deadline_ms) {
        sleep_ms(LOOK_MS);
        status_collect(cluster, &status);
    }
    return status.leader != 0 || status.world_answers;
}

/* The other sizes stay: a disk may have to be erased to grow, which needs a quorum. */
static enum outcome change_memory_of(struct cluster *cluster, unsigned node)
{
    if (placement_of(cluster)->has_agents) { /* a local node takes its memory from DIR/cluster */
        struct agent_change change;
        TRY(node_settings_ask(cluster, node, &change.read));
        change.wanted = change.read;
        change.wanted.memory_mib = cluster_node_memory_mib(cluster, node);
        TRY(node_settings_send(cluster, node, &change));
    }
    if (status.nodes[node].pid != 0) {
        TRY(lifecycle_node_stop(cluster, node));
    }
    return status.state == CLUSTER_STOPPED || status.nodes[node].stays_down
               ? OUTCOME_OK
               : lifecycle_node_start(cluster, node);
}

/* No world runs, perhaps for lack of RAM, so no node waits for another. */
static enum outcome change_memory(struct cluster *cluster, const char *options, bool was_unfinished)
{
    unsigned missed = 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (!node_is_bare_metal(&status.nodes[node]) &&
            (status.nodes[node].host_silent || change_memory_of(cluster, node) != OUTCOME_OK)) {
            missed = node;
        }
    }
    if (missed != 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "resize is unfinished: node %u could not be restarted; when that is "
                            "fixed: %s resize %s --memory %u",
                            missed, command_name(), cluster->shown, cluster->memory_mib);
    }
    report(cluster);
    if (was_unfinished) {
        return OUTCOME_OK;
    }
    TRY(publish_sizes(cluster, options));
    return operation_done(cluster, "resize");
}

/* --- The options --- */

static enum outcome plan(struct cluster *sizes, const struct resize_request *request)
{
    const unsigned disk_mib = sizes->disk_mib, cpu_level = sizes->cpu_level;
    TRY(accel_parse_cpu_level(request->cpu, &sizes->cpu_level));
    if (sizes->cpu_level < cpu_level) {
        return outcome_fail(OUTCOME_USAGE,
                            "--cpu only rises: the world and its restore points may need %s",
                            accel_cpu_level_name(cpu_level));
    }
    if (request->size_mib != RESIZE_KEEP) {
        TRY(sizes_fit_size(sizes, request->size_mib));
    }
    if (request->world_memory_mib != RESIZE_KEEP) {
        TRY(sizes->program_mib != 0 ? sizes_bound_programs(sizes, request->world_memory_mib)
                                    : sizes_fit_world(sizes, request->world_memory_mib));
    }
    sizes->memory_mib =
        request->memory_mib != RESIZE_KEEP ? request->memory_mib : sizes->memory_mib;
    sizes->disk_mib = request->disk_mib != RESIZE_KEEP ? request->disk_mib : sizes->disk_mib;
    sizes->cores = request->cores != 0 ? request->cores : sizes->cores;
    return sizes->disk_mib < disk_mib
               ? outcome_fail(OUTCOME_USAGE, "disks only grow: these have %u MiB", disk_mib)
               : sizes_check(sizes);
}

static enum outcome check_own_memory(const struct cluster *sizes)
{
    const unsigned least = sizes_memory_mib_least(sizes);
    FOR_EACH_NODE (node, sizes->members) {
        const unsigned own = sizes->member[node - 1].memory_mib;
        if (own != 0 && own < least) {
            return outcome_fail(OUTCOME_FAILED,
                                "node %u has its own memory size, %u MiB, which is too small for "
                                "that; first: %s node set %s %u --memory %u",
                                node, own, command_name(), sizes->shown, node, least);
        }
        if (own != 0) {
            progress("node %u keeps its own memory size, %u MiB", node, own);
        }
    }
    return OUTCOME_OK;
}

static void add_option(char options[OPTIONS_BYTES], const char *name, unsigned mib)
{
    const size_t used = strlen(options);
    if (mib != RESIZE_KEEP) {
        (void)snprintf(options + used, OPTIONS_BYTES - used, " %s %u", name, mib);
    }
}

/* A new --memory replaces an unfinished one, but no other size. */
static bool lacks_more_than_memory(const char *unfinished)
{
    int used = 0;
    (void)sscanf(unfinished, "resize DIR --memory %*u%n", &used);
    return unfinished[used] != '\0';
}

static uint64_t room_for_files(const struct cluster *cluster)
{
    return bytes_of(cluster->world_memory_mib) - sizes_promised_bytes(cluster, 0);
}

static void report_effects(const struct cluster *before, const struct cluster *now,
                           const struct resize_request *request)
{
    if (request->cores != 0) {
        report_cores(now);
    }
    if (request->cpu != NULL && now->cpu_level == BOOT_CPU_V3) {
        printf("the nodes have x86-64-v3; a world that has booted without it gets it by: %s world "
               "reboot %s --cold\n",
               command_name(), now->shown);
    }
    if (room_for_files(now) < room_for_files(before)) {
        progress("warning: files have less room than before, as they now leave programs %u MiB; "
                 "see `df /` in the world; a --world-memory above half of the size gives it back",
                 now->program_mib);
    }
}

enum outcome resize_cluster(struct cluster *cluster, const struct resize_request *request)
{
    static struct cluster larger;
    struct agent_operation record;
    char options[OPTIONS_BYTES] = "";
    add_option(options, "--size", request->size_mib);
    add_option(options, "--memory", request->memory_mib);
    add_option(options, "--world-memory", request->world_memory_mib);
    add_option(options, "--disk", request->disk_mib);
    add_option(options, "--cores", request->cores != 0 ? request->cores : RESIZE_KEEP);
    if (request->cpu != NULL) {
        const size_t used = strlen(options);
        (void)snprintf(options + used, sizeof options - used, " --cpu %s", request->cpu);
    }
    if (options[0] == 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "--cpu, --cores, --size, --memory, --disk or --world-memory is "
                            "missing; for example: %s resize %s --size 16G",
                            command_name(), cluster->shown);
    }
    TRY(micropython_refuse(cluster, "resize"));
    larger = *cluster;
    TRY(plan(&larger, request));
    TRY(check_own_memory(&larger));
    TRY(is_only_memory(request) ? operation_claim_repair(cluster, "resize")
                                : operation_claim(cluster, "resize"));
    operation_look(cluster, cluster->members, &record);
    const bool was_unfinished = lacks_more_than_memory(record.unfinished[OPERATION_SIZES]);
    /* Some nodes may have the new sizes already, from another directory. */
    TRY(rolling_begin(record.unfinished[OPERATION_SIZES][0] != '\0' ? &larger : cluster, &status,
                      "resize", is_only_memory(request) ? NULL : "it grows while it runs"));
    TRY(release_require_upgraded(cluster, "resize"));
    const bool has_no_quorum =
        is_only_memory(request) && !status.undeployed && !finds_leader(cluster);
    if (!has_no_quorum) {
        TRY(check(cluster, &larger));
        TRY(check_cores(cluster, &larger));
        TRY(check_cpu_level(cluster, &larger));
    }
    TRY(check_machines(&larger, request->memory_mib != RESIZE_KEEP));
    TRY(operation_step(cluster, "resize",
                       was_unfinished ? operation_sizes_options(&larger, options) : options));
    const int error = cluster_write(&larger, "cluster");
    TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, "cluster", error));
    TRY(has_no_quorum ? change_memory(&larger, options, was_unfinished) : resize(&larger, options));
    report_effects(cluster, &larger, request);
    return OUTCOME_OK;
}

static enum outcome run_resize(struct cluster *cluster, const struct arguments *arguments)
{
    struct resize_request request = {
        .size_mib = arguments_mib(arguments, &size_option, RESIZE_KEEP),
        .memory_mib = arguments_number(arguments, &memory_option, RESIZE_KEEP),
        .world_memory_mib = arguments_number(arguments, &world_memory_option, RESIZE_KEEP),
        .disk_mib = arguments_number(arguments, &disk_option, RESIZE_KEEP),
        .cpu = arguments_option(arguments, &cpu_option),
    };
    TRY(cores_parse(arguments, &cores_option, &request.cores));
    return resize_cluster(cluster, &request);
}

const struct command cmd_resize = {
    .name = "resize",
    .form = "DIR [OPTIONS]",
    .summary = "grow a running world, or change its nodes' memory or processor",
    .details = "Restarts one node at a time, while the world runs. A world and its disks cannot "
               "shrink. Give at least one option. If it is interrupted, run it again. --memory "
               "alone also works without a quorum, and on a stopped cluster.",
    .options = {&size_option, &memory_option, &world_memory_option, &disk_option, &cores_option,
                &cpu_option},
    .example = "resize demo --size 16G",
    .refresh = REFRESH_ALWAYS,
    .with = run_resize,
};
