/* Reads the layers and configuration of a container image from an archive of `docker save`, `podman
 * save` or `skopeo copy`. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_CONTAINER_H
#define EIDOLON_COMMAND_BRING_CONTAINER_H

#include <jansson.h>

#include "cluster-sim/command/rootfs/layers.h"

/* Is this uncompressed tar an image archive rather than a root file system? */
bool container_is_in(struct stretch archive);

/* Append the root file system of its only linux/amd64 image to `tar`. *config: the image's runtime
 * configuration, which the caller frees. `has_v3`: the world's processor is x86-64-v3; an image for
 * a higher level than the world's is refused. */
const char *container_flatten(struct stretch archive, bool has_v3, struct stretch *tar,
                              json_t **config);

/* Can a world run the image that has this configuration? */
const char *container_check_platform(const json_t *configuration, bool has_v3);

/* Add the directories that a runtime creates: /etc, and WorkingDir and Volumes of `config`. */
const char *container_add_directories(json_t *config, struct layers *layers);

#endif
