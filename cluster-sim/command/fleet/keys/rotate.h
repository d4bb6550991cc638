/* Replaces the cluster's keys: `eidolon keys rotate`, and the end of every revocation.
 *
 * A node's seed decrypts each roster that lists its key. So the nodes are renewed first, and the
 * new data key and host key come with the first roster that no old seed opens. */
#ifndef EIDOLON_COMMAND_FLEET_KEYS_ROTATE_H
#define EIDOLON_COMMAND_FLEET_KEYS_ROTATE_H

#include "cluster-sim/command/nodes/status/status.h"
#include "crypto/roster.h"

/* Note in *draft that all keys must be replaced. FAILED: reported. */
MUST_CHECK enum outcome rotate_mark_all(struct roster_draft *draft);

/* roster_client_begin, but first restart a local node that an interrupted rekey has halted. */
MUST_CHECK enum outcome rotate_begin(struct cluster *cluster, struct cluster_status *status,
                                     const char *verb, struct roster_draft *draft);

/* After that: renew the marked nodes in turn, then rotate. Any roster from somebody
 * else makes it fail, so a former administrator cannot return unnoticed. Failures are reported. */
MUST_CHECK enum outcome rotate_finish(struct cluster *cluster, struct cluster_status *status,
                                      struct roster_draft *draft);

#endif
