/* Which image each reference names (include/world/container_store.h). A tag has the form of a
 * spec. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_TAGS_H
#define OBJECTS_PROGRAMS_CONTAINER_TAGS_H

#include "objects/programs/container/spec.h"

void tags_take_incoming(void);
/* Removes the tags that no service names, but not those of `pull`. Returns the rest, and `specs`:
 * all that keep an image. */
struct specs tags_collect(const struct specs *specs);
/* Removes the images that `words` name as image=REFERENCE, unless a container uses them. */
void tags_remove(const struct list *words);

#endif
