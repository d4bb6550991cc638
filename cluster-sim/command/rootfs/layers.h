/* The layers of an image, one upon the other, as one root file system (the OCI's image
 * specification, "Applying changesets"). Texts: scratch.h.
 *
 * Its tree stands in memory and all content in one file without a name; links lead to the image's own
 * root and never out of it. Bounds: limits.h. */
#ifndef EIDOLON_COMMAND_BRING_LAYERS_H
#define EIDOLON_COMMAND_BRING_LAYERS_H

#include "cluster-sim/command/rootfs/scratch.h"

enum { LAYER_DIGEST_BYTES = 32 };

struct layers;

/* Nothing yet; *layers is to be freed in any case. `is_padded`: each file's content is padded to
 * whole pages, so that what a layer adds is its layer file (include/container_index.h). */
const char *layers_new(bool is_padded, struct layers **layers);
void layers_free(struct layers *layers);

/* The next one, packed or not. `digest`: the SHA-256 that it must have unpacked. */
const char *layers_add(struct layers *layers, struct stretch layer,
                       const uint8_t digest[LAYER_DIGEST_BYTES]);

/* A folder of root's at `path`, with those above it, if nothing is there. */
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

/* What is left, each file once, behind the end of `tar`. */
const char *layers_write(struct layers *layers, struct stretch *tar);

#endif
