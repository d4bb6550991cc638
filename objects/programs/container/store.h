/* The files of containers and volumes (include/world/container_store.h). */
#ifndef OBJECTS_PROGRAMS_CONTAINER_STORE_H
#define OBJECTS_PROGRAMS_CONTAINER_STORE_H

#include "objects/programs/container/spec.h"

/* Moves uploaded copies and binds, and their records, into place. */
void store_take_incoming(void);
/* Builds the service's next root file system, and its volumes, while `old`, if any, runs.
 * `renews`: also new anonymous volumes, which store_renew_volumes installs when it has stopped. */
void store_build(const struct spec *old, const struct spec *spec, bool renews);
void store_renew_volumes(void);
/* Removes a stopped service's root file system, and installs the next one, if any. */
void store_switch(const struct spec *spec);
/* Removes incomplete, replaced and unreferenced files. Volumes stay. */
void store_collect(void);
/* Removes the images and layers that none of `users` names. */
void store_collect_images(const struct specs *users);
/* Removes the volumes that only these services mount, but no external ones or bind mounts. Prints
 * which are removed and which are kept. `words` are those of `remove`. */
void store_remove_volumes(const struct list *services, const struct list *words);

#endif
