/* Variables in values: $NAME, ${NAME}, ${NAME:-default} and the other forms of the specification.
 * What a variable holds is never expanded again. Messages are about `place`. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_INTERPOLATE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_INTERPOLATE_H

#include "cluster-sim/command/compose/file/item.h"

/* The value among the reader's variables, or else in the object `further`, which may be NULL.
 * NULL: it is not set. */
const char *interpolate_lookup(const struct item *place, const json_t *further, const char *name);

const char *interpolate_text(const struct item *place, const json_t *further, const char *text);

/* Expand all values of a tree, but not its keys. */
void interpolate_tree(struct item *item);

#endif
