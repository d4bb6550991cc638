/* `status -o prometheus`: the text format 0.0.4. Unknown values have no sample. Times are
 * timestamps, not ages, so that a stale file can be recognized. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/names.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_control.h"
#include "cluster-sim/command/status/status_fields.h"
#include "cluster-sim/command/status/status_print.h"

/* What samples of this cluster bear. */
static const struct cluster *about;
static char about_name[NAME_MAX + 2], about_id[2 * CLUSTER_ID_BYTES + 1];

static void identify(const struct cluster *cluster)
{
    about = cluster;
    format_hex(cluster->id, CLUSTER_ID_BYTES, about_id);
    if (!monitor_is_here() ||
        file_read(MONITOR_NAME_FILE, about_name, sizeof about_name, NULL) != 0) {
        const char *slash = strrchr(cluster->directory, '/');
        text_copy(about_name, sizeof about_name, slash != NULL ? slash + 1 : cluster->directory);
    }
}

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

static void metric(const char *name, const char *help)
{
    const char *type = strcmp(strrchr(name, '_'), "_total") == 0 ? "counter" : "gauge";
    printf("# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/* `node` 0: of the whole cluster. */
static void begin(const char *name, unsigned node)
{
    printf("%s{cluster=\"", name);
    print_text(about_name);
    printf("\",cluster_id=\"%s", about_id);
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
    metric("eidolon_status_timestamp_seconds",
           "When these figures were collected, since 1970; their age is time() less this.");
    sample_seconds("eidolon_status_timestamp_seconds", 0,
                   (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000);
}

static void print_state(const struct cluster_status *status)
{
    metric("eidolon_state", "1 for the state that the cluster is in.");
    for (enum cluster_state state = CLUSTER_OK; state <= CLUSTER_STOPPED; state++) {
        begin("eidolon_state", 0);
        printf("\",state=\"%s\"} %d\n", cluster_state_name(state), status->state == state);
    }
}

static void print_conditions(const struct cluster_status *status)
{
    metric("eidolon_condition", "1 if the node reports this fault; `status` has advice.");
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

static void print_roles(void)
{
    metric("eidolon_node_info", "The node's wanted role, and whether it should lead.");
    FOR_EACH_NODE (node, about->members) {
        begin("eidolon_node_info", node);
        printf("\",wanted=\"%s\",lead=\"%s\"} 1\n", member_role_name(about, node),
               member_lead_name(about, node));
    }
}

static void print_field(const struct status_field *field, unsigned node)
{
    if (!json_is_null(field->value.json)) {
        (field->value.is_ms ? sample_seconds : sample)(field->metric, node, field->value.sample);
    }
}

/* A metric's samples must be adjacent, so this goes through all nodes for each row. */
static void print_nodes(const struct cluster_status *status)
{
    static struct status_fields nodes[COMMAND_NODES_MAX + 1];
    FOR_EACH_NODE (node, about->members) {
        nodes[node] = status_node_fields(about, status, node);
    }
    for (size_t at = 0; at < STATUS_FIELDS_MAX; at++) {
        const struct status_field *first = &nodes[cluster_first_node(about)].rows[at];
        if (first->metric != NULL) {
            metric(first->metric, first->help);
        }
        FOR_EACH_NODE (node, about->members) {
            if (first->metric != NULL) {
                print_field(&nodes[node].rows[at], node);
            }
            json_decref(nodes[node].rows[at].value.json);
        }
    }
}

/* Takes the values. */
static void print_fields(struct status_fields fields)
{
    for (size_t at = 0; at < STATUS_FIELDS_MAX; at++) {
        const struct status_field *field = &fields.rows[at];
        if (field->metric != NULL && !json_is_null(field->value.json)) {
            metric(field->metric, field->help);
            print_field(field, 0);
        }
        json_decref(field->value.json);
    }
}

static void print_tables(const struct system_look *look, bool limits)
{
    const char *name = limits ? "eidolon_world_table_limit" : "eidolon_world_table_used";
    metric(name, limits ? "The limit of a row of the world's /proc/slabinfo."
                        : "The use of a row of the world's /proc/slabinfo.");
    for (unsigned at = 0; at < look->table_count; at++) {
        const struct system_table *table = &look->tables[at];
        begin(name, 0);
        printf("\",table=\"%s\"} %llu\n", table->name,
               (unsigned long long)(limits ? table->limit : table->used));
    }
}

static bool is_same_task(const json_t *one, const json_t *other)
{
    return member_is(one, "session", member_text(other, "session")) &&
           member_is(one, "name", member_text(other, "name"));
}

/* Names can look the same, as a node reports only ASCII. Such tasks share a series, because one
 * that occurs twice invalidates the whole file. */
static void print_task(const char *name, const char *key, const json_t *tasks, size_t index)
{
    const json_t *task = json_array_get(tasks, index);
    unsigned long long sum = 0;
    bool flag = false;
    for (size_t at = 0; at < json_array_size(tasks); at++) {
        const json_t *other = json_array_get(tasks, at);
        if (!is_same_task(task, other)) {
            continue;
        }
        if (at < index) {
            return;
        }
        sum += (unsigned long long)member_number(other, key);
        flag = flag || member_flag(other, key);
    }
    if (!json_is_null(json_object_get(task, key))) {
        begin(name, 0);
        printf("\",session=\"");
        print_text(member_text(task, "session"));
        printf("\",task=\"");
        print_text(member_text(task, "name"));
        printf("\"} %llu\n", sum + flag);
    }
}

static void print_control(const struct node_status *host)
{
    static const struct {
        const char *key, *name, *help;
    } rows[] = {
        {"failing", "eidolon_task_failing", "1 if the task's newest version has just raised."},
        {"overdue", "eidolon_task_overdue", "1 if the task's scan is a second or two late."},
        {"scans", "eidolon_task_scans_total", "Scans that returned."},
        {"missed", "eidolon_task_missed_scans_total", "Due times without a scan."},
        {"failures", "eidolon_task_failures_total", "Scans that raised an exception."},
    };
    json_t *control = status_control_json(host);
    const json_t *tasks = json_object_get(control, "tasks");
    for (size_t row = 0; json_array_size(tasks) > 0 && row < sizeof rows / sizeof rows[0]; row++) {
        metric(rows[row].name, rows[row].help);
        for (size_t at = 0; at < json_array_size(tasks); at++) {
            print_task(rows[row].name, rows[row].key, tasks, at);
        }
    }
    metric("eidolon_control_alarms", "Alarms that nobody has acknowledged.");
    sample("eidolon_control_alarms", 0, (uint64_t)member_number(control, "alarms"));
    metric("eidolon_control_forced_values", "Entries of process images that are forced.");
    sample("eidolon_control_forced_values", 0, (uint64_t)member_number(control, "forced"));
    json_decref(control);
}

void status_print_prometheus(const struct cluster *cluster, const struct cluster_status *status)
{
    identify(cluster);
    print_time();
    print_state(status);
    print_conditions(status);
    print_nodes(status);
    print_roles();
    print_fields(status_world_fields(about, status));
    print_fields(status_cluster_fields(about, status));
    print_tables(&status->system, false);
    print_tables(&status->system, true);
    if (status->nodes[status->host].answered) {
        print_control(&status->nodes[status->host]);
    }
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
    identify(cluster);
    metric("eidolon_service_running", "1 if the service's container runs.");
    json_object_foreach (services, name, service) {
        sample_service("eidolon_service_running", name, member_is(service, "state", "running"));
    }
    metric("eidolon_service_restarts_total", "Restarts by its policy since its start.");
    json_object_foreach (services, name, service) {
        sample_service("eidolon_service_restarts_total", name, member_number(service, "restarts"));
    }
    metric("eidolon_service_healthy", "1 if its health check has just succeeded.");
    json_object_foreach (services, name, service) {
        if (!member_is(service, "health", "-")) {
            sample_service("eidolon_service_healthy", name,
                           member_is(service, "health", "healthy"));
        }
    }
}
