#include "cluster-sim/command/nodes/status/roster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/status/status.h"

static void take_member(struct roster_report *report, const char *line)
{
    char wanted[16], actual[16], generation[24];
    unsigned node, ready;
    if (sscanf(line, "member %9u wanted %15s actual %15s lead %*s generation %23s ready %1u", &node,
               wanted, actual, generation, &ready) != 5 ||
        node < 1 || node > COMMAND_NODES_MAX) {
        return;
    }
    const node_set one = node_set_of(node);
    report->members |= one;
    report->spares |= strcmp(wanted, "spare") == 0 ? one : 0;
    report->leaving |= strcmp(wanted, "leaving") == 0 ? one : 0;
    report->voters |= strcmp(actual, "voter") == 0 ? one : 0;
    report->ready |= ready == 1 ? one : 0;
    report->waiting |= strstr(line, " waiting 1") != NULL ? one : 0;
    report->linked |= parse_number(generation, 0, INT64_MAX, &report->generations[node]) ? one : 0;
}

void status_roster_take(struct roster_report *report, const char *line)
{
    uint64_t generation, keys;
    unsigned removed, ready, settled, suspended, heard;
    if (sscanf(line, "lineage suspended %1u hears_suspended %9u", &suspended, &heard) == 2) {
        report->is_suspended = suspended == 1;
        report->hears_suspended = heard;
        return;
    }
    if (sscanf(line,
               "roster generation %18" SCNu64 " keys %9" SCNu64
               " removed %1u ready %1u settled %1u",
               &generation, &keys, &removed, &ready, &settled) != 5) {
        take_member(report, line);
        return;
    }
    report->is_known = true;
    report->generation = generation;
    report->keys = keys;
    report->is_removed = removed == 1;
    report->is_ready = ready == 1;
    report->is_settled = settled == 1;
}

bool status_is_suspended(const struct cluster_status *status, unsigned node)
{
    const struct node_status *about = &status->nodes[node];
    bool is_heard = false, is_linked = false;
    for (unsigned by = 1; by <= COMMAND_NODES_MAX; by++) {
        is_heard |= node_set_has(status->nodes[by].roster.hears_suspended, node);
        is_linked |= status->nodes[by].peers[node].link;
    }
    return about->host_silent ? is_heard && !is_linked : about->roster.is_suspended;
}

bool status_awaits_vote(const struct cluster_status *status, unsigned node)
{
    return node_set_has(status->nodes[status->leader].roster.waiting, node);
}

node_set status_voters(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct node_status *best = NULL;
    FOR_EACH_NODE (node, status->leader != 0 ? node_set_of(status->leader) : cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->roster.generation != 0 && about->roster.voters != 0 &&
            !about->roster.is_removed && (best == NULL || about->last_index > best->last_index)) {
            best = about;
        }
    }
    return best != NULL ? best->roster.voters : cluster_voters(cluster);
}

node_set status_spares(const struct cluster *cluster, const struct cluster_status *status)
{
    const node_set voters = status_voters(cluster, status);
    const bool is_swapped = (voters & cluster->spares) != 0 && !status_is_changing(status);
    return (is_swapped ? cluster->members & ~cluster->leaving : cluster->spares) & ~voters;
}

const struct roster_report *status_newest_roster(const struct cluster_status *status)
{
    const struct roster_report *newest = &status->nodes[status->leader].roster;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const struct roster_report *report = &status->nodes[node].roster;
        newest = report->generation > newest->generation ? report : newest;
    }
    return newest;
}

bool status_members_differ(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct roster_report *newest = status_newest_roster(status);
    return newest->generation > cluster->generation &&
           (newest->members != cluster->members || newest->spares != cluster->spares ||
            newest->leaving != cluster->leaving);
}

bool status_is_changing(const struct cluster_status *status)
{
    const struct roster_report *leader = &status->nodes[status->leader].roster;
    return leader->generation != 0 && !leader->is_settled;
}
