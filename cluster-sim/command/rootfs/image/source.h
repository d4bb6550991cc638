/* Where an image's configuration and layers come from. A registry's blobs stay in the cache. An
 * image on this machine is copied only while its layers are read. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_SOURCE_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_SOURCE_H

#include "cluster-sim/command/rootfs/image/image.h"
#include "cluster-sim/command/rootfs/image/skopeo.h"

struct image_source {
    struct reference reference;
    char directory[PATH_MAX];   /* absolute: the command may change its working directory */
    char docker_name[PATH_MAX]; /* unless empty, `reference` is the archive that docker saves */
    enum image_pull policy;
    bool met_outage;
    struct cache cache;
    struct skopeo skopeo;
    struct digest id, manifest_digest;
    json_t *configuration, *manifest;
};

/* Set `id` and `configuration` of a source that is all zeros. Parameters as for oci_image_fetch. Call
 * source_close in any case. */
const char *source_open(struct image_source *source, const char *reference, const char *directory,
                        enum image_pull policy, bool has_v3);
void source_close(struct image_source *source);

/* Copy the image `archive`, whose path is relative to the work directory, into the cache, as if it
 * had been pulled as each of `references`, which end with NULL. */
const char *source_store(const struct cache *cache, const char *archive,
                         const char *const *references);

/* Layers are opened between these two calls. The image must have `count` of them. */
const char *source_begin_layers(struct image_source *source, unsigned count);
void source_end_layers(struct image_source *source);

/* It may be compressed, and is not verified. On success the caller closes it. */
const char *source_open_layer(struct image_source *source, unsigned index, struct stretch *layer);

/* Remove damaged layers from the cache. True: some are missing now, which source_begin_layers
 * downloads again. */
bool source_discard_damage(struct image_source *source);

#endif
