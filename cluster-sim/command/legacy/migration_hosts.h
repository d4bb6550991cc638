/* `eidolon world renew` of a cluster on hosts: its world comes to this machine, is renewed here like
 * that of any cluster on one machine (migration_cluster.h), and goes back.
 *
 *   DIR/renewal-here     a cluster of one node on this machine, with the world of the hosts
 *   DIR/renewal-next     what DIR has for hosts and what they get: as `create` makes it, with a world
 *   DIR/newer-world      what is to be DIR/old-world
 *
 * All hosts have their parts before anything changes. Then DIR/renewal.switch is written: from there
 * on DIR takes the parts for known that its hosts have not taken yet, and each takes its own when its
 * node is started (agents.h). Until then a host starts neither world.
 *
 * A host that still has its old disk, whoever starts it, is no member of the new cluster, which begins
 * in a later term: so it joins anew, and the old world never speaks beside the new one.
 *
 * All functions work in DIR, while all nodes are down. FAILED: said; nothing has changed. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_HOSTS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_HOSTS_H

#include "cluster-sim/command/state/cluster.h"

/* Make MIGRATION_HERE. `*term`: the last one of the hosts' disks. */
MUST_CHECK enum outcome migration_fetch(const struct cluster *cluster, uint64_t *term);

/* The same where the hosts have no world. */
MUST_CHECK enum outcome migration_fetch_nothing(const struct cluster *cluster);

/* Let the hosts go on with the world of the cluster in `folder`, which stands on this machine, and let
 * MIGRATION_AWAY be MIGRATION_KEPT. The nodes stay down until they are started. */
MUST_CHECK enum outcome migration_deliver(const struct cluster *cluster, const char *directory,
                                          uint64_t term);

#endif
