/* Builds a service's image on the workstation, with docker or else buildah; EIDOLON_BUILDER chooses
 * one. The image stays in the builder's store, and is copied into the image cache under the
 * service's `image`, as if it had been pulled. Errors: rootfs/scratch.h. */
#ifndef EIDOLON_COMMAND_COMPOSE_BUILD_H
#define EIDOLON_COMMAND_COMPOSE_BUILD_H

#include <jansson.h>
#include <stdbool.h>

/* From the command line; they add to what the file says. */
struct build_options {
    bool no_cache, pulls, is_quiet;
    json_t *more; /* further words for the builder, or NULL */
};

/* The project's service `name` must have `build`. The builder prints to standard error. */
const char *build_image(const json_t *project, const char *name,
                        const struct build_options *options);
/* A second name of that image in the cache, unique to the project. Valid until the next call. */
const char *build_private_name(const json_t *project, const char *name);

#endif
