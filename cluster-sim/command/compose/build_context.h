/* Keeps clusters out of images. A cluster's directory is often inside its project, where `COPY . .`
 * would take its keys and disks. */
#ifndef EIDOLON_COMMAND_COMPOSE_BUILD_CONTEXT_H
#define EIDOLON_COMMAND_COMPOSE_BUILD_CONTEXT_H

#include <jansson.h>
#include <stdbool.h>

/* `build` is as in compose/file/build.h. Returns an error text (rootfs/scratch.h) if one of its
 * contexts has a cluster's directory that the builder's ignore file does not exclude. */
const char *build_context_check(const json_t *build, bool is_buildah);

#endif
