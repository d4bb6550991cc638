/* What the addresses of a Compose application's ports mean on hosts.
 *
 * The world enforces them wherever it runs (BRIDGE_NARROW). This module only tells the user, from
 * the specs in a stored world (include/world/container_store.h). It skips damaged ones. */
#ifndef EIDOLON_COMMAND_DISKS_PUBLISHED_PORTS_H
#define EIDOLON_COMMAND_DISKS_PUBLISHED_PORTS_H

#include "cluster-sim/command/disks/page_view.h"
#include "cluster-sim/command/state/cluster.h"

/* Why no client reaches a port with this IPv4 address. NULL: they do, or the cluster is local. */
const char *published_port_obstacle(const struct cluster *cluster, const char *address,
                                    bool is_udp);

/* Prints each port of the world in `pages` that is closed in `cluster`, or has no address. */
void published_ports_report(const struct page_view *pages, const struct cluster *cluster);

/* A service with a port whose address no `up` has recorded, or NULL. Valid until the next call. */
const char *published_ports_find_unaddressed(const struct page_view *pages);

#endif
