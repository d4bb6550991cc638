/* A world of this release in place of an older one: `eidolon world renew`.
 *
 * A world runs the program that it was born with, so what is new comes with a new world only. The
 * objects of the old one come along (migration_objects.h), its programs and connections do not.
 *
 * The old world stands still from when its objects are read until the new one has them. Its disks are
 * not touched: the work is done on a copy (migration_cluster.h). So whatever fails, it goes on where it
 * was, with its connections; after a kill of this command, by the next `start`. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/defaults.h"

/* The new one has the small system and CPython (carry/carry.h). `world_mib` 0: as large as it has to
 * be. `yes`: do not ask. FAILED: the old world goes on; said. */
MUST_CHECK enum outcome migration_command(struct cluster *cluster, unsigned world_mib,
                                          enum profile profile, bool yes);

/* The same for a running cluster of an earlier release that has no world: it was never started, or
 * its world was reset. Returns as start_cluster. */
MUST_CHECK enum outcome migration_afresh(struct cluster *cluster);

/* Let the old world that is kept take its place again. The newer one is kept then. */
MUST_CHECK enum outcome migration_back(struct cluster *cluster);

#endif
