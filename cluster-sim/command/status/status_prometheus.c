/* `status -o prometheus`: the text format 0.0.4. Unknown values have no sample. Times are
 * timestamps, not ages, so that a stale file can be recognized. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/names.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_cores.h"
#include "cluster-sim/command/status/status_members.h"
#include "cluster-sim/command/status/status_print.h"

/* What samples of this cluster bear. */
static const struct cluster *about;

static void print_text(const char *text)
{
    while (*text != 0) {
        size_t bytes = name_character_bytes(text);
        if (bytes == 0) {
            printf("\xef\xbf\xbd"); /* U+FFFD */
        } else if (*text == '\n') {
            printf("\\n");
        } else {
            printf("%s%.*s", *text == '\\' || *text == '"' ? "\\" : "", (int)bytes, text);
        }
        text += bytes == 0 ? 1 : bytes;
    }
}

static void metric(const char *name, const char *type, const char *help)
{
    printf("# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/* `node` 0: of the whole cluster. */
static void begin(const char *name, unsigned node)
{
    const char *directory = strrchr(about->directory, '/');
    printf("%s{cluster=\"", name);
    print_text(directory != NULL ? directory + 1 : about->directory);
    if (node != 0) {
        printf("\",node=\"%u", node);
    }
    const char *host = node != 0 ? placement_host(about, node) : NULL;
    if (host != NULL) {
        printf("\",host=\"");
        print_text(host);
    }
}

static void sample(const char *name, unsigned node, uint64_t value)
{
    begin(name, node);
    printf("\"} %llu\n", (unsigned long long)value);
}

static void sample_seconds(const char *name, unsigned node, uint64_t ms)
{
    begin(name, node);
    printf("\"} %llu.%03u\n", (unsigned long long)(ms / 1000), (unsigned)(ms % 1000));
}

static void print_time(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    metric("eidolon_status_timestamp_seconds", "gauge",
           "When these figures were collected, since 1970; their age is time() less this.");
    sample_seconds("eidolon_status_timestamp_seconds", 0,
                   (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000);
}

static void print_state(const struct cluster_status *status)
{
    metric("eidolon_state", "gauge", "1 for the state that the cluster is in.");
    for (enum cluster_state state = CLUSTER_OK; state <= CLUSTER_STOPPED; state++) {
        begin("eidolon_state", 0);
        printf("\",state=\"%s\"} %d\n", cluster_state_name(state), status->state == state);
    }
}

static void print_conditions(const struct cluster_status *status)
{
    metric("eidolon_condition", "gauge", "1 if the node reports this fault; `status` has advice.");
    FOR_EACH_NODE (node, about->members) {
        for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
            const bool is_raised = status->nodes[node].conditions[kind].text[0] != 0;
            if (is_raised || status->nodes[node].answered) {
                begin("eidolon_condition", node);
                printf("\",kind=\"%s\"} %d\n", condition_types[kind].name, is_raised);
            }
        }
    }
}

static void print_members(const struct cluster_status *status)
{
    metric("eidolon_roster_generation", "gauge", "How often members or keys have changed.");
    sample("eidolon_roster_generation", 0, status_generation(about, status));
    metric("eidolon_node_voter", "gauge", "1 if the node counts for the quorum.");
    FOR_EACH_NODE (node, about->members) {
        sample("eidolon_node_voter", node, node_set_has(status_voters(about, status), node));
    }
    metric("eidolon_node_info", "gauge", "The node's wanted role, and whether it should lead.");
    FOR_EACH_NODE (node, about->members) {
        begin("eidolon_node_info", node);
        printf("\",wanted=\"%s\",lead=\"%s\"} 1\n", member_role_name(about, node),
               member_lead_name(about, node));
    }
}

static void print_nodes(const struct cluster_status *status)
{
    metric("eidolon_node_up", "gauge", "1 if the node takes part, as a voter or a spare.");
    FOR_EACH_NODE (node, about->members) {
        if (!status->nodes[node].unknown) {
            sample("eidolon_node_up", node, status->nodes[node].state == NODE_UP);
        }
    }
    metric("eidolon_node_runs_world", "gauge", "1 for the node that runs the world.");
    FOR_EACH_NODE (node, about->members) {
        sample("eidolon_node_runs_world", node, status->host == node);
    }
    metric("eidolon_node_behind_seconds", "gauge",
           "How old the newest state is that the node has.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].behind_known) {
            sample_seconds("eidolon_node_behind_seconds", node, status->nodes[node].behind_ms);
        }
    }
    metric("eidolon_node_disk_ok", "gauge",
           "1 if the node's disk is whole, and answers as it should.");
    FOR_EACH_NODE (node, about->members) {
        const struct node_status *one = &status->nodes[node];
        if (one->answered) {
            sample("eidolon_node_disk_ok", node,
                   strcmp(one->disk_state, "ok") == 0 &&
                       (one->disk_health[0] == 0 || strcmp(one->disk_health, "ok") == 0));
        }
    }
}

static void print_cores(const struct cluster_status *status)
{
    metric("eidolon_cores_configured", "gauge", "The cluster's number of cores for each node.");
    sample("eidolon_cores_configured", 0, status_cores_configured(about, status));
    metric("eidolon_node_cores_online", "gauge", "Cores that the node uses.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].answered) {
            sample("eidolon_node_cores_online", node, status_cores_online(&status->nodes[node]));
        }
    }
    if (status->system.cpus != 0) {
        metric("eidolon_world_waits_for_cpu", "gauge", "1 if programs would gain from more cores.");
        sample("eidolon_world_waits_for_cpu", 0, status->system.waits_for_cpu);
    }
}

static void print_past(const struct cluster_status *status)
{
    unsigned last = status_past_last(status);
    metric("eidolon_node_start_time_seconds", "gauge", "When the node started, since 1970.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].past.up_since_ms != 0) {
            sample_seconds("eidolon_node_start_time_seconds", node,
                           status->nodes[node].past.up_since_ms);
        }
    }
    metric("eidolon_takeovers_total", "counter", "Failovers to this node since it started.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].past.reported) {
            sample("eidolon_takeovers_total", node, status->nodes[node].past.takeovers);
        }
    }
    if (last != 0) {
        const struct node_past *past = &status->nodes[last].past;
        metric("eidolon_last_takeover_timestamp_seconds", "gauge",
               "Time of the last failover, since 1970.");
        sample_seconds("eidolon_last_takeover_timestamp_seconds", 0, past->takeover_ms);
        metric("eidolon_last_takeover_wait_seconds", "gauge",
               "How long clients waited at the last failover.");
        sample_seconds("eidolon_last_takeover_wait_seconds", 0, past->takeover_waited_ms);
    }
    if (status->backup_ms != 0) {
        metric("eidolon_last_backup_timestamp_seconds", "gauge",
               "When the last backup was made, since 1970; its age is time() less this.");
        sample_seconds("eidolon_last_backup_timestamp_seconds", 0, status->backup_ms);
        metric("eidolon_last_backup_age_seconds", "gauge", "Time since the last backup.");
        sample("eidolon_last_backup_age_seconds", 0, status_past_age_s(status->backup_ms));
    }
    const uint64_t oldest_ms = status->nodes[status->leader].past.oldest_point_ms;
    if (oldest_ms != 0) {
        metric("eidolon_oldest_restore_point_age_seconds", "gauge",
               "How far back the world can be rewound.");
        sample("eidolon_oldest_restore_point_age_seconds", 0, status_past_age_s(oldest_ms));
    }
}

static void print_room(const struct cluster_status *status)
{
    metric("eidolon_node_free_bytes", "gauge",
           "Space on the node's disk that neither the world nor a restore point uses.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].past.disk_bytes != 0) {
            sample("eidolon_node_free_bytes", node, status->nodes[node].past.free_bytes);
        }
    }
    metric("eidolon_host_free_bytes", "gauge", "Free space beside the node's disk image.");
    FOR_EACH_NODE (node, about->members) {
        if (status->nodes[node].space.size_bytes != 0) {
            sample("eidolon_host_free_bytes", node, status->nodes[node].space.free_bytes);
        }
    }
    const struct node_past *leader = &status->nodes[status->leader].past;
    if (leader->disk_bytes != 0) {
        metric("eidolon_lost_restore_points", "gauge",
               "Named and undo restore points that are on no disk, and not yet dropped.");
        sample("eidolon_lost_restore_points", 0, leader->lost_points);
    }
}

static const struct store_metric {
    const char *name, *type, *help;
    size_t offset;
    void (*print)(const char *name, unsigned node, uint64_t value);
} store_metrics[] = {
    {"eidolon_node_cache_bytes", "gauge", "How much of the world the node's memory can hold.",
     offsetof(struct node_store, cache_bytes), sample},
    {"eidolon_node_resident_bytes", "gauge", "How much of the world the node's memory holds.",
     offsetof(struct node_store, resident_bytes), sample},
    {"eidolon_node_misses_total", "counter", "Pages that the node has read on demand.",
     offsetof(struct node_store, misses), sample},
    {"eidolon_node_miss_wait_seconds_total", "counter",
     "Time in which the world only waited for pages.", offsetof(struct node_store, waited_ms),
     sample_seconds},
    {"eidolon_node_repaired_blocks_total", "counter", "Damaged blocks that the node has repaired.",
     offsetof(struct node_store, repaired), sample},
    {"eidolon_node_lost_blocks_total", "counter", "Damaged blocks that the node could not repair.",
     offsetof(struct node_store, lost), sample},
    {"eidolon_node_damaged_blocks", "gauge", "Blocks that are damaged now, and have no good copy.",
     offsetof(struct node_store, damaged), sample},
    {"eidolon_node_last_scrub_timestamp_seconds", "gauge",
     "When the node's last scrub ended, since 1970; 0 if none has.",
     offsetof(struct node_store, scrubbed_ms), sample_seconds},
};

static void print_storage(const struct cluster_status *status)
{
    for (size_t at = 0; at < sizeof store_metrics / sizeof *store_metrics; at++) {
        const struct store_metric *one = &store_metrics[at];
        metric(one->name, one->type, one->help);
        FOR_EACH_NODE (node, about->members) {
            const struct node_store *store = &status->nodes[node].store;
            uint64_t value;
            memcpy(&value, (const char *)store + one->offset, sizeof value);
            if (store->has_paging && store->has_store) {
                one->print(one->name, node, value);
            }
        }
    }
    const struct world_copies copies = status_store_copies(about, status);
    if (copies.known) {
        metric("eidolon_world_copies", "gauge", "Nodes that hold the current world.");
        sample("eidolon_world_copies", 0, copies.count);
        metric("eidolon_world_copies_short_seconds", "gauge",
               "For how long at least a copy has been missing.");
        sample_seconds("eidolon_world_copies_short_seconds", 0, copies.short_ms);
    }
    if (copies.left_known) {
        metric("eidolon_world_copies_left_seconds", "gauge",
               "Estimated time until all nodes hold the world.");
        sample_seconds("eidolon_world_copies_left_seconds", 0, copies.left_ms);
    }
}

static void print_tables(const struct system_look *look, bool limits)
{
    const char *name = limits ? "eidolon_world_table_limit" : "eidolon_world_table_used";
    metric(name, "gauge",
           limits ? "The limit of a row of the world's /proc/slabinfo."
                  : "The use of a row of the world's /proc/slabinfo.");
    for (unsigned at = 0; at < look->table_count; at++) {
        const struct system_table *table = &look->tables[at];
        begin(name, 0);
        printf("\",table=\"%s\"} %llu\n", table->name,
               (unsigned long long)(limits ? table->limit : table->used));
    }
}

void status_print_prometheus(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct node_past *host = &status->nodes[status->host].past;
    about = cluster;
    print_time();
    print_state(status);
    print_conditions(status);
    print_nodes(status);
    print_members(status);
    print_cores(status);
    if (status->host != 0 && host->memory_bytes != 0) {
        metric("eidolon_world_memory_used_bytes", "gauge", "Memory that the world uses.");
        sample("eidolon_world_memory_used_bytes", 0, host->memory_used);
        metric("eidolon_world_memory_bytes", "gauge", "Memory that the world has.");
        sample("eidolon_world_memory_bytes", 0, host->memory_bytes);
    }
    if (status->system.failures == FAILURES_REPORTED) {
        metric("eidolon_world_failed_services", "gauge", "Units and containers that have failed.");
        sample("eidolon_world_failed_services", 0, status->system.failed_count);
    }
    print_past(status);
    print_storage(status);
    print_room(status);
    print_tables(&status->system, false);
    print_tables(&status->system, true);
}

static void sample_service(const char *name, const char *service, long long value)
{
    begin(name, 0);
    printf("\",service=\"");
    print_text(service);
    printf("\"} %lld\n", value);
}

void status_print_service_metrics(const struct cluster *cluster, json_t *services)
{
    const char *name;
    json_t *service;
    about = cluster;
    metric("eidolon_service_running", "gauge", "1 if the service's container runs.");
    json_object_foreach (services, name, service) {
        sample_service("eidolon_service_running", name, member_is(service, "state", "running"));
    }
    metric("eidolon_service_restarts_total", "counter", "Restarts by its policy since its start.");
    json_object_foreach (services, name, service) {
        sample_service("eidolon_service_restarts_total", name, member_number(service, "restarts"));
    }
    metric("eidolon_service_healthy", "gauge", "1 if its health check has just succeeded.");
    json_object_foreach (services, name, service) {
        if (!member_is(service, "health", "-")) {
            sample_service("eidolon_service_healthy", name,
                           member_is(service, "health", "healthy"));
        }
    }
}
