#include "cluster-sim/command/fleet/ready.h"

#include <stdio.h>

#include "cluster-sim/command/agent/status_socket.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/nodes/status/judge.h"
#include "cluster-sim/command/state/node_identity.h"

enum { POLL_MS = 250 };

static const struct command_option wait_option = {
    "--wait", "S", .help = "seconds to wait until it is ready", .fallback = "0"};

const char *ready_obstacle(const struct cluster_status *status, unsigned node)
{
    const struct node_status *about = &status->nodes[node];
    if (about->reason[0] != 0 && about->need != NEED_FEATURES) {
        return about->reason;
    }
    if (!about->answered || about->state != NODE_UP) {
        return "it does not take part";
    }
    if (strcmp(about->world_state, "filling") == 0) {
        return "it is loading the world";
    }
    if (status->nodes[status->leader].peers[node].is_unmatched) {
        return "it has not answered the leader in this term";
    }
    if (about->roster.is_known) {
        return about->roster.is_ready ? NULL : "it is not up to date, or lacks its wanted role";
    }
    if (status->only != 0) {
        return "its release cannot tell by itself; ask with the cluster's directory, or upgrade";
    }
    return status->leader == 0 ? "no node leads a majority" : NULL;
}

static void collect_on_host(const struct cluster *cluster, unsigned node,
                            struct cluster_status *status)
{
    static char answer[MANAGEMENT_ANSWER_BYTES_MAX + 1];
    struct node_status *about = &status->nodes[node];
    memset(status, 0, sizeof *status);
    status->only = node;
    /* A probe may run in another PID namespace, so the answer counts before the process does. */
    const char *failure = status_socket_ask(answer, sizeof answer);
    if (failure == NULL) {
        about->pid = 1;
        status_take_answer(about, answer);
        status->world_answers = about->majority;
    } else if (qemu_running(node, NULL)) {
        text_copy(about->absence, sizeof about->absence, failure);
    } else {
        qemu_explain_absence(node, about->absence, sizeof about->absence);
    }
    status_judge(cluster, status);
}

static node_set find_unready(const struct cluster_status *status, node_set nodes)
{
    node_set unready = 0;
    FOR_EACH_NODE (node, nodes) {
        unready |= ready_obstacle(status, node) != NULL ? node_set_of(node) : 0;
    }
    return unready;
}

/* The members can change while the command waits, so NODE is parsed each time. */
static enum outcome collect(struct cluster *cluster, const char *word,
                            struct cluster_status *status, node_set *nodes)
{
    const unsigned here = node_identity_here();
    unsigned node = here;
    if (here != 0) {
        collect_on_host(cluster, here, status);
    } else {
        TRY(roster_client_refresh(cluster, status));
    }
    TRY(word == NULL ? OUTCOME_OK : cluster_parse_node(cluster, word, &node));
    *nodes = node == 0 ? cluster->members : node_set_of(node);
    return here != 0 && node != here ? node_identity_refuse(cluster, here) : OUTCOME_OK;
}

static void print_lines(const struct cluster_status *status, node_set nodes)
{
    FOR_EACH_NODE (node, nodes) {
        const char *obstacle = ready_obstacle(status, node);
        if (obstacle == NULL) {
            printf("node %u is ready\n", node);
        } else {
            printf("node %u is not ready: %s\n", node, obstacle);
        }
    }
}

static void print_json(const struct cluster_status *status, node_set nodes)
{
    json_t *list = json_array();
    FOR_EACH_NODE (node, nodes) {
        const char *obstacle = ready_obstacle(status, node);
        json_t *row = json_append_object(list);
        json_put(row, "id", json_unsigned(node, true));
        json_put(row, "ready", json_boolean(obstacle == NULL));
        json_put(row, "reason", json_text(obstacle, obstacle != NULL));
    }
    json_print_document(json_pack("{so}", "nodes", list));
}

static enum outcome run_ready(struct cluster *cluster, const struct arguments *arguments)
{
    static struct cluster_status status;
    const uint64_t end_ms = clock_ms() + 1000ull * arguments_number(arguments, &wait_option, 0);
    node_set nodes = 0;
    for (;; sleep_ms(POLL_MS)) {
        TRY(collect(cluster, arguments_word(arguments, 1), &status, &nodes));
        if (find_unready(&status, nodes) == 0 || clock_ms() >= end_ms) {
            break;
        }
    }
    (arguments_want_json(arguments) ? print_json : print_lines)(&status, nodes);
    return find_unready(&status, nodes) == 0 ? OUTCOME_OK : OUTCOME_DEGRADED;
}

const struct command cmd_node_ready = {
    .name = "node ready",
    .form = "DIR [NODE] [OPTIONS]",
    .summary = "check that nodes are up to date and have their roles",
    .details = "Checks NODE, or all nodes. On a host, DIR may be the directory of its node. If one "
               "is not ready, the reason is printed and the exit code is 3.",
    .options = {&wait_option, &output_option},
    .example = "node ready demo 2 --wait 600",
    .deadline = &wait_option,
    .looks = true,
    .with = run_ready,
};
