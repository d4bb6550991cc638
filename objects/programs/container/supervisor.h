/* `container run NAME`, the main process of a service's unit. It owns the network namespace, starts
 * the container, restarts it by its policy, and stops it on SIGTERM. It sleeps in between. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_SUPERVISOR_H
#define OBJECTS_PROGRAMS_CONTAINER_SUPERVISOR_H

#include "objects/programs/container/spec.h"

/* Returns the program's last exit code, or 0 if it was stopped. */
int supervisor_run(const char *name);
/* Runs a one-off container, and returns its exit code. If it `is_attached`, it has the caller's
 * standard streams. SIGINT, SIGTERM or SIGHUP stop it, and a later SIGINT kills it. */
int supervisor_run_once(const struct spec *spec, bool is_attached);

#endif
