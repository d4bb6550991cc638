/* The files of containers and volumes (include/container_store.h). */
#ifndef OBJECTS_PROGRAMS_CONTAINER_STORE_H
#define OBJECTS_PROGRAMS_CONTAINER_STORE_H

#include "objects/programs/container/spec.h"

/* Moves the copies and binds that have come, and their records, to their places. */
void store_take_incoming(void);
/* Builds the service's next root file system, and its volumes, while `old`, if any, runs. */
void store_build(const struct spec *old, const struct spec *spec);
/* The service has stopped: its root file system goes, and the next one, if any, takes its place. */
void store_switch(const struct spec *spec);
/* Removes what is half made or replaced, and what no service refers to. Volumes stay. */
void store_collect(void);
/* Those that only these services mount, unless they are external. Names what goes, and what stays.
 * Binds are no volumes. */
void store_remove_volumes(const struct list *services);

#endif
