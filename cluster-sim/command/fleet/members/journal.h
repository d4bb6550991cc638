/* DIR/node-change: the plan of an unfinished `node add`, `node remove` or `node replace`.
 *
 * The roster shows how far a plan has come, but not what `--count 2` or a node's number meant when
 * the command began, nor where the removed nodes are. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_JOURNAL_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_JOURNAL_H

#include "cluster-sim/command/fleet/members/plan.h"
#include "cluster-sim/command/state/cluster.h"

enum { JOURNAL_REQUEST_BYTES = 1024 };

/* It has the nodes' seeds: wipe it. */
struct journal {
    char request[JOURNAL_REQUEST_BYTES]; /* the command's words; empty: there is no journal */
    uint8_t entropy[32];                 /* of the plan's facts */
    struct member_plan plan;
    node_set disposed; /* departing nodes whose machines were dealt with */
    uint64_t checksum;
};

/* FAILED: reported. A missing file is no failure. */
MUST_CHECK enum outcome journal_read(const struct cluster *cluster, struct journal *journal);
MUST_CHECK enum outcome journal_write(const struct cluster *cluster, struct journal *journal);
MUST_CHECK enum outcome journal_remove(const struct cluster *cluster);

#endif
