/* The projects whose data a world holds. One of them is installed: the world has its services.
 *
 * The world stores their records, so that a rewind, a backup and any copy of the cluster's directory
 * agree with the data. The records are {SUFFIX: RECORD}. A record is an identity (identity.h) with
 * `binds` (binds.h). The suffix ends the names of the project's data
 * (include/world/container_store.h), so replacing a project moves nothing. A project that is
 * replaced before it has `binds` keeps its `old_services`, as the report had them (runtime.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_PROJECTS_H
#define EIDOLON_COMMAND_COMPOSE_PROJECTS_H

#include "cluster-sim/command/compose/plan.h"

/* The record of the project that the report `world` lists; it is made up if the world has none.
 * Borrowed from `world`. NULL: it lists no services. */
json_t *projects_installed(json_t *world);
/* As "the project shop (/srv/shop)". As fault(), but it has its own buffer. */
const char *projects_describe(const json_t *record);

/* Sets the plan's `suffix` and `record`. If another project is installed, that needs `may_replace`
 * unless nothing is left of it, and its services are dropped from the plan's `world`.
 * FAILED: reported. */
MUST_CHECK enum outcome projects_choose(struct plan *plan, bool may_replace);
/* Adds the records to the upload, with the plan's brought up to date. FAILED: reported. */
MUST_CHECK enum outcome projects_pack(struct plan *plan);

#endif
