#include "cluster-sim/command/nodes/status/status.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/first_disk.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/judge.h"
#include "cluster-sim/command/nodes/status/leaders.h"
#include "cluster-sim/command/nodes/status/world.h"
#include "cluster-sim/command/state/placement.h"

static struct background_call calls[COMMAND_NODES_MAX + 1];       /* [0]: info; [node]: its status */

static void parse_fault(const char *line, char *faults, size_t faults_bytes)
{
    unsigned from, to;
    char part[64] = "";
    if (sscanf(line, "isolated %u", &from) == 1) {
        snprintf(part, sizeof part, "node %u is isolated", from);
    } else if (sscanf(line, "cut %u %u", &from, &to) == 2) {
        char ends[2][16] = {"outside", "outside"};
        if (from != 0) {
            snprintf(ends[0], sizeof ends[0], "node %u", from);
        }
        if (to != 0) {
            snprintf(ends[1], sizeof ends[1], "node %u", to);
        }
        snprintf(part, sizeof part, "cut from %s to %s", ends[0], ends[1]);
    } else {
        return;
    }
    size_t used = strlen(faults);
    snprintf(faults + used, faults_bytes - used, "%s%s", used > 0 ? "; " : "", part);
}

static void parse_info(struct cluster_status *status, char *text)
{
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        unsigned target, port, host_port;
        char address; /* only a forward that is not on 127.0.0.1 has one */
        if (sscanf(line, "forward %u %u %u %c", &target, &port, &host_port, &address) == 3 &&
            target == 0) {
            status->attach_port = port == COMMAND_WORLD_TERMINAL_PORT ? host_port : status->attach_port;
            status->ssh_port = port == COMMAND_WORLD_SSH_PORT ? host_port : status->ssh_port;
        }
        if (sscanf(line, "world_sender %u", &target) == 1 && target <= COMMAND_NODES_MAX) {
            status->world_sender = target;
        }
        parse_fault(line, status->faults, sizeof status->faults);
    }
}

static void ask_through_switch(const struct cluster *cluster, struct cluster_status *status)
{
    background_call_start(&calls[0], "info");
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        if (status->nodes[node].pid != 0) {
            node_request_start(&calls[node], node, COMMAND_STATUS_DEADLINE_MS, "status");
        } else {
            calls[node].descriptor = -1;
            calls[node].status = STATUS_CLOSED;
        }
    }
    background_calls_wait(calls, COMMAND_NODES_MAX + 1, clock_ms() + COMMAND_STATUS_DEADLINE_MS + 500);
    status->background_alive = calls[0].status == STATUS_OK;
    status->background_runs = process_alive("switch.pid", NULL);
    if (status->background_alive) {
        parse_info(status, calls[0].text);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (calls[node].status == STATUS_OK) {
            status_take_answer(&status->nodes[node], calls[node].text);
        }
    }
}

/* The answer of a node that is asked directly. */
static void take_direct_answer(void *context, unsigned node, uint64_t ticket, enum status result, const char *answer)
{
    (void)ticket;
    struct cluster_status *status = context;
    if (result == STATUS_OK) {
        status_take_answer(&status->nodes[node], answer);
    }
}

/* Without the background process the ports are free for us. */
static void ask_directly(const struct cluster *cluster, struct cluster_status *status)
{
    static struct management_link links[COMMAND_NODES_MAX + 1];
    static struct poll_set set;
    uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_DEADLINE_MS;
    FOR_EACH_NODE (node, cluster->members) {
        management_init(&links[node], node, take_direct_answer, status);
        if (status->nodes[node].pid != 0 && management_submit(&links[node], "status", deadline_ms, 0) != STATUS_OK) {
            continue;
        }
    }
    for (;;) {
        uint64_t now_ms = clock_ms();
        unsigned waiting = 0;
        set.count = 0;
        set.timeout_ms = 50;
        FOR_EACH_NODE (node, cluster->members) {
            if (links[node].request_count > 0) {
                waiting++;
                management_fill(&links[node], &set, now_ms);
            }
        }
        if (waiting == 0) {
            break;
        }
        if (poll(set.entries, (nfds_t)set.count, (int)set.timeout_ms) < 0) {
            set.count = 0;
        }
        FOR_EACH_NODE (node, cluster->members) {
            if (links[node].request_count > 0) {
                management_serve(&links[node], &set, clock_ms());
            }
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        management_close(&links[node]);
    }
}

/* Why a node has no QEMU, or does not answer. Of one on a host its agent said the first. */
static void explain_absences(const struct cluster *cluster, struct cluster_status *status)
{
    static const char silent[] = "its QEMU runs, but its management port does not answer";
    FOR_EACH_NODE (number, cluster->members) {
        struct node_status *node = &status->nodes[number];
        char path[NODE_PATH_BYTES], line[200];
        if (node->answered || (node->pid == 0 && node->absence[0] != 0)) {
            continue;
        }
        if (node->pid == 0) {
            qemu_explain_absence(number, node->absence, sizeof node->absence);
        } else if (node_is_bare_metal(node)) {
            text_copy(node->absence, sizeof node->absence, "it runs, but has not answered in time");
        } else if (placement_of(cluster)->has_agents) {
            text_copy(node->absence, sizeof node->absence, silent);
        } else {
            file_last_line(node_path(path, number, "node.log"), line, sizeof line);
            snprintf(node->absence, sizeof node->absence, "%s%s%s", silent,
                     line[0] != 0 ? "; last line of its log: " : "; its log is empty", line);
        }
    }
}

static void ask_all(const struct cluster *cluster, struct cluster_status *status)
{
    memset(status, 0, sizeof *status);
    node_ops(cluster)->survey(cluster, status);
    ask_through_switch(cluster, status);
    if (calls[0].status == STATUS_CLOSED && !placement_of(cluster)->has_agents) {
        ask_directly(cluster, status);
    }
}

void status_collect(const struct cluster *cluster, struct cluster_status *status)
{
    ask_all(cluster, status);
    /* An election is no loss of the quorum, unless it does not end. */
    const uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_ELECTION_MS;
    while (status_is_electing(cluster, status) && clock_ms() < deadline_ms) {
        sleep_ms(COMMAND_STATUS_ELECTION_POLL_MS);
        ask_all(cluster, status);
    }
    /* The answers may be from before and after an election. Later ones are all from after it. */
    if (node_set_count(status_leader_claims(cluster, status)) > 1) {
        ask_all(cluster, status);
    }
    explain_absences(cluster, status);
    first_disk_withhold(cluster, status);
    status->blind = status_is_blind(cluster, status);
    if (status->blind) {
        status_world_knock(cluster, status);
    }
    status_judge(cluster, status);
}

enum outcome status_require_world(const struct cluster *cluster, const struct cluster_status *status, const char *what)
{
    if (status->undeployed) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: no host of %s has its node yet; install them: %s deploy %s", what,
                            cluster->shown, command_name(), cluster->shown);
    }
    if (status->state == CLUSTER_STOPPED) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: the cluster in %s is stopped; start it with: %s start %s", what, cluster->shown,
                            command_name(), cluster->shown);
    }
    if (!status->background_alive) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: the background process of %s is not running; start it with: %s start %s", what,
                            cluster->shown, command_name(), cluster->shown);
    }
    if (status_is_blocked(status)) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: %s; the ways out: %s status %s", what,
                            status->nodes[status->leader].conditions[CONDITION_WORLD_BLOCKED].text,
                            command_name(), cluster->shown);
    }
    if (status->state == CLUSTER_NO_QUORUM && status->blind) {
        return outcome_fail(OUTCOME_NO_QUORUM,
                            "%s failed: nobody knows how the world of %s is: %s; look at: %s status %s",
                            what, cluster->shown, status->world_reason, command_name(),
                            cluster->shown);
    }
    if (status->state == CLUSTER_NO_QUORUM) {
        return outcome_fail(
            OUTCOME_NO_QUORUM,
            "%s failed: no quorum in %s, so the world is paused; look at: %s status %s", what,
            cluster->shown, command_name(), cluster->shown);
    }
    if (status_lacks_address(status)) {
        return outcome_fail(OUTCOME_DEGRADED, "%s failed: %s; %s", what,
                            status->nodes[status->leader].conditions[CONDITION_ADDRESS_TAKEN].text,
                            condition_types[CONDITION_ADDRESS_TAKEN].advice);
    }
    if (status_lacks_features(cluster, status)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s failed: the world is paused, and intact: it has seen processor "
                            "features that no running node has; node %u lacks %s; what to do: %s "
                            "status %s",
                            what, status->leader, status->nodes[status->leader].missing_features,
                            command_name(), cluster->shown);
    }
    if (status_is_taken_over(status)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s failed: the world is stopped: %s; what to do: %s status %s", what,
                            status->world_reason, command_name(), cluster->shown);
    }
    if (strcmp(status->world_state, "stopped") == 0 && cluster->world_program == BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s failed: the world is stopped: %s; all that it holds is kept; to "
                            "boot it with its files: %s world reboot %s --cold; to delete it all: "
                            "%s world reset %s; other choices: %s status %s",
                            what, status->world_reason, command_name(), cluster->shown,
                            command_name(), cluster->shown,
                            command_name(), cluster->shown);
    }
    if (strcmp(status->world_state, "stopped") == 0) {
        return outcome_fail(
            OUTCOME_DEGRADED,
            "%s failed: the world is stopped: %s; all that it holds is kept until somebody runs "
            "`%s world reset %s`; what to do first: %s status %s",
            what, status->world_reason[0] != 0 ? status->world_reason : "no reason is known",
            command_name(), cluster->shown, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

void status_ask_background(struct cluster_status *status)
{
    memset(status, 0, sizeof *status);
    status->background_alive =
        background_request(&calls[0], COMMAND_STATUS_DEADLINE_MS + 500, "info") == STATUS_OK;
    if (status->background_alive) {
        parse_info(status, calls[0].text);
    }
}

static bool world_address_answers(const struct cluster *cluster, struct cluster_status *status)
{
    if (background_process_need(cluster) != OUTCOME_OK) {
        return false;
    }
    status_ask_background(status);
    if (status->background_alive) {
        status_world_knock(cluster, status);
    }
    return status->world_answers;
}

static bool last_sender_runs_world(struct cluster_status *status)
{
    status_ask_background(status);
    const unsigned sender = status->world_sender;
    if (sender == 0 ||
        node_request(&calls[sender], sender, COMMAND_STATUS_DEADLINE_MS, "status") != STATUS_OK) {
        return false;
    }
    struct node_status *node = &status->nodes[sender];
    status_take_answer(node, calls[sender].text);
    return node->majority && node->world_host && strcmp(node->world_state, "stopped") != 0;
}

enum outcome status_reach_world(const struct cluster *cluster, struct cluster_status *status,
                                const char *what, uint64_t deadline_ms)
{
    bool reached = placement_of(cluster)->has_world_address ? world_address_answers(cluster, status)
                                                            : last_sender_runs_world(status);
    const enum outcome outcome = reached ? OUTCOME_OK : status_await_world(cluster, status, what, deadline_ms);
    if (!reached && outcome == OUTCOME_OK && placement_of(cluster)->has_world_address) {
        static struct cluster current; /* another directory may have changed the world's address */
        current = *cluster;
        node_settings_refresh(&current, status, false);
        status_ask_background(status);
    }
    return outcome;
}

enum outcome status_await_world(const struct cluster *cluster, struct cluster_status *status, const char *what, uint64_t deadline_ms)
{
    uint64_t wait_end_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    if (deadline_ms != 0 && deadline_ms < wait_end_ms) {
        wait_end_ms = deadline_ms;
    }
    for (;;) {
        status_collect(cluster, status);
        node_set running = 0;
        FOR_EACH_NODE (node, cluster->members) {
            running |= status->nodes[node].pid != 0 || status->nodes[node].host_silent ? node_set_of(node) : 0;
        }
        bool may_come = status->background_alive && !status_is_blocked(status) &&
                        node_set_is_majority(running, status_voters(cluster, status));
        if (status->host != 0 || status->world_answers || !may_come || clock_ms() >= wait_end_ms) {
            return status_require_world(cluster, status, what);
        }
        sleep_ms(50);
    }
}
