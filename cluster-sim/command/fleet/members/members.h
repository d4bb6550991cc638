/* Converts between a decrypted roster and the members of a plan, and commits changed members. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_MEMBERS_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_MEMBERS_H

#include "cluster-sim/command/fleet/members/plan.h"
#include "cluster-sim/command/nodes/roster/client.h"

/* Fill *facts, with fresh entropy. The caller wipes it. FAILED: reported. */
MUST_CHECK enum outcome members_read(const struct roster_draft *draft,
                                     const struct cluster_status *status, struct plan_facts *facts);

/* The nodes that are up and could run the world: no witnesses, nor those with lesser processors. */
node_set members_capable(const struct cluster *cluster, const struct cluster_status *status);

/* Put `members` into *draft, and commit it, as roster_client_commit does. FAILED: also if a new
 * witness would leave no capable voter, or not all nodes would accept it. */
MUST_CHECK enum outcome members_commit(struct cluster *cluster, struct cluster_status *status,
                                       struct roster_draft *draft,
                                       const struct plan_member *members);

/* For `deploy`: `nodes` have run before, and are about to be installed on blank machines of `kind`.
 * Give them new keys and MAC addresses, so that their old machines stay out. If the cluster cannot
 * commit a roster now, that is only a warning. `status` is current. Failures are reported. */
MUST_CHECK enum outcome members_revoke(struct cluster *cluster, struct cluster_status *status,
                                       node_set nodes, enum machine_kind kind);

#endif
