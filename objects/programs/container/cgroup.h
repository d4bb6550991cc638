/* A container's control group. Under systemd it is that of the unit, which has the limits. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_CGROUP_H
#define OBJECTS_PROGRAMS_CONTAINER_CGROUP_H

#include <sys/types.h>

#include "objects/programs/container/spec.h"

/* Moves the caller into the service's group, with its limits. */
void cgroup_enter_new(const struct spec *spec);
/* Moves the caller into the group of `process`. */
void cgroup_enter_of(pid_t process);
void cgroup_remove(const struct spec *spec);

#endif
