/* Carries out `node add`, `node remove` and `node replace`.
 *
 *   1. plan, check the new machines, ask, and write the journal
 *   2. commit the first roster; install the new nodes, and wait until they are ready
 *   3. before a node begins to leave: wait until the others have its restore points
 *   4. before its key is dropped: wait until it is out of Raft's configuration
 *   5. erase its machine, if the others hold everything; delete the journal
 *
 * The same request continues an unfinished plan after its last committed roster, so everything
 * between two rosters can be repeated. A plan without a committed roster is made again. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_CHANGE_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_CHANGE_H

#include "cluster-sim/command/fleet/members/plan.h"
#include "cluster-sim/command/install/options.h"

/* `install` is for new nodes. `is_confirmed`: do not ask. All failures are reported. */
MUST_CHECK enum outcome change_members(struct cluster *cluster, const struct plan_request *request,
                                       const struct install_options *install, bool is_confirmed);

#endif
