/* Carries the access record (include/abi/access.h) over a rewind or a reset.
 *
 * Each node copies it before its image is replaced, and whichever leads next writes it into the
 * first epoch. A leader without that copy, as after a power failure, reads the restore points
 * (replicate/node/restore_points/access.h). Nothing in a record is trusted: at worst a world keeps
 * frames from itself. Called from the event loop only. */
#ifndef EIDOLON_REPLICATE_WORLD_ACCESS_H
#define EIDOLON_REPLICATE_WORLD_ACCESS_H

#include <stdbool.h>

#include "include/abi/access.h"

struct world;

/* As in a world's memory, from ABI_ACCESS_ADDRESS on. */
struct access_pages {
    struct access_copy {
        struct abi_access_head head;
        uint8_t rest[ABI_ACCESS_BYTES - sizeof(struct abi_access_head)];
    } own, carried;
};

/* A part of struct world. */
struct world_access {
    struct access_copy *copy; /* apart, as a dry run copies the world */
    uint64_t epoch;           /* of the rewind or reset that `copy` is for */
    bool is_awaited;          /* frames wait until the world has taken the record */
    bool needs_update;        /* its code knows of none, and was not asked to update yet */
};

/* The next epoch replaces the image, which is that of the committed one. */
void world_access_keep(struct world *world);

/* Was the last epoch a rewind or a reset for which this node has no copy? */
bool world_access_is_missing(const struct world *world);
/* Then: begin without one; offer the pages of each restore point, of which the latest record
 * counts; and end. `is_complete`: one of them was the state just before. */
void world_access_begin_search(struct world *world);
void world_access_offer(struct world *world, const struct access_pages *pages);
void world_access_end_search(struct world *world, bool is_complete);

/* At each resume and first boot, in an epoch that has room. */
void world_access_deliver(struct world *world);
/* False: frames must wait. */
bool world_access_admits_frames(struct world *world);

#endif
