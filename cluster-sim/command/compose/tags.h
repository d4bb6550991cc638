/* The world's record of the image that a reference names (include/world/container_store.h). With
 * it, `up` needs neither a registry nor the cache. */
#ifndef EIDOLON_COMMAND_COMPOSE_TAGS_H
#define EIDOLON_COMMAND_COMPOSE_TAGS_H

#include "cluster-sim/command/compose/plan.h"

/* Sets `image`, without a source, if the world has all of it; otherwise it stays zeros.
 * FAILED: the world did not answer; reported. */
MUST_CHECK enum outcome tags_find(const struct plan *plan, const char *reference,
                                  struct oci_image *image);
/* Adds the record to the upload. `is_pulled`: the world keeps the image although no service names
 * it. Errors: rootfs/scratch.h. */
const char *tags_pack(struct plan *plan, const char *reference, const struct oci_image *image,
                      bool is_pulled);

#endif
