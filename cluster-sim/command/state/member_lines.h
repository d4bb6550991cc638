/* The lines of DIR/cluster that replace `nodes` and `host` once a cluster has a roster.
 *
 *   roster GENERATION
 *   member N ROLE LEAD MAC MEMORY_MIB AGENT_PORT HOST     0: the cluster's; `-`: no host
 *
 * A line `node_cores N LIMIT` may follow. A host's file may have it without a roster. */
#ifndef EIDOLON_COMMAND_STATE_MEMBER_LINES_H
#define EIDOLON_COMMAND_STATE_MEMBER_LINES_H

#include "cluster-sim/command/state/cluster.h"
#include "include/disk/roster.h"

enum { MEMBER_LINES_BYTES_MAX = 32 + COMMAND_NODES_MAX * (80 + COMMAND_HOST_NAME_BYTES_MAX) };

/* `voter`, `spare` or `leaving`, and `any`, `prefer`, `avoid` or `never`, for a member. */
const char *member_role_name(const struct cluster *cluster, unsigned node);
const char *member_lead_name(const struct cluster *cluster, unsigned node);
/* The enum roster_lead of that name; of NULL or any other word, ROSTER_LEAD_ANY. */
uint8_t member_lead_parse(const char *word);

/* Add the member that the rest of a `member` line describes. False: invalid, or repeated. */
MUST_CHECK bool member_lines_parse(struct cluster *cluster, const char *value);

/* The rest of a `node_cores` line. False: invalid, or not of a member. */
MUST_CHECK bool member_lines_parse_cores(struct cluster *cluster, const char *value);

/* Returns the length. */
size_t member_lines_format(const struct cluster *cluster, char text[MEMBER_LINES_BYTES_MAX]);

#endif
