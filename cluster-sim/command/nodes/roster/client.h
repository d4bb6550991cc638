/* Fetches the cluster's roster (include/disk/roster.h) from its nodes, and commits new ones.
 *
 * Only a committed roster enters DIR, so a command that dies leaves at worst a stale directory,
 * which the next one refreshes. Works in the cluster's directory. The caller must not hold
 * cluster_lock. An adoption updates *cluster and *status. Failures are reported. */
#ifndef EIDOLON_COMMAND_NODES_ROSTER_CLIENT_H
#define EIDOLON_COMMAND_NODES_ROSTER_CLIENT_H

#include "cluster-sim/command/nodes/status/status.h"
#include "crypto/roster.h"

struct owner_client;

/* As status_collect, but first adopt a later roster if a node has one. Needs no quorum.
 * FAILED: there is one, and DIR cannot take it; *status is valid all the same. */
MUST_CHECK enum outcome roster_client_refresh(struct cluster *cluster,
                                              struct cluster_status *status);

/* After a refresh: has no agent answered, so that DIR may be out of date? */
bool roster_client_is_unconfirmed(const struct cluster *cluster,
                                  const struct cluster_status *status);

/* Adopt the roster that agent_roster_search has found on `host`, which the user has named because
 * none of DIR's hosts is left. FAILED: it is not later than DIR's, or DIR cannot verify it. */
MUST_CHECK enum outcome roster_client_adopt(struct cluster *cluster, const struct roster *roster,
                                            const char *host);

/* Bring DIR up to date at the start of a command: its roster, and then its settings
 * (node_settings_refresh). Does nothing before any node was installed. */
MUST_CHECK enum outcome roster_client_update(struct cluster *cluster);

/* Only its roster. */
MUST_CHECK enum outcome roster_client_update_members(struct cluster *cluster);

/* Why no roster can be committed now, as a clause with advice. NULL: one can. Reports nothing. */
const char *roster_client_obstacle(const struct cluster *cluster,
                                   const struct cluster_status *status);

/* Prepare the command `verb`: claim the operation, refresh, await a leader, and decrypt the current
 * roster, or generation 0, into *draft. The caller wipes it. NO_QUORUM, FAILED: nothing changed. */
MUST_CHECK enum outcome roster_client_begin(struct cluster *cluster, struct cluster_status *status,
                                            const char *verb, struct roster_draft *draft);

/* Increment the generation of *draft, sign it with DIR's key, submit it and adopt it. After a
 * success *draft can be edited and committed again. Fails as roster_client_submit does. */
MUST_CHECK enum outcome roster_client_commit(struct cluster *cluster, struct cluster_status *status,
                                             struct roster_draft *draft);

/* Have a signed roster committed, through failovers, without adopting it.
 * FAILED: the leader refused it, or another roster took its generation; it will never apply.
 * TIMED_OUT: it may still be committed. */
MUST_CHECK enum outcome roster_client_submit(const struct cluster *cluster,
                                             struct cluster_status *status,
                                             const struct roster *roster);

/* Ask `node` through this connected client, as DIR has an outdated name for its host. It is
 * borrowed until a call with NULL. */
void roster_client_route(unsigned node, struct owner_client *client);

#endif
