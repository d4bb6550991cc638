/* A container's file systems, as the OCI's runtime specification lists them. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_MOUNTS_H
#define OBJECTS_PROGRAMS_CONTAINER_MOUNTS_H

#include "objects/programs/container/spec.h"

/* Mounts all, and makes the container's root that of the caller, which is process 1 in new
 * namespaces. The world's own files are out of reach afterwards. */
void mounts_enter(const struct spec *spec);
/* For a container that does not run: mounts only what has its files, and changes the root of the
 * caller, which has a new mount namespace. */
void mounts_enter_files(const struct spec *spec);

#endif
