#include "cluster-sim/command/nodes/node_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <sodium.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/abi/cores.h"
#include "replicate/agent/member.h"

enum { BASE64 = sodium_base64_VARIANT_ORIGINAL };

static struct background_call calls[COMMAND_NODES_MAX];

/* --- By the agent --- */

static bool decode(const struct background_call *call, struct agent_settings *settings)
{
    static const char key[] = "data ";
    const char *text = call->text + strlen(key);
    size_t bytes = 0;
    *settings = (struct agent_settings){0};
    return call->status == STATUS_OK && strncmp(call->text, key, strlen(key)) == 0 &&
           sodium_base642bin((uint8_t *)settings, sizeof *settings, text, strcspn(text, "\n"), NULL,
                             &bytes, NULL, BASE64) == 0 &&
           bytes == sizeof *settings;
}

static enum outcome fail_request(unsigned node, const char *what)
{
    return outcome_fail(OUTCOME_FAILED, "cannot %s the settings of node %u: %s", what, node,
                        calls->sentence);
}

enum outcome node_settings_ask(const struct cluster *cluster, unsigned node,
                               struct agent_settings *settings)
{
    TRY(background_process_need(cluster));
    if (node_request(calls, node, COMMAND_AGENT_END_MS, "agent settings all") != STATUS_OK) {
        return fail_request(node, "read");
    }
    return decode(calls, settings)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "node %u has settings of another format; use its agent's release",
                              node);
}

enum outcome node_settings_take(struct cluster *cluster, unsigned node)
{
    struct agent_settings own = {0};
    TRY(node_settings_ask(cluster, node, &own));
    cluster->world_memory_mib = own.world_mib;
    cluster->program_mib = own.program_mib;
    cluster->disk_mib = own.disk_mib;
    cluster->cores = own.cores;
    cluster->cpu_level = own.cpu_level;
    cluster->memory_mib = MAX(cluster->memory_mib, sizes_memory_mib_least(cluster));
    return hosts_take_network(&cluster->hosts, own.world_address, &own.network)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "node %u reports an invalid network", node);
}

static enum status configure(unsigned node, const struct agent_change *change)
{
    char text[2 * sizeof *change];
    sodium_bin2base64(text, sizeof text, (const uint8_t *)change, sizeof *change, BASE64);
    const enum status status =
        node_request(calls, node, COMMAND_AGENT_END_MS, "agent configure %s", text);
    explicit_bzero(text, sizeof text);
    return status;
}

enum outcome node_settings_send(const struct cluster *cluster, unsigned node,
                                const struct agent_change *change)
{
    TRY(background_process_need(cluster));
    return configure(node, change) == STATUS_OK ? OUTCOME_OK : fail_request(node, "change");
}

enum outcome node_settings_try(unsigned node, struct agent_change change, const char *verb)
{
    change.wanted.is_dry_run = 1;
    if (configure(node, &change) != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED, "%s refused: node %u: %s; nothing was changed", verb,
                            node, calls->sentence);
    }
    if (strstr(calls->text, "staging short\n") != NULL) {
        progress("warning: with these sizes, the disk of node %u has too little room left for "
                 "`recover` of a full world; keep backups, or give the machine a larger disk",
                 node);
    }
    return OUTCOME_OK;
}

/* A higher CPU level stays: another directory may have raised it. */
static struct agent_settings with_sizes(struct agent_settings own, const struct cluster *sizes,
                                        unsigned node)
{
    own.world_mib = sizes->world_memory_mib;
    own.program_mib = sizes->program_mib;
    own.disk_mib = sizes->disk_mib;
    own.cores = cluster_cores(sizes);
    own.cpu_level = own.cpu_level < sizes->cpu_level ? (uint8_t)sizes->cpu_level : own.cpu_level;
    own.memory_mib = own.memory_mib != 0 ? cluster_node_memory_mib(sizes, node) : 0;
    return own;
}

enum outcome node_settings_plan_resize(const struct cluster *sizes, unsigned node,
                                       struct agent_change *change)
{
    TRY(node_settings_ask(sizes, node, &change->read));
    change->wanted = with_sizes(change->read, sizes, node);
    change->wanted.resizes = 1;
    return OUTCOME_OK;
}

enum status node_settings_check_sizes(const struct cluster *cluster, unsigned node)
{
    struct agent_settings own;
    if (node_request(calls, node, COMMAND_AGENT_END_MS, "agent settings all") != STATUS_OK ||
        !decode(calls, &own)) {
        return STATUS_STALE;
    }
    const struct agent_settings wanted = with_sizes(own, cluster, node);
    return !own.lacks_sizes && memcmp(&own, &wanted, sizeof own) == 0 ? STATUS_OK : STATUS_STALE;
}

/* --- By the directory --- */

static int read_files(const struct cluster *cluster, unsigned node, struct agent_settings *settings)
{
    char path[NODE_PATH_BYTES];
    struct node_module module;
    int error = secrets_prepare();
    error = error != 0 ? error : node_module_read(node, &module);
    if (error == 0) {
        *settings = member_settings(&module.parts);
        settings->disk_mib = cluster->disk_mib;
        settings->memory_mib = cluster_node_memory_mib(cluster, node);
        settings->cores_limit = cluster->member[node - 1].cores;
        settings->cpu_level_max = accel_cpu_level_max(cluster);
        settings->needs_restart =
            access(node_path(path, node, CHANGED_FILE), F_OK) == 0 && qemu_running(node, NULL);
    }
    explicit_bzero(&module, sizeof module);
    return error;
}

enum outcome node_settings_read(const struct cluster *cluster, unsigned node,
                                struct agent_settings *settings)
{
    const int error = read_files(cluster, node, settings);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED,
                                     "cannot read %s/node%u/boot.conf: %s; restore it from a copy",
                                     cluster->shown, node,
                                     error == EINVAL ? "it is damaged" : strerror(error));
}

enum outcome node_settings_compare(const struct cluster *cluster, unsigned node,
                                   const struct agent_change *change)
{
    struct agent_settings now;
    TRY(node_settings_read(cluster, node, &now));
    return memcmp(&now, &change->read, sizeof now) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "another command has changed node %u; run this one again", node);
}

/* --- All nodes --- */

/* Among equals the last one counts, which is an agent's. But hosts may lack a time server that was
 * set while no agent answered. */
static void note_newest(struct settings_survey *survey, const struct agent_settings *settings)
{
    struct agent_settings *newest = &survey->newest;
    const struct time_server server = newest->time_server;
    const bool is_equal = settings->network.revision == newest->network.revision;
    if (newest->heartbeat_ms == 0) {
        *newest = *settings;
    } else if (settings->network.revision >= newest->network.revision) {
        member_copy_shared(newest, settings);
        newest->time_server = is_equal && settings->memory_mib != 0 ? server : newest->time_server;
    }
}

static void ask_agents(node_set nodes, struct settings_survey *survey)
{
    node_request_all(calls, nodes, COMMAND_MANAGEMENT_DEADLINE_MS, "agent settings all");
    FOR_EACH_NODE (node, nodes) {
        if (decode(&calls[node - 1], &survey->of[node])) {
            survey->answered |= node_set_of(node);
            note_newest(survey, &survey->of[node]);
        } else {
            survey->of[node] = (struct agent_settings){0};
        }
    }
}

void node_settings_survey(const struct cluster *cluster, node_set nodes,
                          struct settings_survey *survey)
{
    const bool has_agents = placement_of(cluster)->has_agents;
    uint64_t oldest = UINT64_MAX;
    *survey = (struct settings_survey){0};
    FOR_EACH_NODE (node, cluster->members) {
        struct agent_settings own;
        if (read_files(cluster, node, &own) != 0) {
            continue;
        }
        note_newest(survey, &own);
        oldest = own.network.revision < oldest ? own.network.revision : oldest;
        if (!has_agents && node_set_has(nodes, node)) {
            survey->of[node] = own;
            survey->answered |= node_set_of(node);
        }
    }
    const struct agent_settings here = survey->newest;
    ask_agents(has_agents ? nodes : 0, survey);
    const uint64_t newest = survey->newest.network.revision;
    /* A stored directory may have a revision without its timers. */
    survey->directory_lags =
        oldest < newest || (newest != 0 && member_needs_restart(&here, &survey->newest));
    FOR_EACH_NODE (node, survey->answered) {
        const struct agent_settings *own = &survey->of[node];
        if (own->accel != 0 && own->accel - 1 <= ACCEL_AUTO) {
            survey->accels |= 1u << (own->accel - 1);
        }
        if (own->network.revision < newest || (newest != 0 && own->needs_restart)) {
            survey->lagging |= node_set_of(node);
        }
    }
}

node_set node_settings_reachable(const struct cluster *cluster, const struct cluster_status *status)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        nodes |= about->host_silent || about->bundle_waits ? 0 : node_set_of(node);
    }
    return nodes;
}

enum outcome node_settings_require_address(const struct cluster *cluster, node_set nodes)
{
    struct settings_survey survey;
    node_settings_survey(cluster, 0, &survey);
    if (survey.newest.network.revision != 0) {
        node_settings_survey(cluster, nodes, &survey);
    }
    FOR_EACH_NODE (node, survey.answered) {
        const struct boot_network *own = &survey.of[node].network, *newest = &survey.newest.network;
        if (own->revision < newest->revision && own->history != newest->history) {
            return outcome_fail(OUTCOME_FAILED,
                                "node %u has missed a change of the world's address, so nothing "
                                "was started; finish it: %s network set %s",
                                node, command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* --- Updating the directory --- */

static int write_bundle(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    return bundle_write(cluster, node, node_path(path, node, "kernel.elf"));
}

/* A local node has no agent that remembers the need for a restart. */
static int write_shared(const struct cluster *cluster, unsigned node,
                        const struct agent_settings *settings)
{
    char path[NODE_PATH_BYTES];
    struct node_module module;
    int error = node_module_read(node, &module);
    struct agent_settings own = member_settings(&module.parts);
    if (error == 0 && !placement_of(cluster)->has_agents && member_needs_restart(&own, settings)) {
        error = file_write(node_path(path, node, CHANGED_FILE), "", 0);
    }
    member_copy_shared(&own, settings);
    member_put_shared(&module.parts, &own);
    error = error != 0 ? error : node_module_write(&module);
    explicit_bzero(&module, sizeof module);
    return error;
}

static enum outcome write_nodes(const struct cluster *cluster,
                                const struct agent_settings *settings)
{
    char path[NODE_PATH_BYTES];
    FOR_EACH_NODE (node, cluster->members) {
        int error = write_shared(cluster, node, settings);
        if (error == 0 && placement_of(cluster)->has_agents) {
            error = write_bundle(cluster, node);
        }
        TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, node_path(path, node, ""), error));
    }
    return OUTCOME_OK;
}

enum outcome node_settings_keep(struct cluster *cluster, const struct agent_settings *settings)
{
    if (!placement_of(cluster)->has_agents) {
        return write_nodes(cluster, settings);
    }
    const bool moves = memcmp(cluster->hosts.world_address, settings->world_address,
                              sizeof settings->world_address) != 0;
    if (!hosts_take_network(&cluster->hosts, settings->world_address, &settings->network)) {
        return outcome_fail(OUTCOME_FAILED, "a node reports an invalid network; %s is unchanged",
                            cluster->shown);
    }
    /* It connects to the address that it started with. */
    if (moves && !background_process_end()) {
        return outcome_fail(OUTCOME_FAILED, "the background process of %s does not end",
                            cluster->shown);
    }
    const int error = cluster_write(cluster, "cluster");
    TRY(error == 0 ? write_nodes(cluster, settings) : files_fail_write(cluster, "cluster", error));
    return moves ? background_process_restart(cluster) : OUTCOME_OK;
}

/* Do all nodes that answer have the same sizes, which could follow the cluster's? Without a higher
 * revision, most must answer. */
static bool find_new_sizes(const struct cluster *cluster, const struct settings_survey *survey,
                           bool is_thorough, struct cluster *sizes)
{
    const struct agent_settings *first = &survey->of[node_set_next(survey->answered, 0)];
    unsigned memory_mib = 0;
    const bool is_revised = survey->directory_lags && first->network.revision != 0 &&
                            first->network.revision == survey->newest.network.revision;
    bool agree =
        is_revised || (is_thorough && node_set_is_majority(survey->answered, cluster->members));
    FOR_EACH_NODE (node, survey->answered) {
        const struct agent_settings *own = &survey->of[node];
        agree &= memcmp(own, first, offsetof(struct agent_settings, needs_restart)) == 0;
        agree &= own->cpu_level == first->cpu_level || cluster->cpu_level == BOOT_CPU_V3;
        if (own->memory_mib != 0 && cluster->member[node - 1].memory_mib == 0) {
            agree &= memory_mib == 0 || memory_mib == own->memory_mib;
            memory_mib = own->memory_mib;
        }
    }
    *sizes = *cluster;
    sizes->world_memory_mib = first->world_mib;
    sizes->program_mib = first->program_mib;
    sizes->disk_mib = first->disk_mib;
    sizes->cores = first->cores;
    sizes->cpu_level = first->cpu_level == BOOT_CPU_V3 ? BOOT_CPU_V3 : cluster->cpu_level;
    sizes->memory_mib = memory_mib != 0 ? memory_mib : sizes->memory_mib;
    bool is_same =
        sizes->world_memory_mib == cluster->world_memory_mib &&
        sizes->cpu_level == cluster->cpu_level && sizes->program_mib == cluster->program_mib &&
        sizes->disk_mib == cluster->disk_mib && cluster_cores(sizes) == cluster_cores(cluster) &&
        sizes->memory_mib == cluster->memory_mib;
    /* Another directory may have finished a `resize` that began here. */
    FOR_EACH_NODE (node, is_revised ? cluster->members : 0) {
        struct agent_settings own;
        is_same &= read_files(cluster, node, &own) == 0 &&
                   memcmp(&own, first, offsetof(struct agent_settings, needs_restart)) == 0;
    }
    if (!agree || is_same || first->world_mib < cluster->world_memory_mib ||
        first->disk_mib < cluster->disk_mib || first->cores > ABI_CORES_MAX) {
        return false;
    }
    if (memory_mib == 0 && sizes->memory_mib < sizes_memory_mib_least(sizes)) {
        sizes->memory_mib = sizes_memory_mib_least(sizes);
    }
    return (is_revised || !operation_is_unfinished(cluster, survey->answered, OPERATION_SIZES)) &&
           sizes_check(sizes) == OUTCOME_OK;
}

/* DIR/cluster comes last, so the next refresh repeats an interrupted one. */
enum outcome node_settings_keep_sizes(struct cluster *cluster, const struct cluster *sizes)
{
    int error = 0;
    FOR_EACH_NODE (node, cluster->members) {
        error = error != 0 ? error : grow_boot_configuration(sizes, node);
        error = error != 0 ? error : write_bundle(sizes, node);
    }
    error = error != 0 ? error : cluster_write(sizes, "cluster");
    TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, "cluster", error));
    *cluster = *sizes;
    return OUTCOME_OK;
}

enum outcome node_settings_note_accel(const struct cluster *cluster)
{
    const char *name = accel_name(cluster->accel);
    const int error = file_write(HOSTS_ACCEL_FILE, name, strlen(name));
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, HOSTS_ACCEL_FILE, error);
}

static bool is_accel_noted(const struct cluster *cluster)
{
    char name[16];
    return file_read(HOSTS_ACCEL_FILE, name, sizeof name, NULL) == 0 &&
           strcmp(name, accel_name(cluster->accel)) == 0;
}

/* DIR/cluster comes first: if the note is then missing, both agree with the hosts. */
static enum outcome keep_accel(struct cluster *cluster, unsigned accel)
{
    if (accel != cluster->accel) {
        cluster->accel = accel;
        const int error = cluster_write(cluster, "cluster");
        TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, "cluster", error));
        progress("%s now has `accel %s`, as its hosts have", cluster->shown, accel_name(accel));
    }
    return node_settings_note_accel(cluster);
}

void node_settings_refresh(struct cluster *cluster, const struct cluster_status *status,
                           bool is_thorough)
{
    static struct cluster sizes, latest;
    struct settings_survey survey;
    if (!placement_of(cluster)->has_agents || monitor_is_here()) {
        return;
    }
    node_settings_survey(cluster, node_settings_reachable(cluster, status), &survey);
    if (is_thorough && survey.lagging != 0) {
        progress("node %u does not use the latest settings yet; unless that command is still "
                 "running: %s network set %s",
                 node_set_next(survey.lagging, 0), command_name(), cluster->shown);
    }
    const bool has_new_sizes = find_new_sizes(cluster, &survey, is_thorough, &sizes);
    /* An edit is neither noted nor the hosts', and waits for `deploy`. */
    const unsigned accel = survey.accels != 0 ? (unsigned)__builtin_ctz(survey.accels) : 0;
    const bool has_new_accel = survey.accels == 1u << accel &&
                               node_set_is_majority(survey.answered, cluster->members) &&
                               is_accel_noted(cluster) != (accel == cluster->accel);
    if (!has_new_sizes && !has_new_accel && !survey.directory_lags) {
        return;
    }
    /* An operation updates the directory itself. */
    const int lock = open(OPERATION_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) {
        return;
    }
    if (flock(lock, LOCK_EX | LOCK_NB) == 0 && cluster_read(&latest, ".") &&
        latest.generation == cluster->generation) {
        if (has_new_accel && keep_accel(cluster, accel) == OUTCOME_OK) {
            sizes.accel = accel;
        }
        if (has_new_sizes && node_settings_keep_sizes(cluster, &sizes) == OUTCOME_OK) {
            progress("%s had other sizes than its nodes, and now has theirs; only `resize` changes "
                     "them",
                     cluster->shown);
        }
        if (survey.directory_lags && node_settings_keep(cluster, &survey.newest) == OUTCOME_OK) {
            progress("%s had older settings than its nodes, and now has theirs", cluster->shown);
        }
    }
    close(lock);
}
