/* `eidolon world renew`: replaces a MicroPython world with a world of this release.
 *
 * Such a world keeps the code of its first boot, so new features need a new world. Objects migrate
 * (migration_objects.h); running programs and connections do not.
 *
 * The old world is paused from the export until the import is complete. The work is done on a copy
 * of its disks (migration_cluster.h), so after any failure it resumes with its connections; if this
 * command is killed, at the next `start`. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/defaults.h"

/* Migrate to the small system with CPython (carry/carry.h). `world_mib` 0: as large as needed.
 * `yes`: do not ask. FAILED: reported; the old world continues. */
MUST_CHECK enum outcome migration_command(struct cluster *cluster, unsigned world_mib,
                                          enum profile profile, bool yes);

/* The same for a running cluster of an earlier release that has no world: it was never started, or
 * its world was reset. Returns as start_cluster. */
MUST_CHECK enum outcome migration_afresh(struct cluster *cluster);

/* Switch back to the saved old world, and save the newer one in its place. */
MUST_CHECK enum outcome migration_back(struct cluster *cluster);

#endif
