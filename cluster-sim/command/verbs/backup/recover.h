/* `eidolon recover`: a cluster that has lost most of its disks for good goes on from what is left.
 *
 * Taken is all that the survivor's disk holds: its checkpoint and the whole log behind it, up to
 * the last epoch that is complete, whether a majority had it or not. What clients were told had been
 * committed, so it is in there as far as this disk ever got it. What had not been committed has
 * told nobody anything (GATE), so it contradicts nothing. Of several survivors the one that could
 * lead the others is taken (disk_knowledge.h). Of a disk with a damaged log, the checkpoint counts.
 *
 * The world goes on as a restored one does. For its clients the cluster stays what it was: keys for
 * ssh, addresses, forwards. For its nodes it is another one:
 *
 *   the survivor        begins as the only member, in a term far above all old disks, with another
 *                       sealing key and in another history of the world
 *   whoever answers     gets a blank disk, and joins
 *   whoever does not    is no longer known by its identity, and joins once it is deployed again
 *
 * So no old disk has a vote, or a word: its seals are those of another key, and whoever finds it
 * under a node joins anew (NO-AMNESIA).
 *
 * All or nothing: old disks stay as they are until the new ones are whole, here or on their hosts,
 * and DIR/renewal.switch says so (migration_cluster.h). Whoever dies before: `recover` begins anew,
 * and `start` leaves all as it was. Whoever dies later: either of them finishes it. */
#ifndef EIDOLON_COMMAND_RECOVER_H
#define EIDOLON_COMMAND_RECOVER_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/start.h"

/* `yes`: do not ask. FAILED: a majority is there or may be, nothing is left, or the user does not
 * want it; said, and what ran goes on. Otherwise as lifecycle_start, but OK also without the lost
 * nodes, and DEGRADED if pages or the log were damaged on all disks. */
MUST_CHECK enum outcome recover_cluster(struct cluster *cluster, bool yes,
                                        start_without_world *migrate);

#endif
