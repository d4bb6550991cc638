#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_advice.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_control.h"
#include "cluster-sim/command/status/status_cores.h"
#include "cluster-sim/command/status/status_fields.h"
#include "cluster-sim/command/status/status_follow.h"
#include "cluster-sim/command/status/status_health.h"
#include "cluster-sim/command/status/status_offline.h"
#include "cluster-sim/command/status/status_operation.h"
#include "cluster-sim/command/status/status_print.h"
#include "cluster-sim/command/status/status_kernel.h"
#include "cluster-sim/command/status/status_members.h"
#include "cluster-sim/command/status/status_services.h"
#include "cluster-sim/command/status/status_storage.h"
#include "cluster-sim/command/status/status_vlan.h"
#include "include/disk/boot_config.h"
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

/* Which release the nodes run; where they differ, what to do. A node that starts takes what most of the others run (kernel.h). */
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

static void print_old_release(const struct cluster *cluster, const struct cluster_status *status)
{
    if (release_find_old_nodes(cluster, status) != 0) {
        printf("  with a node before " RELEASE_PREVIOUS_TEXT ", most commands are refused, and this "
               "report may be incomplete; run: %s upgrade %s\n", command_name(), cluster->shown);
    }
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
                           : "another node is emulated or shares its host");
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

/* How to come to the prompt. */
static void print_ways_in(const struct cluster *cluster, const struct cluster_status *status)
{
    if (status->attach_port != 0 && status->background_alive) {
        printf("attach: %s attach %s   (or: nc 127.0.0.1 %u)\n", command_name(), cluster->shown, status->attach_port);
    }
    if (placement_of(cluster)->has_world_address && !monitor_is_here()) {
        printf("ssh: %s ssh %s   (%s, port %d)\n", command_name(), cluster->shown, status_world_address(cluster), COMMAND_WORLD_SSH_PORT);
    } else if (status->ssh_port != 0 && status->background_alive) {
        printf("ssh: %s ssh %s   (port %u of 127.0.0.1)\n", command_name(), cluster->shown, status->ssh_port);
    }
}

/* Its system, for which it may still wait. */
static void print_linux(const struct cluster *cluster, const struct cluster_status *status)
{
    system_look_print(cluster, &status->system);
    status_print_services(cluster, &status->system);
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
    print_old_release(cluster, status);
    print_accelerators(cluster, status);
    print_timers(cluster, status);
    status_print_watchdogs(cluster, status);
    print_time(cluster, status);
    status_print_offline(cluster, status);
    status_print_vlan(cluster, status);
    status_print_cores(cluster, status);
    status_print_storage(cluster, status);
    status_follow_print(status);
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        status_print_isolation(cluster, status);
        status_print_throttled(status);
        print_linux(cluster, status);
    }
    print_ways_in(cluster, status);
    if (status->host != 0 && status->nodes[status->host].answered) {
        status_print_control(cluster, &status->nodes[status->host]);
    }
    status_advise(cluster, status, stdout);
    status_conditions_print(cluster, status);
}

void status_print_json(const struct cluster *cluster, const struct cluster_status *status)
{
    json_print_document(status_fields_to_json(status_cluster_fields(cluster, status)));
}
