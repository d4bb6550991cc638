/* A container's image in an archive, as `docker save`, `podman save` and `skopeo copy` write it: which
 * of its files are layers, and what it says of its program. Texts: scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_CONTAINER_H
#define EIDOLON_COMMAND_BRING_CONTAINER_H

#include <jansson.h>

#include "cluster-sim/command/rootfs/layers.h"

/* Is this tar, which is not packed, such an archive and no root file system? */
bool container_is_in(struct stretch archive);

/* The root file system of its one image for Linux on x86-64, behind the end of `tar`. *config: what
 * the image says to its runtime, an object that the caller frees. `has_v3`: the world's processor is
 * x86-64-v3; an image for a higher level than the world's is refused. */
const char *container_flatten(struct stretch archive, bool has_v3, struct stretch *tar,
                              json_t **config);

/* Can a world run the image that has this configuration? */
const char *container_check_platform(const json_t *configuration, bool has_v3);

/* Add the directories that a runtime creates: /etc, and WorkingDir and Volumes of `config`. */
const char *container_add_directories(json_t *config, struct layers *layers);

#endif
