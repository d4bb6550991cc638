#include "cluster-sim/command/verbs/manage.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/node_ops.h"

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

enum outcome command_manage(const struct cluster *cluster, unsigned node, const char *line)
{
    enum outcome outcome = node_ops(cluster)->prepare_request(cluster, node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    enum status result =
        background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d %s", node,
                           COMMAND_MANAGEMENT_DEADLINE_MS, line);
    fputs(call.text, stdout);
    return judge_management(cluster, node, result);
}

enum outcome command_manage_raw(const struct cluster *cluster, unsigned node)
{
    enum outcome outcome = node_ops(cluster)->prepare_request(cluster, node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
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
