#include "cluster-sim/command/status/status_fields.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_control.h"
#include "cluster-sim/command/status/status_cores.h"
#include "cluster-sim/command/status/status_follow.h"
#include "cluster-sim/command/status/status_health.h"
#include "cluster-sim/command/status/status_members.h"
#include "cluster-sim/command/status/status_offline.h"
#include "cluster-sim/command/status/status_operation.h"
#include "cluster-sim/command/status/status_vlan.h"

/* A row ends after its value unless it has a metric. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

#define TABLE(...) ((struct status_fields){{__VA_ARGS__}})

/* --- Values --- */

static struct status_value number(uint64_t value, bool known)
{
    return (struct status_value){.json = json_unsigned(value, known), .sample = value};
}

static struct status_value nonzero(uint64_t value)
{
    return number(value, value != 0);
}

static struct status_value flag(bool value, bool known)
{
    return (struct status_value){.json = known ? json_boolean(value) : json_null(),
                                 .sample = value};
}

static struct status_value duration(uint64_t ms, bool known)
{
    return (struct status_value){.json = json_unsigned(ms, known), .sample = ms, .is_ms = true};
}

/* In ms since 1970; 0: unknown. */
static struct status_value timestamp(uint64_t ms)
{
    return (struct status_value){.json = json_time(ms, ms != 0), .sample = ms, .is_ms = true};
}

/* The seconds since such a time, by this machine's clock; 0 if it is in the future. */
static struct status_value age(uint64_t ms)
{
    const uint64_t now_s = (uint64_t)time(NULL);
    return number(now_s > ms / 1000 ? now_s - ms / 1000 : 0, ms != 0);
}

static struct status_value far_copy_lag(const struct cluster_status *status)
{
    uint64_t lag_ms;
    const bool is_known = status_follow_lag(status, &lag_ms);
    return duration(lag_ms, is_known);
}

static struct status_value nested(json_t *json)
{
    return (struct status_value){.json = json};
}

static struct status_value text(const char *value, bool known)
{
    return nested(json_text(value, known));
}

static struct status_value nonempty(const char *value)
{
    return text(value, value != NULL && value[0] != 0);
}

static struct status_value vlan(const char *setting)
{
    return text(setting, strcmp(setting, "none") != 0);
}

static struct status_value endpoint(const char *address, unsigned port)
{
    return nested(port != 0 ? json_sprintf("%s:%u", address, port) : json_null());
}

json_t *status_fields_to_json(struct status_fields fields)
{
    json_t *object = json_object();
    for (size_t at = 0; at < STATUS_FIELDS_MAX && fields.rows[at].value.json != NULL; at++) {
        const struct status_field *row = &fields.rows[at];
        if (row->key != NULL) {
            json_put(object, row->key, row->value.json);
        } else {
            json_decref(row->value.json);
        }
    }
    return object;
}

static struct status_value object_if(bool known, struct status_fields fields)
{
    json_t *object = status_fields_to_json(fields);
    if (!known) {
        json_decref(object);
    }
    return nested(known ? object : json_null());
}

/* --- A node --- */

static json_t *worlds_of(const struct node_status *node)
{
    json_t *worlds = json_array();
    if (node->world_name[0] != 0 && node->answered) {
        json_append(worlds, status_fields_to_json((struct status_fields){{
                                {"name", text(node->world_name, true)},
                                {"state", text(node->world_state, true)},
                                {"epoch", number(node->world_epoch, true)},
                                {"committed", number(node->world_committed, true)},
                                {"resumed", number(node->world_resumed, true)},
                                {"digest", text(node->world_digest, true)},
                            }}));
    }
    return worlds;
}

static bool is_disk_ok(const struct node_status *node)
{
    return strcmp(node->disk_state, "ok") == 0 &&
           (node->disk_health[0] == 0 || strcmp(node->disk_health, "ok") == 0);
}

static struct status_value per_day(const struct node_status *node, uint64_t count)
{
    return number(status_store_per_day(count, node->uptime_ms), node->store.has_writes);
}

struct status_fields status_node_fields(const struct cluster *cluster,
                                        const struct cluster_status *status, unsigned id)
{
    const struct node_status *node = &status->nodes[id];
    const struct node_kernel *kernel = &node->kernel;
    const struct node_store *store = &node->store;
    const bool answered = node->answered, catches_up = store->catchup_left > 0;
    uint64_t left_ms = 0;
    const bool has_estimate = status_store_left_ms(store, &left_ms);
    return (struct status_fields){{
        {"id", number(id, true)},
        {"pid", number((uint64_t)node->pid, node->pid != 0 && !node_is_bare_metal(node))},
        {"state", text(node_state_name(node->state), true)},
        {NULL, flag(node->state == NODE_UP, !node->unknown), "eidolon_node_up",
         "1 if the node takes part, as a voter or a spare."},
        {NULL, flag(status->host == id, true), "eidolon_node_runs_world",
         "1 for the node that runs the world."},
        {"reason", text(node->reason, true)},
        {"role", text(node->role, answered)},
        {"term", number(node->term, answered)},
        {"commit_index", number(node->commit_index, answered)},
        {"incarnation", text(node->incarnation, answered)},
        {"boot", number(node->boot, answered)},
        {"disk", text(node->disk_state, answered)},
        {"disk_health", nonempty(node->disk_health)},
        {NULL, flag(is_disk_ok(node), answered), "eidolon_node_disk_ok",
         "1 if the node's disk is whole, and answers as it should."},
        {"behind_ms", duration(node->behind_ms, node->behind_known), "eidolon_node_behind_seconds",
         "How old the newest state is that the node has."},
        {"time_source", nonempty(node->time_source)},
        {"voter", flag(node->voter, true)},
        {NULL, flag(node_set_has(status_voters(cluster, status), id), true), "eidolon_node_voter",
         "1 if the node counts for the quorum."},
        {"majority", flag(node->majority, true)},
        {"last_words", text(node->last_words, answered)},
        {"release", text(node->release, answered)},
        {"accelerator", nonempty(node->accelerator)},
        {"election_timeout_ms", duration(node->election_timeout_ms, node->timers_cause[0] != 0)},
        {"timers_cause", nonempty(node->timers_cause)},
        {"host", nonempty(placement_host(cluster, id))},
        {"wanted", text(member_role_name(cluster, id), true)},
        {"spare", flag(node->is_spare, true)},
        {"lead", text(member_lead_name(cluster, id), true)},
        {"generation", number(node->roster.generation, node->roster.is_known)},
        {"kernel", object_if(kernel->hash[0] != 0, TABLE({"hash", nonempty(kernel->hash)},
                                                         {"trial", flag(kernel->is_trial, true)},
                                                         {"failed", nonempty(kernel->failed)}))},
        {"watchdog",
         object_if(kernel->watchdog[0] != 0, TABLE({"state", nonempty(kernel->watchdog)},
                                                   {"device", nonempty(kernel->watchdog_device)}))},
        {"vlan", vlan(status_vlan_of_node(node))},
        {"cores_online", number(status_cores_online(node), answered), "eidolon_node_cores_online",
         "Cores that the node uses."},
        {"up_since", timestamp(node->past.up_since_ms), "eidolon_node_start_time_seconds",
         "When the node started, since 1970."},
        {"takeovers", number(node->past.takeovers, node->past.reported), "eidolon_takeovers_total",
         "Failovers to this node since it started."},
        {"free_bytes", number(node->past.free_bytes, node->past.disk_bytes != 0),
         "eidolon_node_free_bytes",
         "Space on the node's disk that neither the world nor a restore point uses."},
        {"cache_bytes", number(store->cache_bytes, store->has_paging), "eidolon_node_cache_bytes",
         "How much of the world the node's memory can hold."},
        {"resident_bytes", number(store->resident_bytes, store->has_paging),
         "eidolon_node_resident_bytes", "How much of the world the node's memory holds."},
        {"unsaved_bytes", number(store->unsaved_bytes, store->has_paging)},
        {"misses", number(store->misses, store->has_paging), "eidolon_node_misses_total",
         "Pages that the node has read on demand."},
        {"misses_per_s", number(store->misses_per_s, store->has_paging)},
        {"waiting_percent", number(store->waiting_percent, store->has_paging)},
        {NULL, duration(store->waited_ms, store->has_paging),
         "eidolon_node_miss_wait_seconds_total", "Time in which the world only waited for pages."},
        {"last_scrub", timestamp(store->scrubbed_ms)},
        {NULL, duration(store->scrubbed_ms, store->has_store),
         "eidolon_node_last_scrub_timestamp_seconds",
         "When the node's last scrub ended, since 1970; 0 if none has."},
        {"repaired_blocks", number(store->repaired, store->has_store),
         "eidolon_node_repaired_blocks_total", "Damaged blocks that the node has repaired."},
        {"lost_blocks", number(store->lost, store->has_store), "eidolon_node_lost_blocks_total",
         "Damaged blocks that the node could not repair."},
        {"damaged_blocks", number(store->damaged, store->has_store), "eidolon_node_damaged_blocks",
         "Blocks that are damaged now, and have no good copy."},
        {"written_bytes", number(store->written_bytes, store->has_writes),
         "eidolon_node_written_bytes_total", "Bytes that the node has written to its disk."},
        {"flushes", number(store->flushes, store->has_writes), "eidolon_node_flushes_total",
         "Flushes of the node's disk."},
        {"written_bytes_per_day", per_day(node, store->written_bytes),
         "eidolon_node_written_bytes_per_day", "Bytes written in a day, on average."},
        {"flushes_per_day", per_day(node, store->flushes), "eidolon_node_flushes_per_day",
         "Flushes in a day, on average."},
        {"catchup_done_bytes", number(store->catchup_done * ABI_PAGE_BYTES, catches_up)},
        {"catchup_left_bytes", number(store->catchup_left * ABI_PAGE_BYTES, catches_up)},
        {"catchup_left_ms", duration(left_ms, has_estimate)},
        {"host_free_bytes", number(node->space.free_bytes, node->space.size_bytes != 0),
         "eidolon_host_free_bytes", "Free space beside the node's disk image."},
        {"worlds", nested(worlds_of(node))},
    }};
}

/* --- The world --- */

const char *status_world_address(const struct cluster *cluster)
{
    static char written[INET_ADDRSTRLEN];
    uint8_t address[4];
    cluster_world_address(cluster, address);
    return inet_ntop(AF_INET, address, written, sizeof written);
}

static json_t *processes_of(const struct system_look *look)
{
    json_t *processes = json_array();
    for (unsigned at = 0; at < look->count; at++) {
        json_t *process = json_append_object(processes);
        json_put(process, "id", json_integer(look->programs[at].id));
        json_put(process, "name", json_text(look->programs[at].name, true));
        json_put(process, "memory", json_unsigned(look->programs[at].bytes, true));
    }
    return processes;
}

static struct status_value failed_services(const struct system_look *look)
{
    json_t *names = look->failures == FAILURES_REPORTED ? json_array() : json_null();
    for (unsigned at = 0; json_is_array(names) && at < look->failed_named; at++) {
        json_append(names, json_text(look->failed[at], true));
    }
    return nested(names);
}

/* Without an answer of the world, its notice has the number unless that is 0. */
static struct status_value failed_count(const struct system_look *look,
                                        const struct node_status *host)
{
    unsigned count = 0;
    for (unsigned at = 0; at < host->notice_count; at++) {
        (void)sscanf(host->notices[at].text, CONDITION_FAILED_NOTICE "%9u", &count);
    }
    return look->failures == FAILURES_REPORTED ? number(look->failed_count, true) : nonzero(count);
}

struct status_fields status_world_fields(const struct cluster *cluster,
                                         const struct cluster_status *status)
{
    const struct node_status *host = &status->nodes[status->host]; /* zeros if there is none */
    const struct world_health *health = &host->health;
    const struct system_look *look = &status->system;
    const struct world_copies copies = status_store_copies(cluster, status);
    const char *address = status_world_address(cluster);
    const bool has_memory = host->past.memory_bytes != 0, has_health = health->isolation[0] != 0;
    const bool is_isolated = status_is_isolated(health);
    const char *unisolated = strcmp(health->isolation, "off") == 0 ? "off" : "none";
    const char *last_alarm;
    const unsigned failed_alarms = status_conditions_failed_alarms(host, &last_alarm);
    return (struct status_fields){{
        {"name", text("main", true)},
        {"host", nonzero(status->host)},
        {"epoch", number(host->world_epoch, status->host != 0)},
        {"state", text(status->world_state, true)},
        {"reason", text(status->world_reason, true)},
        {"memory_used", number(host->past.memory_used, has_memory),
         "eidolon_world_memory_used_bytes", "Memory that the world uses."},
        {"memory", nonzero(host->past.memory_bytes), "eidolon_world_memory_bytes",
         "Memory that the world has."},
        {"copies", number(copies.count, copies.known), "eidolon_world_copies",
         "Nodes that hold the current world."},
        {"copies_short_ms", duration(copies.short_ms, copies.known),
         "eidolon_world_copies_short_seconds", "For how long at least a copy has been missing."},
        {"copies_left_ms", duration(copies.left_ms, copies.left_known),
         "eidolon_world_copies_left_seconds", "Estimated time until all nodes hold the world."},
        {"address", text(address, true)},
        {"network", text(hosts_reach_text(status_reach(cluster, status)), true)},
        {"vlan", vlan(status_vlan_of_world(cluster, status))},
        {"cores", number(status_cores_configured(cluster, status), true),
         "eidolon_cores_configured", "The cluster's number of cores for each node."},
        {"cpus", nonzero(look->cpus)},
        {"waits_for_cpu", flag(look->waits_for_cpu, look->cpus != 0), "eidolon_world_waits_for_cpu",
         "1 if programs would gain from more cores."},
        {"program", text(cluster->world_program == BOOT_WORLD_LINUX ? "linux" : "python", true)},
        {"system",
         text(look->state == SYSTEM_THERE ? "there" : "missing", look->state != SYSTEM_UNKNOWN)},
        {"code", text(system_look_has_earlier_code(look) ? "earlier" : "current",
                      look->state != SYSTEM_UNKNOWN)},
        {"python_minor", nonzero(look->python_minor)},
        {"python_lacks_fixes",
         flag(look->python_is_due || look->python_outdated > 0, look->python_minor != 0)},
        {"memory_files", number(look->files_bytes, look->memory_reported)},
        {"memory_programs", number(look->programs_bytes, look->memory_reported)},
        {"memory_own", number(look->own_bytes, look->memory_reported)},
        {"memory_free", number(look->free_bytes, look->memory_reported)},
        {"processes", nested(processes_of(look))},
        {"boots", nonzero(look->boots)},
        {"boot_state", text(look->boot_state, look->boots != 0)},
        {"service_manager", text(look->manager, look->boots != 0)},
        {"failed_services", failed_services(look)},
        {NULL, failed_count(look, host), "eidolon_world_failed_services",
         "Units and containers that have failed."},
        {"failed_alarms", number(failed_alarms, status->host != 0), "eidolon_world_failed_alarms",
         "Alarms of Python objects that have failed, and were neither repeated nor cancelled."},
        {"isolation", text(is_isolated ? "on" : unisolated, status->host != 0)},
        {"isolation_method", text(health->isolation, is_isolated)},
        {"hangs", flag(health->stalled_ms >= STATUS_HANGS_MS, has_health)},
        {"exhausted", text(health->exhausted, has_health)},
        {"throttled", text(health->throttled, health->throttled_pid != 0)},
        {"throttled_pid", nonzero(health->throttled_pid)},
        {"damaged_ms", nonzero(health->damaged_ms)},
        {"objects_lost_ms", nonzero(health->objects_lost_ms)},
        {"objects_restore_point", nonzero(health->objects_point)},
        {"attach", endpoint("127.0.0.1", status->attach_port)},
        {"ssh", placement_of(cluster)->has_world_address ? endpoint(address, COMMAND_WORLD_SSH_PORT)
                                                         : endpoint("127.0.0.1", status->ssh_port)},
        {"control", nested(host->answered ? status_control_json(host) : json_null())},
    }};
}

/* --- The cluster --- */

static json_t *nodes_of(const struct cluster *cluster, const struct cluster_status *status)
{
    json_t *nodes = json_array();
    FOR_EACH_NODE (id, status->only == 0 ? cluster->members : node_set_of(status->only)) {
        json_append(nodes, status_fields_to_json(status_node_fields(cluster, status, id)));
    }
    return nodes;
}

static struct status_value all_failovers(const struct cluster_status *status)
{
    uint64_t count = 0;
    bool reported = false;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        count += status->nodes[node].past.takeovers;
        reported |= status->nodes[node].past.reported;
    }
    return number(count, reported);
}

struct status_fields status_cluster_fields(const struct cluster *cluster,
                                           const struct cluster_status *status)
{
    const struct roster_report *roster = status_newest_roster(status);
    const uint64_t generation = status_generation(cluster, status);
    const bool is_changing = status_is_changing(status) || cluster->leaving != 0;
    const unsigned to = status_past_last(status);
    const struct node_past *last = &status->nodes[to].past;
    const struct node_past *leader = &status->nodes[status->leader].past;
    json_t *world = status_fields_to_json(status_world_fields(cluster, status));
    return (struct status_fields){{
        {"state", text(cluster_state_name(status->state), true)},
        {"switch", text(status->background_alive ? "up" : "down", true)},
        {"faults", text(status->faults, true)},
        {"nodes", nested(nodes_of(cluster, status))},
        {"worlds", nested(json_pack("[o]", world))},
        {"roster", object_if(true, TABLE({"generation", number(generation, true)},
                                         {"keys", number(roster->keys, roster->is_known)},
                                         {"changing", flag(is_changing, status->leader != 0)}))},
        {NULL, number(generation, true), "eidolon_roster_generation",
         "How often members or keys have changed."},
        {"takeovers", all_failovers(status)},
        {"last_takeover",
         object_if(to != 0, TABLE({"to", nonzero(to)}, {"from", number(last->takeover_from, true)},
                                  {"time", timestamp(last->takeover_ms)},
                                  {"waited_ms", duration(last->takeover_waited_ms, true)}))},
        {NULL, timestamp(last->takeover_ms), "eidolon_last_takeover_timestamp_seconds",
         "Time of the last failover, since 1970."},
        {NULL, duration(last->takeover_waited_ms, to != 0), "eidolon_last_takeover_wait_seconds",
         "How long clients waited at the last failover."},
        {"last_backup", timestamp(status->backup_ms), "eidolon_last_backup_timestamp_seconds",
         "When the last backup was made, since 1970; its age is time() less this."},
        {"last_backup_age_s", age(status->backup_ms), "eidolon_last_backup_age_seconds",
         "Time since the last backup."},
        {"far_copy_behind_ms", far_copy_lag(status), "eidolon_far_copy_behind_seconds",
         "At least the age of the oldest commit that `backup --follow` has not had confirmed."},
        {"lost_restore_points", number(leader->lost_points, leader->disk_bytes != 0),
         "eidolon_lost_restore_points",
         "Named and undo restore points that are on no disk, and not yet dropped."},
        {"oldest_restore_point", timestamp(leader->oldest_point_ms)},
        {NULL, age(leader->oldest_point_ms), "eidolon_oldest_restore_point_age_seconds",
         "How far back the world can be rewound."},
        {"operation", nested(status_operation_json(status))},
        {NULL, flag(status->operation.holder != 0, true), "eidolon_operation_running",
         "1 while a command such as `upgrade` changes the cluster."},
        {"conditions", nested(status_conditions_json(cluster, status))},
    }};
}
