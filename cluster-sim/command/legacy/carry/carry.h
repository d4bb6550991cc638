/* The objects of a world without a system (migration_objects.h), into one with the small system
 * and CPython: `eidolon world renew`.
 *
 * The package in world/ does the work there. It is data of this command, and is in the new world only
 * for as long as that takes. Only it knows what cannot come: this Python may lack what an object
 * needs. */
#ifndef EIDOLON_COMMAND_CARRY_H
#define EIDOLON_COMMAND_CARRY_H

#include "cluster-sim/command/legacy/migration_objects.h"

/* The size of the new world, for one of `old_mib` with these objects. `named_mib`: what the user
 * wants; 0: enough for the objects, and as much room as there was. Says it if that is more. */
unsigned carry_world_mib(unsigned old_mib, unsigned named_mib,
                         const struct migration_objects *objects);

/* Make all in the world of `cluster`, which has nothing of a user's yet, and list on stderr what
 * cannot come. Returns when it is committed. FAILED: said; that world is of no use. */
MUST_CHECK enum outcome carry_objects(const struct cluster *cluster,
                                      const struct migration_objects *objects);

#endif
