#include "cluster-sim/command/compose/place.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/input_limit.h"
#include "cluster-sim/command/cluster/create_command.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/compose/host_tree.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/resume/online.h"
#include "cluster-sim/command/resume/world_code.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/settings/resize.h"
#include "cluster-sim/command/state/monitor.h"
#include "include/disk/boot_config.h"

const struct command_option up_nodes_option = {
    "--nodes", "N", .help = "of a new cluster: 1, 3 or 5", .fallback = "3"};
const struct command_option up_size_option = {"--size", "SIZE", .help = "of a new cluster's world",
                                              .fallback = "16G"};
const struct command_option up_memory_option = {
    "--memory", "MIB", .help = "of each node of a new cluster", .fallback = "1024"};
const struct command_option up_cpu_option = {
    "--cpu", "LEVEL", .help = "of a new cluster: x86-64-v2 or x86-64-v3", .fallback = "x86-64-v2"};
const struct command_option up_accel_option = {
    "--accel", "tcg|kvm|auto", .help = "of a new cluster, as for create", .fallback = "auto"};

static const struct command_option *const create_options[] = {
    &up_size_option, &up_memory_option, &up_nodes_option, &up_cpu_option, &up_accel_option};
enum { CREATE_OPTIONS = sizeof create_options / sizeof(void *) };

/* After cluster_enter. */
static enum outcome take(struct cluster *cluster)
{
    if (monitor_is_here()) {
        return monitor_refuse(cluster);
    }
    TRY(micropython_refuse(cluster, "up"));
    TRY(release_check_command(cluster, "up"));
    return runtime_lock(cluster);
}

/* The options that created the cluster may be repeated; others could have no effect. */
static enum outcome check_options(const struct cluster *cluster, const struct arguments *arguments)
{
    char size[16], memory[16], nodes[16];
    const char *cpu = accel_cpu_level_name(cluster->cpu_level);
    const char *const present[CREATE_OPTIONS] = {size, memory, nodes, cpu,
                                                 accel_name(cluster->accel)};
    const bool is_same_number[CREATE_OPTIONS] = {
        arguments_mib(arguments, &up_size_option, 0) == cluster->world_memory_mib,
        arguments_number(arguments, &up_memory_option, 0) == cluster->memory_mib,
        arguments_number(arguments, &up_nodes_option, 0) == cluster_size(cluster)};
    (void)snprintf(size, sizeof size, "%uM", cluster->world_memory_mib);
    (void)snprintf(memory, sizeof memory, "%u", cluster->memory_mib);
    (void)snprintf(nodes, sizeof nodes, "%u", cluster_size(cluster));
    for (size_t at = 0; at < CREATE_OPTIONS; at++) {
        const struct command_option *option = create_options[at];
        const char *value = arguments_option(arguments, option);
        if (value == NULL || is_same_number[at] || strcmp(value, present[at]) == 0) {
            continue;
        }
        /* Releases up to 0.14.1 have stored `tcg` in place of such a `kvm`. */
        if (option == &up_accel_option && strcmp(value, "kvm") == 0 &&
            cluster->accel == ACCEL_TCG && accel_objection(cluster) != NULL) {
            progress("%s stays emulated, unless you put `accel kvm` into its file `cluster`: %s",
                     cluster->shown, accel_objection(cluster));
            continue;
        }
        return outcome_fail(OUTCOME_USAGE,
                            "%s exists with %s %s, and `up` cannot change that to %s; leave the "
                            "option out%s",
                            cluster->shown, option->name, present[at], value,
                            option == &up_nodes_option || option == &up_accel_option
                                ? ""
                                : ", or run `resize` first");
    }
    return OUTCOME_OK;
}

static const char *size_option(const struct up_request *request,
                               const struct command_option *option)
{
    return request->sizes == NULL ? NULL : arguments_option(request->sizes, option);
}

bool place_has_v3(const struct cluster *cluster, const struct up_request *request)
{
    const char *level = size_option(request, &up_cpu_option);
    return cluster_size(cluster) > 0
               ? cluster->cpu_level == BOOT_CPU_V3
               : level != NULL && strcmp(level, accel_cpu_level_name(BOOT_CPU_V3)) == 0;
}

bool place_has_cluster(const char *directory)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/cluster", directory);
    return access(path, F_OK) == 0;
}

enum outcome place_find(struct cluster *cluster, const struct up_request *request)
{
    if (cluster_size(cluster) == 0 && !place_has_cluster(request->directory)) {
        return create_check_place(request->directory);
    }
    TRY(cluster_size(cluster) == 0 ? cluster_enter(cluster, request->directory) : OUTCOME_OK);
    TRY(request->sizes != NULL ? check_options(cluster, request->sizes) : OUTCOME_OK);
    return take(cluster);
}

const char *place_check_mount(const struct cluster *cluster, const struct up_request *request,
                              const char *path)
{
    uint64_t bytes;
    const char *size = size_option(request, &up_size_option);
    const char *wrong = host_tree_measure(path, &bytes);
    if (wrong != NULL) {
        return wrong;
    }
    if (cluster->program_mib != 0) { /* otherwise place_make_room grows the world */
        wrong = input_limit_check(cluster, bytes);
    } else if (size != NULL &&
               bytes >> 20 > arguments_mib(request->sizes, &up_size_option, UINT_MAX)) {
        wrong = fault("it is larger than a world of --size %s; choose a larger one", size);
    }
    return wrong == NULL ? NULL : fault("cannot copy %.300s: %s", path, wrong);
}

/* The usual size, or more where the files would take over half of it. */
static unsigned size_for(uint64_t bytes)
{
    return COMPOSE_SIZE_MIB * (1 + (unsigned)(2 * (bytes >> 20) / COMPOSE_SIZE_MIB));
}

enum outcome place_create(struct cluster *cluster, const struct up_request *request, uint64_t bytes)
{
    static struct arguments taken;
    char size[16], memory[16], caller[PATH_MAX];
    const char *const defaults[CREATE_OPTIONS] = {size, memory};
    const char *words[2 * CREATE_OPTIONS + 5] = {"--system", "small"};
    int count = 2;
    (void)snprintf(size, sizeof size, "%uM", size_for(bytes));
    (void)snprintf(memory, sizeof memory, "%d", COMPOSE_MEMORY_MIB);
    for (size_t at = 0; at < CREATE_OPTIONS; at++) {
        const char *value = size_option(request, create_options[at]);
        if (value != NULL || defaults[at] != NULL) {
            words[count++] = create_options[at]->name;
            words[count++] = value != NULL ? value : defaults[at];
        }
    }
    words[count++] = "--";
    words[count++] = request->directory;
    sigset_t signals;
    (void)sigprocmask(SIG_BLOCK, NULL, &signals);
    const bool can_return = getcwd(caller, sizeof caller) != NULL;
    enum outcome outcome = arguments_take(&taken, &cmd_create, count, (char **)words);
    outcome = outcome == OUTCOME_OK ? cmd_create.alone(&taken) : outcome;
    (void)sigprocmask(SIG_SETMASK, &signals, NULL);
    if (can_return) {
        (void)!chdir(caller); /* a failure matters to a relative path only, and shows below */
    }
    outcome = outcome == OUTCOME_OK ? cluster_enter(cluster, request->directory) : outcome;
    return outcome == OUTCOME_OK ? take(cluster) : outcome;
}

/* `start` and `resize` catch these for themselves. */
static enum outcome allow_interrupts(enum outcome outcome)
{
    deadline_release_signals();
    return outcome;
}

enum outcome place_start(struct cluster *cluster)
{
    static struct cluster_status status;
    status_collect(cluster, &status);
    if (strcmp(status.world_state, "running") == 0) {
        return online_if_due(cluster, world_code_check(cluster, services_welcome(cluster)));
    }
    const enum outcome outcome = online_if_due(
        cluster, world_code_check(cluster, start_cluster(cluster, START_WHILE_PROGRESS)));
    return allow_interrupts(outcome == OUTCOME_DEGRADED ? OUTCOME_OK : outcome);
}

/* Programs take about as much memory again as their images. */
enum outcome place_make_room(struct cluster *cluster, uint64_t bytes, uint64_t free_bytes)
{
    const unsigned long long mib = bytes >> 20, free_mib = free_bytes >> 20;
    const bool is_chosen = cluster->program_mib != 0;
    if (mib == 0 || (is_chosen ? mib : 2 * mib) + COMPOSE_SPARE_MIB <= free_mib) {
        return OUTCOME_OK;
    }
    const struct resize_request request = {
        .size_mib = size_for(bytes) + (is_chosen ? cluster->world_memory_mib : 0),
        .memory_mib = cluster->memory_mib < COMPOSE_MEMORY_MIB ? COMPOSE_MEMORY_MIB : RESIZE_KEEP,
        .world_memory_mib = RESIZE_KEEP,
        .disk_mib = RESIZE_KEEP,
    };
    if (is_chosen) {
        return outcome_fail(OUTCOME_FAILED,
                            "the new files need %llu MiB, and the world has %llu free; no service "
                            "was changed; make room with: %s resize %s --size %uG",
                            mib + COMPOSE_SPARE_MIB, free_mib, command_name(), cluster->shown,
                            request.size_mib >> 10);
    }
    progress("the new files take %llu MiB, and the world has %llu free, so it grows to %u GiB", mib,
             free_mib, request.size_mib >> 10);
    return allow_interrupts(resize_cluster(cluster, &request));
}
