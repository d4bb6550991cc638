#include "cluster-sim/command/nodes/restore_point_request.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "include/check.h"

enum status nodes_ask(unsigned node, const char *line, struct background_call *call)
{
    return node_request(call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "%s", line);
}

unsigned long long nodes_generate_token(void)
{
    uint64_t token;
    CHECK(getrandom(&token, sizeof token, 0) == (ssize_t)sizeof token);
    return token >> 2 | 1;
}

/* Is it the leader's last word? Else the node has died or leads no more, or is at other work. */
static bool is_refusal(enum status status)
{
    return status == STATUS_INVALID || status == STATUS_UNSUPPORTED || status == STATUS_REFUSED ||
           status == STATUS_FULL || status == STATUS_NO_SPACE || status == STATUS_NOT_FOUND ||
           status == STATUS_CORRUPT;
}

enum status nodes_change(const struct cluster *cluster, const char *line,
                         struct background_call *call)
{
    static struct cluster_status status;
    uint64_t began_ms = clock_ms(), led_ms = began_ms;
    unsigned leader = 0;
    while (clock_ms() < began_ms + COMMAND_MOMENT_CHANGE_MS &&
           clock_ms() < led_ms + COMMAND_MOMENT_LEADER_MS) {
        if (leader == 0) {
            status_collect(cluster, &status);
            leader = status.leader;
        }
        enum status result = leader == 0 ? STATUS_NOT_LEADER : nodes_ask(leader, line, call);
        const char *done = result == STATUS_OK ? strchr(call->text, ' ') : NULL;
        if (done != NULL && done[1] == '1') {
            return STATUS_OK;
        }
        /* A leader that has just left, as its host is full, no longer knows the request. */
        if (result == STATUS_INVALID) {
            status_collect(cluster, &status);
            result = status.leader == leader ? result : STATUS_NOT_LEADER;
        }
        if (is_refusal(result)) {
            return result;
        }
        if (result == STATUS_OK || result == STATUS_BUSY) {
            led_ms = clock_ms();
        } else {
            leader = 0;
        }
        sleep_ms(COMMAND_MOMENT_ASK_MS);
    }
    text_copy(call->sentence, sizeof call->sentence,
              leader == 0 ? "no node leads a majority" : "the nodes have not finished it");
    return STATUS_TIMED_OUT;
}

enum status nodes_keep_undo(const struct cluster *cluster, struct background_call *call,
                            unsigned *number)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    (void)snprintf(line, sizeof line, "moments keep %llu -", nodes_generate_token());
    const enum status status = nodes_change(cluster, line, call);
    if (status != STATUS_OK) {
        return status;
    }
    return sscanf(call->text, "kept 1 number %9u", number) == 1 ? STATUS_OK : STATUS_INVALID;
}

const char *nodes_reason(const struct background_call *call)
{
    const char *reason = strstr(call->sentence, "reason ");
    return reason != NULL ? reason + strlen("reason ") : call->sentence;
}
