#include "cluster-sim/command/verbs/commands.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "cluster-sim/command/agent/node_status.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/legacy/renewal.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/nodes/status_world.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "include/boot_config.h"

static struct background_call call;
static struct cluster_status status;

enum outcome command_status(const struct cluster *cluster, const char *form)
{
    bool json = form != NULL && strcmp(form, "json") == 0;
    unsigned here = node_identity_here();
    if (here != 0) {
        return form != NULL && strcmp(form, "prometheus") == 0 ? node_identity_refuse(cluster, here) : node_status_print(cluster, here, json);
    }
    status_collect(cluster, &status);
    if (status.world_answers && !monitor_is_here() && cluster_is_python_first(cluster)) {
        status_world_ask(cluster, &status);
    }
    /* Asking costs the world epochs, which scripts that watch such a cluster do not expect. */
    bool may_ask = !cluster->python_first || form == NULL || strcmp(form, "table") == 0;
    if (cluster->world_program == BOOT_WORLD_LINUX && may_ask && status.background_alive && strcmp(status.world_state, "running") == 0) {
        system_look(status.attach_port, COMMAND_STATUS_DEADLINE_MS, &status.system);
    }
    if (json) {
        status_print_json(cluster, &status);
    } else if (form != NULL && strcmp(form, "prometheus") == 0) {
        status_print_prometheus(cluster, &status);
        return OUTCOME_OK; /* a collector discards the output of a command that fails */
    } else {
        status_print_table(cluster, &status);
    }
    return status_outcome(&status);
}

enum outcome command_forward(const struct cluster *cluster, unsigned target, unsigned port)
{
    char request[64];
    snprintf(request, sizeof request, "forward %u %u 0", target, port);
    enum outcome outcome = background_ask(cluster, &call, "forward", request);
    unsigned host_port;
    if (outcome == OUTCOME_OK && sscanf(call.text, "port %u", &host_port) == 1) {
        printf("127.0.0.1:%u\n", host_port);
    }
    return outcome;
}

/* --- Move --- */

static enum outcome request_move(const struct cluster *cluster, unsigned node)
{
    enum status result = background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d move %u", status.host,
                                         COMMAND_MANAGEMENT_DEADLINE_MS, node);
    if (result == STATUS_OK) {
        return OUTCOME_OK;
    }
    enum outcome outcome = result == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED;
    return outcome_fail(outcome, "the world cannot move to node %u: %s; look at: %s status %s", node, call.sentence, command_name(),
                        cluster->shown);
}

enum outcome command_move(const struct cluster *cluster, unsigned node)
{
    enum outcome outcome = status_await_world(cluster, &status, "move", 0);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (status.blind) {
        return outcome_fail(OUTCOME_FAILED,
                            "move failed: no agent reports which node runs the world; it can move "
                            "itself: %s exec %s 'import eidolon; eidolon.move(%u)'",
                            command_name(), cluster->shown, node);
    }
    if (status.host == 0) {
        return outcome_fail(OUTCOME_FAILED, "move failed: no node runs the world at this moment; try again, or look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (status.host == node) {
        printf("the world is on node %u already\n", node);
        return OUTCOME_OK;
    }
    if (!status.nodes[node].answered || status.nodes[node].state != NODE_UP) {
        return outcome_fail(OUTCOME_DEGRADED, "the world cannot move to node %u: it is %s: %s", node,
                            node_state_name(status.nodes[node].state), status.nodes[node].reason);
    }
    unsigned from = status.host;
    outcome = request_move(cluster, node);
    uint64_t deadline_ms = clock_ms() + COMMAND_MOVE_DEADLINE_MS;
    while (outcome == OUTCOME_OK) {
        status_collect(cluster, &status);
        const struct node_status *old_host = &status.nodes[from];
        if (old_host->answered && strcmp(old_host->move_state, "failed") == 0) {
            return outcome_fail(OUTCOME_FAILED, "the world stays on node %u: the move to node %u failed: %s", from, node,
                                old_host->move_reason[0] != 0 ? old_host->move_reason : "no reason is known");
        }
        if (status.host == node && old_host->answered && strcmp(old_host->move_state, "done") == 0) {
            printf("moved from node %u to node %u, stopped for %.1f ms\n", from, node, (double)old_host->move_stopped_us / 1000.0);
            return OUTCOME_OK;
        }
        if (status.host != 0 && status.host != node && old_host->answered && strcmp(old_host->move_state, "done") == 0) {
            return outcome_fail(OUTCOME_FAILED, "the world moved to node %u, which lost it at once: node %u runs it now; look at: %s status %s", node,
                                status.host, command_name(), cluster->shown);
        }
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_TIMED_OUT, "the move to node %u has not ended in %d s; look at: %s status %s", node,
                                COMMAND_MOVE_DEADLINE_MS / 1000, command_name(), cluster->shown);
        }
        sleep_ms(20);
    }
    return outcome;
}

/* --- Reset --- */

static enum outcome wait_for_fresh_world(const struct cluster *cluster)
{
    uint64_t deadline_ms = clock_ms() + COMMAND_RESET_DEADLINE_MS;
    while (status.host == 0 || strcmp(status.world_state, "running") != 0) {
        if (status_needs_new_world(cluster, &status)) {
            static struct cluster renewed;
            renewed = *cluster;
            return renewal_afresh(&renewed);
        }
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_TIMED_OUT, "the reset was accepted, but no fresh world runs after %d s; look at: %s status %s",
                                COMMAND_RESET_DEADLINE_MS / 1000, command_name(), cluster->shown);
        }
        sleep_ms(20);
        status_collect(cluster, &status);
    }
    return OUTCOME_OK;
}

enum outcome command_world_reset(const struct cluster *cluster)
{
    status_collect(cluster, &status);
    if (status.state == CLUSTER_STOPPED || status.state == CLUSTER_NO_QUORUM || !status.background_alive) {
        return status_require_world(cluster, &status, "world reset");
    }
    if (strcmp(status.world_state, "stopped") != 0) {
        return outcome_fail(OUTCOME_FAILED, "world reset refused: the world is not stopped but %s; a reset would destroy it",
                            status.world_state);
    }
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        if (status.nodes[node].need == NEED_PROCESSOR) {
            return outcome_fail(OUTCOME_FAILED,
                                "world reset refused, as no new world could be created: node %u: "
                                "%s; what to do: %s status %s",
                                node, status.nodes[node].reason, command_name(), cluster->shown);
        }
    }
    unsigned leader = status.leader;
    if (background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d reset", leader, COMMAND_MANAGEMENT_DEADLINE_MS) != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED, "world reset failed: node %u said: %s; look at: %s status %s", leader, call.sentence,
                            command_name(), cluster->shown);
    }
    enum outcome outcome = wait_for_fresh_world(cluster);
    return outcome == OUTCOME_OK && cluster->world_program == BOOT_WORLD_LINUX ? system_bring(cluster) : outcome;
}

/* --- Faults --- */

static enum outcome ask_formatted(const struct cluster *cluster, const char *what, const char *verb, unsigned a, unsigned b, bool two)
{
    char request[64];
    if (two) {
        snprintf(request, sizeof request, "%s %u %u", verb, a, b);
    } else {
        snprintf(request, sizeof request, "%s %u", verb, a);
    }
    return background_ask(cluster, &call, what, request);
}

enum outcome command_cut(const struct cluster *cluster, unsigned from, unsigned to, bool one_way)
{
    enum outcome outcome = ask_formatted(cluster, "fault cut", "cut", from, to, true);
    if (outcome == OUTCOME_OK && !one_way) {
        outcome = ask_formatted(cluster, "fault cut", "cut", to, from, true);
    }
    return outcome;
}

enum outcome command_isolate(const struct cluster *cluster, unsigned node)
{
    return ask_formatted(cluster, "fault isolate", "isolate", node, 0, false);
}

enum outcome command_heal(const struct cluster *cluster)
{
    return background_ask(cluster, &call, "fault heal", "heal");
}

/* --- Looking --- */

static enum outcome copy_file(const struct cluster *cluster, const char *path)
{
    static char buffer[65536];
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/%s: %s", cluster->shown, path, strerror(errno));
    }
    enum outcome outcome = OUTCOME_OK;
    for (;;) {
        ssize_t got = read(descriptor, buffer, sizeof buffer);
        if (got == 0) {
            break;
        }
        int error = got < 0 ? errno : file_write_all(STDOUT_FILENO, buffer, (size_t)got);
        if (error != 0) {
            outcome = outcome_fail(OUTCOME_FAILED, "copying %s/%s to standard output failed: %s", cluster->shown, path, strerror(error));
            break;
        }
    }
    close(descriptor);
    return outcome;
}

enum outcome command_log(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    if (cluster_on_hosts(cluster) && node_identity_here() != node) {
        enum outcome outcome = lifecycle_need_background(cluster);
        return outcome == OUTCOME_OK ? agents_print_log(cluster, node) : outcome;
    }
    if (access(node_path(path, node, "node.log"), F_OK) != 0) {
        return outcome_fail(OUTCOME_FAILED, "node %u has no log: it has never been started; start it with: %s node start %s %u", node,
                            command_name(), cluster->shown, node);
    }
    return copy_file(cluster, path);
}

enum outcome command_capture(const struct cluster *cluster, const char *file)
{
    char path[PATH_MAX];
    char what[PATH_MAX + 16];
    char request[PATH_MAX + 16];
    if (!cluster_resolve(cluster, file, path)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the capture file is too long");
    }
    snprintf(request, sizeof request, "capture %s", path);
    snprintf(what, sizeof what, "capture into %s", path);
    enum outcome outcome = background_ask(cluster, &call, what, request);
    if (outcome == OUTCOME_OK) {
        progress("all frames of the switch go to %s until: %s capture %s --stop", path, command_name(), cluster->shown);
    }
    return outcome;
}

enum outcome command_capture_stop(const struct cluster *cluster)
{
    return background_ask(cluster, &call, "capture", "capture-stop");
}

enum outcome command_port(const struct cluster *cluster)
{
    if (cluster_on_hosts(cluster)) {
        return outcome_fail(OUTCOME_FAILED,
                            "port failed: the nodes of %s run on hosts, so there is no switch here",
                            cluster->shown);
    }
    enum outcome outcome = background_ask(cluster, &call, "port", "ping");
    if (outcome == OUTCOME_OK) {
        printf("%s/port.sock\n", cluster->directory);
        if (strlen(cluster->directory) + sizeof "/port.sock" > sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
            progress("that path is longer than an address of a Unix socket may be; connect to "
                     "port.sock from within the directory");
        }
    }
    return outcome;
}

/* --- The management port itself --- */

static enum outcome check_runs(const struct cluster *cluster, unsigned node)
{
    if (cluster_on_hosts(cluster)) {
        return lifecycle_need_background(cluster);      /* the agent says whether it runs */
    }
    return qemu_running(node, NULL) ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "node %u is down; start it: %s node start %s %u", node, command_name(),
                                                                cluster->shown, node);
}

static enum outcome judge_management(const struct cluster *cluster, unsigned node, enum status result)
{
    if (result == STATUS_OK) {
        return OUTCOME_OK;
    }
    if (result == STATUS_TIMED_OUT) {
        return outcome_fail(OUTCOME_TIMED_OUT, "the management port of node %u does not answer; read its log: %s log %s %u", node,
                            command_name(), cluster->shown, node);
    }
    return outcome_fail(OUTCOME_FAILED, "node %u: %s: %s", node, status_name(result), call.sentence);
}

enum outcome command_manage(const struct cluster *cluster, unsigned node, const char *line)
{
    enum outcome outcome = check_runs(cluster, node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    enum status result = background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d %s", node, COMMAND_MANAGEMENT_DEADLINE_MS, line);
    fputs(call.text, stdout);
    return judge_management(cluster, node, result);
}

enum outcome command_manage_raw(const struct cluster *cluster, unsigned node)
{
    enum outcome outcome = check_runs(cluster, node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    uint8_t bytes[COMMAND_RAW_BYTES_MAX + 1];
    size_t count = fread(bytes, 1, sizeof bytes, stdin);
    if (count > COMMAND_RAW_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "at most %d bytes can be sent to a management port at once", COMMAND_RAW_BYTES_MAX);
    }
    char hex[2 * COMMAND_RAW_BYTES_MAX + 1];
    format_hex(bytes, count, hex);
    enum status result = background_request(&call, COMMAND_MANAGEMENT_RAW_DEADLINE_MS + 500, "raw %u %d %s", node, COMMAND_MANAGEMENT_RAW_DEADLINE_MS, hex);
    return judge_management(cluster, node, result);
}
