/* `eidolon ntp`: shows or sets the nodes' time server (state/time_server.h). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/restore_point_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/time_server.h"

static const struct command_option step_option = {
    "--step", .help = "set the world's wall clock to the nodes' time now, forward or back"};

enum { TEXT_BYTES = 32 };

static void describe(const struct boot_config *config, char text[TEXT_BYTES])
{
    const uint8_t *address = config->time_server;
    unsigned port = config->time_server_port[0] | (unsigned)config->time_server_port[1] << 8;
    if (port == 0) {
        snprintf(text, TEXT_BYTES, "none");
    } else {
        bool here = memcmp(address, private_gateway_address, sizeof config->time_server) == 0;
        const uint8_t loopback[4] = {127, 0, 0, 1};
        address = here ? loopback : address;
        snprintf(text, TEXT_BYTES, "%u.%u.%u.%u:%u", address[0], address[1], address[2], address[3],
                 port);
    }
}

/* Read the boot configuration of `node`; with `server`, write it with that one. What stands behind
 * the configuration stays. */
static enum outcome visit(unsigned node, const struct time_server *server, char text[TEXT_BYTES])
{
    char path[NODE_PATH_BYTES], content[COMMAND_SMALL_FILE_BYTES_MAX];
    struct boot_config config;
    size_t bytes;
    int error = file_read(node_path(path, node, "boot.conf"), content, sizeof content, &bytes);
    if (error == 0 && bytes < sizeof config) {
        return outcome_fail(OUTCOME_FAILED, "%s is damaged", path);
    }
    if (error == 0) {
        memcpy(&config, content, sizeof config);
        if (server != NULL) {
            time_server_put(&config, server);
            config.checksum =
                hash64(BOOT_CONFIG_MAGIC, &config, offsetof(struct boot_config, checksum));
            memcpy(content, &config, sizeof config);
            error = file_write(path, content, bytes);
        }
        describe(&config, text);
    }
    explicit_bzero(content, sizeof content);
    explicit_bzero(&config, sizeof config);
    return error == 0 ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "%s: %s", path, strerror(error));
}

/* A node that is down, or of a release that knows no time server, reads it when it starts. */
static bool report(unsigned node, const struct time_server *server)
{
    static struct background_call call;
    char reported[TEXT_BYTES] = "none";
    if (server->port != 0) {
        const uint8_t *at = server->address;
        snprintf(reported, sizeof reported, "%u.%u.%u.%u:%u", at[0], at[1], at[2], at[3],
                 server->port);
    }
    return node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "time-server %s", reported) ==
           STATUS_OK;
}

static bool is_bare_metal(unsigned node)
{
    return machine_kind_recall(node) != MACHINE_HOSTED;
}

static enum outcome require_bare_metal(const struct cluster *cluster)
{
    static struct cluster_status status;
    status_collect(cluster, &status); /* learns what the nodes run on */
    FOR_EACH_NODE (node, cluster->members) {
        if (is_bare_metal(node)) {
            return agents_require_current(cluster, &status, "ntp", false);
        }
    }
    return outcome_fail(OUTCOME_USAGE,
                        "%s has no bare-metal node yet, and other nodes take the time from their "
                        "hosts' clocks; let the hosts ask a time server",
                        cluster->shown);
}

/* The agent stores it, whether the node runs or not. */
static enum outcome tell_agent(const struct cluster *cluster, unsigned node, const char *shown)
{
    static struct background_call call;
    if (!is_bare_metal(node)) {
        progress("node %u is not known as bare metal, so it keeps using its host's clock", node);
    } else if (node_request(&call, node, COMMAND_AGENT_END_MS, "agent set-time-server %s", shown) !=
               STATUS_OK) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "ntp failed at node %u: %s; when that is fixed: %s ntp %s %s", node,
                            call.sentence, command_name(), cluster->shown, shown);
    }
    return OUTCOME_OK;
}

static enum outcome set_by_agents(struct cluster *cluster, const char *text)
{
    struct time_server server;
    char shown[TEXT_BYTES] = "none", path[NODE_PATH_BYTES];
    TRY(time_server_parse(text, &server));
    TRY(time_server_check_for_hosts(&server));
    TRY(require_bare_metal(cluster));
    TRY(cluster_lock(cluster));
    FOR_EACH_NODE (node, cluster->members) {
        TRY(visit(node, &server, shown));
        const int error = bundle_write(cluster, node, node_path(path, node, "kernel.elf"));
        if (error != 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "cannot write the bundle of node %u: %s; no node was told", node,
                                strerror(error));
        }
    }
    enum outcome outcome = OUTCOME_OK;
    FOR_EACH_NODE (node, cluster->members) {
        outcome = tell_agent(cluster, node, shown) == OUTCOME_OK ? outcome : OUTCOME_DEGRADED;
    }
    puts(shown);
    return outcome;
}

/* `text` NULL: print it. */
static enum outcome command_ntp(struct cluster *cluster, const char *text)
{
    struct time_server server = {0};
    char shown[TEXT_BYTES] = "none";
    if (text != NULL && placement_of(cluster)->has_agents) {
        return set_by_agents(cluster, text);
    }
    enum outcome outcome = text == NULL ? OUTCOME_OK : time_server_parse(text, &server);
    FOR_EACH_NODE (node, cluster->members) {
        if (outcome != OUTCOME_OK) {
            break;
        }
        outcome = visit(node, text == NULL ? NULL : &server, shown);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (text == NULL) {
            break;
        }
        if (qemu_running(node, NULL) && !report(node, &server)) {
            fprintf(stderr, "node %u takes it when it starts next\n", node);
        }
    }
    puts(shown);
    return OUTCOME_OK;
}

/* The server may have been corrected since the nodes asked it last. */
static enum outcome ask_server_again(const struct cluster *cluster)
{
    struct time_server server = {0};
    char text[TEXT_BYTES] = "none";
    enum outcome outcome = visit(cluster_first_node(cluster), NULL, text);
    outcome = outcome == OUTCOME_OK ? time_server_parse(text, &server) : outcome;
    FOR_EACH_NODE (node, cluster->members) {
        if (server.port == 0) {
            break;
        }
        if (is_bare_metal(node) || qemu_running(node, NULL)) {
            (void)report(node, &server); /* a majority is enough */
        }
    }
    return outcome;
}

/* Step the world's wall clock to the nodes' time, and print that. */
static enum outcome command_ntp_step(const struct cluster *cluster)
{
    static struct cluster_status status;
    static struct background_call call;
    char when[TIMESTAMP_BYTES];
    unsigned long long time_ms;
    TRY(status_await_world(cluster, &status, "ntp --step", 0));
    TRY(ask_server_again(cluster));
    const enum status result = nodes_change(cluster, "time-step", &call);
    if (result == STATUS_INVALID) {
        return outcome_fail(OUTCOME_FAILED,
                            "the nodes' release cannot step the clock; first run: %s upgrade %s",
                            command_name(), cluster->shown);
    }
    if (result != STATUS_OK || sscanf(call.text, "stepped 1 time_ms %llu", &time_ms) != 1) {
        return outcome_fail(result == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED,
                            "ntp --step failed: %s; look at: %s status %s", call.sentence,
                            command_name(), cluster->shown);
    }
    printf("the world's clock shows %s\n", timestamp_text(time_ms / 1000, when));
    return OUTCOME_OK;
}

static enum outcome run_ntp(struct cluster *cluster, const struct arguments *arguments)
{
    const char *server = arguments_word(arguments, 1);
    if (!arguments_has(arguments, &step_option)) {
        return command_ntp(cluster, server);
    }
    return server == NULL
               ? command_ntp_step(cluster)
               : outcome_fail(OUTCOME_USAGE, "--step takes no address: set the time server first, "
                                             "and see in `status` that it answers");
}

const struct command cmd_ntp = {
    .name = "ntp",
    .form = "DIR [ADDRESS|none] [OPTIONS]",
    .summary = "show or set the nodes' time server",
    .details = "ADDRESS is IPV4[:PORT]. Nodes on Linux hosts use their hosts' clocks instead.",
    .options = {&step_option},
    .example = "ntp demo 192.168.1.1",
    .refresh = REFRESH_HOSTS,
    .with = run_ntp,
};
