/* `eidolon world renew` for a cluster on hosts: its world is fetched to the workstation, migrated
 * as a local one (migration_cluster.h), and sent back.
 *
 *   `DIR/renewal-here`  a local one-node cluster with the fetched world
 *   `DIR/renewal-next`  the new configuration and bundles, as from `create`, with a world
 *   `DIR/newer-world`   what will become DIR/old-world
 *
 * All hosts receive their bundles before anything changes. Writing MIGRATION_SWITCH commits: DIR
 * then treats the new bundles as current, and each host installs its own when its node is started
 * (agents.h). Until then a host starts neither world.
 *
 * A node with an old disk is not a member of the new cluster, which starts in a later term. It has
 * to rejoin, so the old world never runs beside the new one.
 *
 * All functions work in DIR, while all nodes are down. FAILED: reported; nothing has changed. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_HOSTS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_HOSTS_H

#include "cluster-sim/command/state/cluster.h"

/* Create MIGRATION_HERE. `*term`: the last Raft term on the hosts' disks. */
MUST_CHECK enum outcome migration_fetch(const struct cluster *cluster, uint64_t *term);

/* The same where the hosts have no world. */
MUST_CHECK enum outcome migration_fetch_nothing(const struct cluster *cluster);

/* Send the world of the local cluster in `directory` to the hosts, and rename MIGRATION_AWAY to
 * MIGRATION_KEPT. The nodes stay down. */
MUST_CHECK enum outcome migration_deliver(const struct cluster *cluster, const char *directory,
                                          uint64_t term);

#endif
