/* Runs skopeo(1), which owns logins, TLS, registries.conf and the signature policy. It ends with
 * this process, and keeps its temporary files in the cache's work directory. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_SKOPEO_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_SKOPEO_H

#include "cluster-sim/command/rootfs/image/cache.h"
#include "cluster-sim/command/rootfs/image/reference.h"

enum skopeo_failure {
    SKOPEO_REFUSED,    /* or any other failure that would recur */
    SKOPEO_NO_VARIANT, /* the index has no build for the processor */
    SKOPEO_TRANSIENT,  /* a broken transfer, a server error or a rate limit */
    SKOPEO_DOWN,       /* the first request failed */
    SKOPEO_STALLED,
};

/* Is the registry unavailable, rather than refusing the image? */
static inline bool skopeo_is_outage(enum skopeo_failure failure)
{
    return failure >= SKOPEO_TRANSIENT;
}

struct skopeo {
    const struct cache *cache;
    const struct reference *reference;
    const char *directory; /* of relative paths in the reference */
    bool has_v3;
    bool has_fallback; /* a cached image would do: a registry that is down is not tried again */
    enum skopeo_failure failure; /* set by a call that fails */
};

/* Download the blobs that the cache lacks from a registry, unchanged. The caller has cache_lock. */
const char *skopeo_pull(struct skopeo *skopeo, struct digest *manifest);

/* Read the image's configuration, byte for byte. The caller frees *text. */
const char *skopeo_read_configuration(struct skopeo *skopeo, char **text, size_t *bytes);

/* Copy the image to SKOPEO_COPY in the work directory: manifest.json, and blobs by their digits. */
#define SKOPEO_COPY "copy"
const char *skopeo_copy(struct skopeo *skopeo);

#endif
