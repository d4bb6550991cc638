/* Exchanges rosters with an agent as a guest (crypto/owner_link.h). That needs no key, directory or
 * background process, and works while the node is down. Neither side is authenticated, so only the
 * roster's own signatures count. Nothing is printed: `reason` explains a failure.
 *
 * CLOSED, TIMED_OUT: the agent is unreachable. UNSUPPORTED: something else answers there. */
#ifndef EIDOLON_COMMAND_NODES_AGENT_ROSTER_H
#define EIDOLON_COMMAND_NODES_AGENT_ROSTER_H

#include "cluster-sim/command/state/cluster.h"
#include "include/disk/roster.h"
#include "include/status.h"

/* Get the agent's newest committed roster. `host` is [USER@]HOST. The result is intact and signed
 * by its `signer`, but anybody may have made it: pass it to roster_check_later.
 * NOT_FOUND: the agent has none. CORRUPT: the reply is no roster. */
MUST_CHECK enum status agent_roster_fetch(const char *host, unsigned port, struct roster *out,
                                          char reason[REASON_BYTES_MAX]);

/* The same from a host that `cluster` may not know: at the cluster's port, or else at another that
 * `node add` may have chosen there. FOREIGN: another cluster has its port. */
MUST_CHECK enum status agent_roster_search(const struct cluster *cluster, const char *host,
                                           struct roster *out, char reason[REASON_BYTES_MAX]);

/* Give it a committed roster. OK: it has stored this generation or a later one. REFUSED. */
MUST_CHECK enum status agent_roster_give(const char *host, unsigned port,
                                         const struct roster *roster,
                                         char reason[REASON_BYTES_MAX]);

/* Show it an uncommitted roster that passes roster_check_next. Until its roster changes or it
 * restarts, the agent also admits the signer, who can then submit it. Here the agent must prove the
 * key of `node`, as a stranger could pass the roster off as committed. REFUSED. */
MUST_CHECK enum status agent_roster_propose(const char *host, unsigned port, unsigned node,
                                            const struct roster *roster,
                                            char reason[REASON_BYTES_MAX]);

#endif
