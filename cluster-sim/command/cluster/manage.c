/* `eidolon node manage`: requests to a node's management port. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/cluster.h"

static const struct command_option raw_option = {
    "--raw", .help = "send the bytes of standard input instead of LINE"};

static struct background_call call;

static enum outcome judge_management(const struct cluster *cluster, unsigned node,
                                     enum status result)
{
    if (result == STATUS_OK) {
        return OUTCOME_OK;
    }
    if (result == STATUS_TIMED_OUT) {
        return outcome_fail(
            OUTCOME_TIMED_OUT,
            "the management port of node %u does not answer; read its log: %s log %s %u", node,
            command_name(), cluster->shown, node);
    }
    return outcome_fail(OUTCOME_FAILED, "node %u: %s: %s", node, status_name(result),
                        call.sentence);
}

/* Send one line to the management port of `node` and print the whole answer. FAILED: the answer
 * was an error. */
static enum outcome command_manage(const struct cluster *cluster, unsigned node, const char *line)
{
    if (strlen(line) >= MANAGEMENT_LINE_BYTES_MAX) {
        return outcome_fail(OUTCOME_FAILED, "LINE is too long: a node takes at most %d bytes",
                            MANAGEMENT_LINE_BYTES_MAX - 1);
    }
    TRY(node_ops(cluster)->prepare_request(cluster, node));
    enum status result = node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "%s", line);
    fputs(call.text, stdout);
    return judge_management(cluster, node, result);
}

/* Send the bytes of stdin there as they are. OK: the port has answered a ping after them. */
static enum outcome command_manage_raw(const struct cluster *cluster, unsigned node)
{
    TRY(node_ops(cluster)->prepare_request(cluster, node));
    uint8_t bytes[COMMAND_RAW_BYTES_MAX + 1];
    size_t count = fread(bytes, 1, sizeof bytes, stdin);
    if (count > COMMAND_RAW_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "at most %d bytes can be sent to a management port at once",
                            COMMAND_RAW_BYTES_MAX);
    }
    char hex[2 * COMMAND_RAW_BYTES_MAX + 1];
    format_hex(bytes, count, hex);
    enum status result =
        background_request(&call, COMMAND_MANAGEMENT_RAW_DEADLINE_MS + 500, "raw %u %d %s", node,
                           COMMAND_MANAGEMENT_RAW_DEADLINE_MS, hex);
    return judge_management(cluster, node, result);
}

static enum outcome run_node_manage(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    TRY(cluster_parse_node(cluster, arguments_word(arguments, 1), &node));
    return arguments_has(arguments, &raw_option)
               ? command_manage_raw(cluster, node)
               : command_manage(cluster, node, arguments_word(arguments, 2));
}

const struct command cmd_node_manage = {
    .name = "node manage",
    .form = "DIR NODE LINE|OPTION",
    .summary = "send a request to a node's management port",
    .options = {&raw_option},
    .example = "node manage demo 1 status",
    .with = run_node_manage,
};
