/* Flattens an image's layers into one root file system (OCI image specification, "Applying
 * changesets"). Errors: scratch.h.
 *
 * The tree is in memory, and all content in one unnamed file. Links are resolved within the image's
 * root, as after chroot(2). Bounds: limits.h. */
#ifndef EIDOLON_COMMAND_BRING_LAYERS_H
#define EIDOLON_COMMAND_BRING_LAYERS_H

#include "cluster-sim/command/rootfs/scratch.h"

enum { LAYER_DIGEST_BYTES = 32 };

struct layers;

/* Create an empty tree; free *layers in any case. `is_padded`: each file's content is padded to
 * whole pages, so that what a layer adds is its layer file (include/world/container_index.h). */
const char *layers_new(bool is_padded, struct layers **layers);
void layers_free(struct layers *layers);

/* Apply the next layer, which may be compressed. `digest`: its expected uncompressed SHA-256. */
const char *layers_add(struct layers *layers, struct stretch layer,
                       const uint8_t digest[LAYER_DIGEST_BYTES]);

/* If `path` does not exist, create it as `mkdir -p` by root does. */
const char *layers_need_directory(struct layers *layers, const char *path);

/* The file with all content. A caller takes it over by setting its descriptor to -1. */
struct stretch *layers_content(struct layers *layers);

/* One name in the tree. */
struct layers_entry {
    const char *path, *name; /* "./etc/passwd" and "passwd" */
    const char *first_path;  /* of the same file, if that was visited before; or NULL */
    struct archive_entry *facts;
    unsigned depth;
    unsigned link_group; /* from 1, the same for hard links to one file; 0: it never had any */
    unsigned layer;      /* from 0: the one with a regular file's content */
    uint64_t at;         /* of that content, in layers_content */
};

/* Visit each name, depth first and directories before their contents, until one fails. A tree can
 * be walked or written only once. */
const char *layers_walk(struct layers *layers,
                        const char *(*visit)(void *context, const struct layers_entry *entry),
                        void *context);

/* Append the flattened tree to `tar`, each file once. */
const char *layers_write(struct layers *layers, struct stretch *tar);

#endif
