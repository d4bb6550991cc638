#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/state/defaults.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_advice.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_control.h"
#include "cluster-sim/command/status/status_cores.h"
#include "cluster-sim/command/status/status_health.h"
#include "cluster-sim/command/status/status_offline.h"
#include "cluster-sim/command/status/status_operation.h"
#include "cluster-sim/command/status/status_print.h"
#include "cluster-sim/command/status/status_kernel.h"
#include "cluster-sim/command/status/status_members.h"
#include "cluster-sim/command/status/status_services.h"
#include "cluster-sim/command/status/status_storage.h"
#include "cluster-sim/command/status/status_vlan.h"
#include "include/boot_config.h"
#include "include/release.h"

/* --- Table --- */

static void print_node_row(unsigned number, const struct node_status *node, bool host)
{
    char pid[24] = "-", term[24] = "-", commit[24] = "-", epoch[24] = "-";
    if (node->pid != 0 && !node_is_bare_metal(node)) {
        snprintf(pid, sizeof pid, "%ld", (long)node->pid);
    }
    if (node->answered) {
        snprintf(term, sizeof term, "%llu", (unsigned long long)node->term);
        snprintf(commit, sizeof commit, "%llu", (unsigned long long)node->commit_index);
        snprintf(epoch, sizeof epoch, "%llu", (unsigned long long)node->world_epoch);
    }
    printf("%-4u  %-7s  %-9s  %4s  %8s  %8s  %7s  %s%s%s\n", number, node_state_shown(node), !node->answered ? "-" : node->is_spare ? "spare" : node->role, term,
           commit, epoch, pid, host ? "runs the world" : "", host && node->reason[0] != 0 ? "; " : "", node->reason);
    if (node->last_words[0] != 0) {
        printf("      before its last restart it said: %s\n", node->last_words);
    }
}

/* --- Releases --- */

static unsigned count_release(const struct cluster *cluster, const struct cluster_status *status, const char *release)
{
    unsigned count = 0;
    FOR_EACH_NODE (node, cluster->members) {
        count += status->nodes[node].answered && strcmp(status->nodes[node].release, release) == 0;
    }
    return count;
}

/* The release that more than half of the nodes that answer run; NULL: none. */
static const char *usual_release(const struct cluster *cluster, const struct cluster_status *status, unsigned answered)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->answered && 2 * count_release(cluster, status, about->release) > answered) {
            return about->release;
        }
    }
    return NULL;
}

/* Which release the nodes run; where they differ, what to do. A node that starts takes what most of the others run (kernel.h). */
/* Nodes that were given a time server and have no time from it. */
static void print_time(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->answered && about->time_server[0] != 0 && strcmp(about->time_server, "-") != 0 &&
            strcmp(about->time_source, "server") != 0) {
            bool denied = strcmp(about->time_refusal, "denied") == 0;
            printf("time: node %u %s its time server %s, so its own clock counts; "
                   "name another: %s ntp %s ADDRESS\n",
                   node, denied ? "is refused by" : "has no answer from", about->time_server,
                   command_name(), cluster->shown);
        }
    }
}

static void print_releases(const struct cluster *cluster, const struct cluster_status *status)
{
    const char *name = command_name(), *shown = cluster->shown;
    unsigned answered = 0;
    FOR_EACH_NODE (node, cluster->members) {
        answered += status->nodes[node].answered;
    }
    const char *usual = usual_release(cluster, status, answered);
    if (answered == 0) {
        return;
    }
    if (usual != NULL && count_release(cluster, status, usual) == answered) {
        printf("release: %s\n", usual);
        return;
    }
    printf("releases differ:");
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].answered) {
            printf(" node %u %s%s", node, status->nodes[node].release, --answered > 0 ? "," : "\n");
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (usual == NULL) {
            break;
        }
        if (status->nodes[node].answered && strcmp(status->nodes[node].release, usual) != 0) {
            printf("  let node %u run %s as the others do: %s node stop %s %u; %s node start %s %u\n", node, usual, name, shown, node, name, shown, node);
        }
    }
    printf("  or let all run %s, that of this command: %s upgrade %s\n", RELEASE_TEXT, name, shown);
}

static void print_timers(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (number, cluster->members) {
        const struct node_status *node = &status->nodes[number];
        const bool is_late = strcmp(node->timers_cause, "late") == 0;
        if (number != status->host && (is_late || strcmp(node->timers_cause, "peer") == 0)) {
            printf("timers: node %u waits %llu ms for a silent leader, because %s\n", number,
                   (unsigned long long)node->election_timeout_ms,
                   is_late ? "heartbeats were late; look for a busy host or a slow link"
                           : "another node is emulated, shares its host or runs an older release");
        }
    }
}

static void print_accelerators(const struct cluster *cluster, const struct cluster_status *status)
{
    unsigned count = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const char *name = status->nodes[node].accelerator;
        if (name[0] != 0) {
            printf("%s node %u %s%s", count++ == 0 ? "accelerator:" : ",", node, name,
                   strcmp(name, "tcg") == 0 ? " (emulated)" : "");
        }
    }
    if (count > 0) {
        printf("\n");
    }
}

/* The world's address in text. Static. */
static const char *world_address(const struct cluster *cluster)
{
    static char text[16];
    uint8_t address[4];
    cluster_world_address(cluster, address);
    snprintf(text, sizeof text, "%u.%u.%u.%u", address[0], address[1], address[2], address[3]);
    return text;
}

/* How to come to the prompt. */
static void print_ways_in(const struct cluster *cluster, const struct cluster_status *status)
{
    if (status->attach_port != 0 && status->background_alive) {
        printf("attach: %s attach %s   (or: nc 127.0.0.1 %u)\n", command_name(), cluster->shown, status->attach_port);
    }
    if (placement_of(cluster)->has_world_address && !monitor_is_here()) {
        printf("ssh: %s ssh %s   (%s, port %d)\n", command_name(), cluster->shown, world_address(cluster), COMMAND_WORLD_SSH_PORT);
    } else if (status->ssh_port != 0 && status->background_alive) {
        printf("ssh: %s ssh %s   (port %u of 127.0.0.1)\n", command_name(), cluster->shown, status->ssh_port);
    }
}

/* Its system, for which it may still wait. */
static void print_linux(const struct cluster *cluster, const struct cluster_status *status)
{
    system_look_print(&status->system);
    status_print_services(cluster, &status->system);
    (void)fflush(stdout);
    system_look_warn(cluster, &status->system);
    if (status->system.state == SYSTEM_MISSING &&
        status->nodes[status->leader].past.cold_point != 0) {
        printf("system: none yet, as a cold reboot is unfinished\n");
    } else if (status->system.state == SYSTEM_MISSING) {
        printf("system: none yet, so no program can run; to bring it: %s start %s\n", command_name(), cluster->shown);
    } else if (status->attach_port != 0 && status->background_alive) {
        printf("shell: %s shell %s\n", command_name(), cluster->shown);
    }
}

void status_print_table(const struct cluster *cluster, const struct cluster_status *status)
{
    printf("cluster %s: %s\n\n", cluster->shown, cluster_state_name(status->state));
    printf("node  state    role       term    commit     epoch      pid\n");
    FOR_EACH_NODE (node, cluster->members) {
        print_node_row(node, &status->nodes[node], status->host == node);
    }
    printf("\nworld main: %s", status->blind && !status->world_answers ? "unknown" : status->world_state);
    if (status->host != 0) {
        printf(" on node %u, epoch %llu", status->host, (unsigned long long)status->nodes[status->host].world_epoch);
    }
    if (status->world_reason[0] != 0) {
        printf(": %s", status->world_reason);
    }
    printf("\n");
    status_operation_print(status);
    status_print_members(cluster, status);
    print_releases(cluster, status);
    print_accelerators(cluster, status);
    print_timers(cluster, status);
    status_print_watchdogs(cluster, status);
    print_time(cluster, status);
    status_print_offline(cluster, status);
    status_print_vlan(cluster, status);
    status_print_cores(cluster, status);
    status_print_storage(cluster, status);
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        status_print_isolation(cluster, status);
        status_print_throttled(status);
        print_linux(cluster, status);
    }
    if (defaults_of(cluster)->has_prompt) {
        print_ways_in(cluster, status);
    }
    if (status->host != 0 && status->nodes[status->host].answered) {
        status_print_control(cluster, &status->nodes[status->host]);
    }
    status_advise(cluster, status, stdout);
    status_conditions_print(cluster, status);
}

/* --- JSON --- */

static void print_node_json(const struct cluster *cluster, unsigned number, const struct node_status *node)
{
    printf("{\"id\":%u", number);
    json_number_field("pid", (uint64_t)node->pid, node->pid != 0 && !node_is_bare_metal(node));
    json_string_field("state", node_state_name(node->state), true);
    json_string_field("reason", node->reason, true);
    json_string_field("role", node->role, node->answered);
    json_number_field("term", node->term, node->answered);
    json_number_field("commit_index", node->commit_index, node->answered);
    json_string_field("incarnation", node->incarnation, node->answered);
    json_number_field("boot", node->boot, node->answered);
    json_string_field("disk", node->disk_state, node->answered);
    json_string_field("disk_health", node->disk_health, node->disk_health[0] != 0);
    json_number_field("behind_ms", node->behind_ms, node->behind_known);
    json_string_field("time_source", node->time_source, node->time_source[0] != 0);
    printf(",\"voter\":%s,\"majority\":%s", node->voter ? "true" : "false", node->majority ? "true" : "false");
    json_string_field("last_words", node->last_words, node->answered);
    json_string_field("release", node->release, node->answered);
    json_string_field("accelerator", node->accelerator, node->accelerator[0] != 0);
    json_number_field("election_timeout_ms", node->election_timeout_ms, node->timers_cause[0] != 0);
    json_string_field("timers_cause", node->timers_cause, node->timers_cause[0] != 0);
    status_print_member_json(cluster, number, node);
    status_print_kernel_json(&node->kernel);
    status_print_node_vlan_json(node);
    status_print_node_cores_json(node);
    status_past_print_node(&node->past, node->answered);
    status_print_store_json(&node->store);
    json_number_field("host_free_bytes", node->space.free_bytes, node->space.size_bytes != 0);
    printf(",\"worlds\":[");
    if (node->world_name[0] != 0 && node->answered) {
        printf("{\"name\":");
        json_quoted(node->world_name);
        json_string_field("state", node->world_state, true);
        json_number_field("epoch", node->world_epoch, true);
        json_number_field("committed", node->world_committed, true);
        json_number_field("resumed", node->world_resumed, true);
        json_string_field("digest", node->world_digest, true);
        printf("}");
    }
    printf("]}");
}

static void print_world_json(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct node_status *host = &status->nodes[status->host];
    printf("{\"name\":\"main\"");
    json_number_field("host", status->host, status->host != 0);
    json_number_field("epoch", host->world_epoch, status->host != 0);
    json_string_field("state", status->world_state, true);
    json_string_field("reason", status->world_reason, true);
    json_number_field("memory_used", host->past.memory_used, host->past.memory_bytes != 0);
    json_number_field("memory", host->past.memory_bytes, host->past.memory_bytes != 0);
    status_print_copies_json(cluster, status);
    json_string_field("address", world_address(cluster), true);
    status_print_offline_json(cluster, status);
    status_print_vlan_json(cluster, status);
    status_print_cores_json(cluster, status);
    json_string_field("program", cluster->world_program == BOOT_WORLD_LINUX ? "linux" : "python", true);
    system_look_print_json(&status->system);
    status_print_services_json(&status->system);
    status_print_health_json(status);
    char attach[32];
    snprintf(attach, sizeof attach, "127.0.0.1:%u", status->attach_port);
    json_string_field("attach", attach, status->attach_port != 0);
    if (placement_of(cluster)->has_world_address) {
        snprintf(attach, sizeof attach, "%s:%d", world_address(cluster), COMMAND_WORLD_SSH_PORT);
    } else {
        snprintf(attach, sizeof attach, "127.0.0.1:%u", status->ssh_port);
    }
    json_string_field("ssh", attach,
                      status->ssh_port != 0 || placement_of(cluster)->has_world_address);
    if (status->host != 0 && host->answered && strcmp(host->release, RELEASE_TEXT_FIRST) != 0) {
        printf(",\"control\":");
        status_print_control_json(host);
    } else {
        json_string_field("control", "", false); /* nobody knows, or the node cannot tell */
    }
    printf("}");
}

void status_print_json(const struct cluster *cluster, const struct cluster_status *status)
{
    printf("{\"schema\":1,\"state\":\"%s\",\"switch\":\"%s\"", cluster_state_name(status->state), status->background_alive ? "up" : "down");
    json_string_field("faults", status->faults, true);
    printf(",\"nodes\":[");
    FOR_EACH_NODE (node, status->only == 0 ? cluster->members : node_set_of(status->only)) {
        printf("%s", node > cluster_first_node(cluster) && status->only == 0 ? "," : "");
        print_node_json(cluster, node, &status->nodes[node]);
    }
    printf("],\"worlds\":[");
    print_world_json(cluster, status);
    printf("]");
    status_print_roster_json(cluster, status);
    status_past_print(status);
    status_operation_print_json(status);
    status_conditions_print_json(cluster, status);
    printf("}\n");
}
