/* The volumes and writable bind mounts that a world holds for one project:
 *
 *   {SOURCE: {source, name, type, content, mounts: [SERVICE:TARGET], whole: {SERVICE:TARGET: true},
 *             user?}}
 *
 * `source` is in the store. `type` is "volume", "bind" or "anonymous"; `content` is "empty", "data"
 * or "file". `whole` has the mounts without a subpath. `user` is a running container with it. */
#ifndef EIDOLON_COMMAND_COMPOSE_DATA_CATALOG_H
#define EIDOLON_COMMAND_COMPOSE_DATA_CATALOG_H

#include "cluster-sim/command/compose/plan.h"

/* Uses the plan's cluster, record, suffix and project; record and project may be NULL. The world
 * has this release's runtime. The caller frees `catalog`. Failures are reported. */
MUST_CHECK enum outcome volume_catalog_read(const struct plan *plan, const char *what,
                                            json_t **catalog);

/* Finds an entry by its name, by a bind's path, or by SERVICE:TARGET. NULL: there is none. */
json_t *volume_catalog_find(json_t *catalog, const char *directory, const char *name);

/* Whether `name` is the absolute `path` of a bind, as a file in `directory` could write it. */
bool volume_catalog_names_path(const char *directory, const char *name, const char *path);

#endif
