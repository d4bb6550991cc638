/* Applying a delta that is too large for this node's delta buffer or frames, as it comes.
 *
 * The caller feeds the bytes of the delta in order. Its page items are applied SLICE_PAGES at a
 * time, so only those are pinned. The image is torn until the end, and may be spilled meanwhile
 * (store_checkpoint_begin). So the delta must be complete and committed. */
#ifndef EIDOLON_REPLICATE_WORLD_SLICES_H
#define EIDOLON_REPLICATE_WORLD_SLICES_H

#include "replicate/world/world.h"

/* All zeros at the beginning. The delta buffer holds the header, then what is not applied yet. */
struct world_slices {
    size_t bytes;     /* in that buffer; the caller appends, and adds to this */
    bool is_complete; /* the caller has no more */
};

/* EMPTY: append up to DELTA_PART_BYTES_MAX more. Otherwise as world_apply_delta, but a failure may
 * leave the image torn. */
MUST_CHECK enum status world_slices_step(struct world *world, struct world_slices *slices);

#endif
