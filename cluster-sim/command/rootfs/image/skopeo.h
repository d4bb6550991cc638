/* Runs skopeo(1), which owns logins, TLS, registries.conf and the signature policy. It ends with
 * this process, and keeps its temporary files in the cache's work directory. Texts: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_SKOPEO_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_SKOPEO_H

#include "cluster-sim/command/rootfs/image/cache.h"
#include "cluster-sim/command/rootfs/image/reference.h"

struct skopeo {
    const struct cache *cache;
    const struct reference *reference;
    const char *directory; /* of relative paths in the reference */
    bool has_v3;
    bool is_unreachable; /* set on failure: the registry is down, rather than refusing the image */
};

/* Download the blobs that the cache lacks from a registry, unchanged. The caller has cache_lock. */
const char *skopeo_pull(struct skopeo *skopeo, struct digest *manifest);

/* Read the image's configuration, byte for byte. The caller frees *text. */
const char *skopeo_read_configuration(struct skopeo *skopeo, char **text, size_t *bytes);

/* Copy the image to SKOPEO_COPY in the work directory: manifest.json, and blobs by their digits. */
#define SKOPEO_COPY "copy"
const char *skopeo_copy(struct skopeo *skopeo);

#endif
