/* Reads the nodes' seeds and their roster, for `admin recover`: as root on their hosts, or from the
 * directory of a local cluster. Changes nothing.
 *
 * One host may lie or be out of date. So only nodes with identical rosters count, and they must be
 * a majority of that roster's voters and spares. */
#ifndef EIDOLON_COMMAND_FLEET_KEYS_SURVEY_H
#define EIDOLON_COMMAND_FLEET_KEYS_SURVEY_H

#include "cluster-sim/command/fleet/keys/directory.h"

/* Wipe it after use. */
struct survey {
    struct cluster cluster;    /* as the first node has it, with the roster's members */
    struct node_module module; /* of that node */
    struct roster_draft
        draft; /* the current roster, or generation 0; it has the seeds of `nodes` */
    node_set nodes;
};

/* Start from `host`, which names the others. `id` is the start of the cluster's id in hexadecimal,
 * or empty if the host has only one cluster. NO_QUORUM, NOT_FOUND, USAGE, FAILED: reported. */
MUST_CHECK enum outcome survey_hosts(struct survey *survey, const char *host, const char *id);

/* The same for the cluster of the working directory. `host` may be NULL. */
MUST_CHECK enum outcome survey_cluster(struct survey *survey, const struct cluster *cluster,
                                       const char *host);

#endif
