/* Containers of releases before 0.14, whose specs have no `version`. They need a new supervisor,
 * but no new root file system: an upgrade must not cost what they wrote outside of mounts. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_OUTDATED_H
#define OBJECTS_PROGRAMS_CONTAINER_OUTDATED_H

#include "objects/programs/container/spec.h"

/* Whether `next` differs from such a spec only by what its release lacked. `old` may be NULL. */
bool outdated_only_restarts(const struct spec *old, const struct spec *next);
/* Prints one notice about them all, if there are any. `changed` get a new container. */
void outdated_announce(const struct specs *installed, const struct specs *incoming,
                       const struct list *changed);

#endif
