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

/* Nothing yet; *layers is to be freed in any case. */
const char *layers_new(struct layers **layers);
void layers_free(struct layers *layers);

/* The next one, packed or not. `digest`: the SHA-256 that it must have unpacked. */
const char *layers_add(struct layers *layers, struct stretch layer,
                       const uint8_t digest[LAYER_DIGEST_BYTES]);

/* A folder of root's at `path`, with those above it, if nothing is there. */
const char *layers_need_folder(struct layers *layers, const char *path);

/* What is left, each file once, behind the end of `tar`. */
const char *layers_write(struct layers *layers, struct stretch *tar);

#endif
