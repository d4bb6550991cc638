/* Takes images from Docker's store by its own command line. skopeo's client of the daemon may be
 * too old for it, and Docker's snap cannot write to the cache. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_DOCKER_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_DOCKER_H

#include "cluster-sim/command/rootfs/image/cache.h"

#define DOCKER_SAVED "image.tar"

/* Writes the image to DOCKER_SAVED in the work directory. Without a tag, `name` means `latest`.
 * docker prints to standard error. */
const char *docker_save(const struct cache *cache, const char *name);

#endif
