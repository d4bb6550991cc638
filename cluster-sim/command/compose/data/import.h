/* Fills a volume or a writable bind mount from a tar archive. The files are unpacked beside it, and
 * take its place in one step, so a failure at any point leaves it as it was. */
#ifndef EIDOLON_COMMAND_COMPOSE_DATA_IMPORT_H
#define EIDOLON_COMMAND_COMPOSE_DATA_IMPORT_H

#include "cluster-sim/command/compose/plan.h"

struct volume_import {
    const char *name; /* as in volume_catalog_find */
    int tar;
    bool may_replace; /* its data, after a restore point is kept */
    bool may_restart; /* the services that use it */
};

/* The first mount of the project's file that `name` stands for, or NULL. */
json_t *import_find_mount(json_t *project, const char *name);

/* The plan has its project and request, and a running cluster with the Compose lock. Failures are
 * reported. */
MUST_CHECK enum outcome import_run(struct plan *plan, const struct volume_import *import);

#endif
