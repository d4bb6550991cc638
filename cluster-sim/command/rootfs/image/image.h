/* Container images by reference: pulled through skopeo into the user's cache, and unpacked for a
 * world. Called by `up` and `create --system`.
 *
 * Functions return NULL or what is wrong (scratch.h); the text does not repeat the reference.
 * Progress goes to standard error. Call scratch_choose first. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_IMAGE_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_IMAGE_H

#include <jansson.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "include/world/container_index.h"

/* When a registry is asked. Images of the other transports are always read from their source. */
enum image_pull {
    IMAGE_PULL_DEFAULT, /* unless a digest names a cached image; if it is down, the cache serves */
    IMAGE_PULL_ALWAYS,
    IMAGE_PULL_NEVER,
};

struct image_layer {
    char id[CONTAINER_INDEX_ID_BYTES]; /* its diff id in hexadecimal; an image may repeat a layer */
    struct stretch file;               /* after oci_image_unpack; a part of a file, maybe empty */
};

struct oci_image {
    char id[CONTAINER_INDEX_ID_BYTES]; /* the configuration's SHA-256 in hexadecimal */
    json_t *config;                    /* an object: Env, Cmd, Healthcheck and so on */
    unsigned layer_count;
    struct image_layer *layers; /* the lowest first */
    struct stretch index;       /* after oci_image_unpack */
    uint64_t file_count;        /* after oci_image_unpack: the entries of the index */
    struct image_source *source;
};

/* Find the image for linux/amd64, and download what the cache lacks. `reference` is a name as
 * Docker takes it, or has one of skopeo's transports; paths are relative to `directory`. `has_v3`:
 * the world's processor is x86-64-v3. Call oci_image_free in any case. */
const char *oci_image_fetch(const char *reference, const char *directory, enum image_pull policy,
                            bool has_v3, struct oci_image *image);

/* After oci_image_fetch: its registry did not answer, so it failed or came from the cache. */
bool oci_image_met_outage(const struct oci_image *image);

/* Verify the layers, and write the layer files and the index (include/world/container_index.h).
 * They last until oci_image_free. A second call does nothing. */
const char *oci_image_unpack(struct oci_image *image);

/* Verify the layers, and append the root file system to `tar`. Not after oci_image_unpack. */
const char *oci_image_flatten(struct oci_image *image, struct stretch *tar);

/* Also takes an image that is all zeros. */
void oci_image_free(struct oci_image *image);

#endif
