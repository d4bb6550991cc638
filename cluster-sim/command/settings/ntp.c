/* `eidolon ntp`: shows or sets the nodes' time server (state/time_server.h). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/restore_point_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/settings/change.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/time_server.h"

static const struct command_option step_option = {
    "--step", .help = "set the world's wall clock to the nodes' time now, forward or back"};

static struct settings_change change = {.verb = "ntp"};

/* As the user names it. */
static const char *describe(struct time_server server, char text[TIME_SERVER_TEXT_BYTES])
{
    if (time_server_is_loopback(&server)) {
        memcpy(server.address, (const uint8_t[]){127, 0, 0, 1}, sizeof server.address);
    }
    return time_server_text(&server, text);
}

/* A node that is down reads it when it starts. */
static bool report(unsigned node, const struct time_server *server)
{
    static struct background_call call;
    char text[TIME_SERVER_TEXT_BYTES];
    return node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "time-server %s",
                        time_server_text(server, text)) == STATUS_OK;
}

static bool is_bare_metal(unsigned node)
{
    return machine_kind_recall(node) != MACHINE_HOSTED;
}

static enum outcome check_hosts(const struct cluster *cluster, const struct time_server *server)
{
    node_set hosted = 0;
    TRY(time_server_check_for_hosts(server));
    status_collect(cluster, &change.status); /* learns what the nodes run on */
    FOR_EACH_NODE (node, cluster->members) {
        hosted |= is_bare_metal(node) ? 0 : node_set_of(node);
    }
    if (hosted == cluster->members) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s has no bare-metal node yet, and other nodes take the time from "
                            "their hosts' clocks; let the hosts ask a time server",
                            cluster->shown);
    }
    TRY(agents_require_current(cluster, &change.status, "ntp", false));
    FOR_EACH_NODE (node, hosted) {
        progress("node %u is not known as bare metal, so it keeps using its host's clock", node);
    }
    return OUTCOME_OK;
}

static enum outcome set_server(struct cluster *cluster, const char *text)
{
    struct time_server server;
    char shown[TIME_SERVER_TEXT_BYTES];
    TRY(time_server_parse(text, &server));
    TRY(placement_of(cluster)->has_agents ? check_hosts(cluster, &server) : OUTCOME_OK);
    TRY(operation_claim(cluster, "ntp"));
    TRY(settings_change_read(cluster, &change));
    if (settings_change_is_pending(&change)) {
        return outcome_fail(OUTCOME_FAILED,
                            "ntp refused: a change of settings is unfinished; first: %s network "
                            "set %s",
                            command_name(), cluster->shown);
    }
    (void)snprintf(change.options, sizeof change.options, " %s", describe(server, shown));
    change.target.time_server = server;
    TRY(settings_change_store(cluster, &change));
    FOR_EACH_NODE (node, change.survey.answered) {
        if ((is_bare_metal(node) || qemu_running(node, NULL)) && !report(node, &server)) {
            fprintf(stderr, "node %u takes it when it starts next\n", node);
        }
    }
    FOR_EACH_NODE (node, cluster->members & ~change.survey.answered) {
        if (is_bare_metal(node)) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "ntp stopped at node %u: its agent does not answer; when that is "
                                "fixed: %s ntp %s%s",
                                node, command_name(), cluster->shown, change.options);
        }
    }
    return operation_done(cluster, "ntp");
}

/* `text` NULL: only print it. */
static enum outcome command_ntp(struct cluster *cluster, const char *text, bool json)
{
    struct agent_settings settings;
    char shown[TIME_SERVER_TEXT_BYTES];
    TRY(text != NULL ? set_server(cluster, text) : OUTCOME_OK);
    TRY(node_settings_read(cluster, cluster_first_node(cluster), &settings));
    const char *server = describe(settings.time_server, shown);
    if (json) {
        json_print_document(
            json_pack("{so}", "time_server", json_text(server, settings.time_server.port != 0)));
    } else {
        puts(server);
    }
    return OUTCOME_OK;
}

/* The server may have been corrected since the nodes asked it last. */
static enum outcome ask_server_again(const struct cluster *cluster)
{
    struct agent_settings settings;
    TRY(node_settings_read(cluster, cluster_first_node(cluster), &settings));
    FOR_EACH_NODE (node, settings.time_server.port != 0 ? cluster->members : 0) {
        if (is_bare_metal(node) || qemu_running(node, NULL)) {
            (void)report(node, &settings.time_server); /* a majority is enough */
        }
    }
    return OUTCOME_OK;
}

/* Step the world's wall clock to the nodes' time, and print that. */
static enum outcome command_ntp_step(const struct cluster *cluster, bool json)
{
    static struct cluster_status status;
    static struct background_call call;
    char when[TIMESTAMP_BYTES];
    unsigned long long time_ms;
    TRY(status_await_world(cluster, &status, "ntp --step", 0));
    TRY(ask_server_again(cluster));
    const enum status result = nodes_change(cluster, "time-step", &call);
    if (result != STATUS_OK || sscanf(call.text, "stepped 1 time_ms %llu", &time_ms) != 1) {
        return outcome_fail(result == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED,
                            "ntp --step failed: %s; look at: %s status %s", call.sentence,
                            command_name(), cluster->shown);
    }
    if (json) {
        json_print_document(json_pack("{so}", "time", json_time(time_ms, true)));
    } else {
        printf("the world's clock shows %s\n", timestamp_text(time_ms / 1000, when));
    }
    return OUTCOME_OK;
}

static enum outcome run_ntp(struct cluster *cluster, const struct arguments *arguments)
{
    const char *server = arguments_word(arguments, 1);
    if (!arguments_has(arguments, &step_option)) {
        return command_ntp(cluster, server, arguments_want_json(arguments));
    }
    return server == NULL
               ? command_ntp_step(cluster, arguments_want_json(arguments))
               : outcome_fail(OUTCOME_USAGE, "--step takes no address: set the time server first, "
                                             "and see in `status` that it answers");
}

const struct command cmd_ntp = {
    .name = "ntp",
    .form = "DIR [ADDRESS|none] [OPTIONS]",
    .summary = "show or set the nodes' time server",
    .details = "ADDRESS is IPV4[:PORT]. Nodes on Linux hosts use their hosts' clocks instead.",
    .options = {&step_option, &output_option},
    .example = "ntp demo 192.168.1.1",
    .refresh = REFRESH_HOSTS,
    .with = run_ntp,
};
