/* Imports a MicroPython world's objects (migration_objects.h) into a world with the small system
 * and CPython, for `eidolon world renew`.
 *
 * The Python package in world/ does the work. It is embedded in this command, and removed from the
 * new world afterwards. Only it can determine which objects CPython cannot rebuild. */
#ifndef EIDOLON_COMMAND_CARRY_H
#define EIDOLON_COMMAND_CARRY_H

#include "cluster-sim/command/legacy/migration_objects.h"

/* The new world's size, given the old one's and its objects. `named_mib`: the user's choice; 0:
 * enough for the objects, with as much free space as before. Prints a notice if it grows. */
unsigned carry_world_mib(unsigned old_mib, unsigned named_mib,
                         const struct migration_objects *objects);

/* Rebuild the objects in the fresh world of `cluster`, and list on stderr those that cannot
 * migrate. Returns after the commit. FAILED: reported; that world is unusable. */
MUST_CHECK enum outcome carry_objects(const struct cluster *cluster,
                                      const struct migration_objects *objects);

#endif
