#include "cluster-sim/command/nodes/restore_point_hold.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/restore_point_request.h"
#include "include/agent/management.h"
#include "include/check.h"

enum { RENEW_MS = 60000 };

static struct hold {
    uint32_t number; /* 0: there is none */
    node_set members;
    unsigned nested; /* further holds of the same restore point */
    unsigned long long token;
    uint64_t renew_ms;
    int directory;
    bool is_temporary;
} hold;

static struct background_call calls[COMMAND_NODES_MAX];

/* `verb`: hold or release. All nodes are asked at once, so that silent ones cost one timeout. */
static void report_nodes(const char *verb)
{
    FOR_EACH_NODE (node, hold.members) {
        node_request_start(&calls[node - 1], node, COMMAND_STATUS_DEADLINE_MS, "moments %s %llu %u",
                           verb, hold.token, (unsigned)hold.number);
    }
    background_calls_wait_nodes(calls, hold.members,
                                clock_ms() + COMMAND_STATUS_DEADLINE_MS + COMMAND_AGENT_MARGIN_MS);
    hold.renew_ms = clock_ms() + RENEW_MS;
}

void restore_point_hold_begin(const struct cluster *cluster, uint32_t number)
{
    if (hold.number == number) {
        hold.nested++;
        return;
    }
    CHECK(hold.number == 0);
    hold = (struct hold){.number = number,
                         .members = cluster->members,
                         .token = nodes_generate_token(),
                         .directory = open(".", O_PATH | O_CLOEXEC)};
    report_nodes("hold");
}

uint32_t restore_point_hold_present(const struct cluster *cluster)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    unsigned number = 0;
    (void)snprintf(line, sizeof line, "moments keep %llu +", nodes_generate_token());
    if (nodes_change(cluster, line, calls) != STATUS_OK ||
        sscanf(calls[0].text, "kept 1 number %9u", &number) != 1) {
        return 0;
    }
    restore_point_hold_begin(cluster, number);
    hold.is_temporary = true;
    return number;
}

void restore_point_hold_renew(void)
{
    if (hold.number == 0 || clock_ms() < hold.renew_ms) {
        return;
    }
    const int before = folder_visit(hold.directory);
    if (before >= 0) {
        report_nodes("hold");
        const bool has_returned = folder_return(before);
        CHECK(has_returned);
    }
}

void restore_point_hold_end(const struct cluster *cluster)
{
    unsigned answers = 0;
    bool is_read = false;
    if (hold.nested > 0) {
        hold.nested--;
        return;
    }
    report_nodes("release");
    for (unsigned at = 0; at < COMMAND_NODES_MAX; at++) {
        answers += calls[at].status == STATUS_OK;
        is_read |= calls[at].status == STATUS_OK && strncmp(calls[at].text, "readers 0", 9) != 0;
    }
    if (hold.is_temporary && !is_read && answers > cluster_size(cluster) / 2) {
        char line[MANAGEMENT_LINE_BYTES_MAX];
        (void)snprintf(line, sizeof line, "moments drop %u", (unsigned)hold.number);
        const enum status status = nodes_change(cluster, line, calls);
        (void)status; /* otherwise it ages */
    }
    if (hold.directory >= 0) {
        close(hold.directory);
    }
    hold.number = 0;
}
