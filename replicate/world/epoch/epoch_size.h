/* How many pages the open epoch may dirty, and which of them stay hot.
 *
 * An epoch is due after EPOCH_STEP_PAGES new pages. For a program that changes a little of many
 * pages, nearly every store would then fault. So the epoch grows, step by step, while:
 *   - the world allows it (ABI_SMALL_EPOCHS_ADDRESS), and all nodes can apply it;
 *   - its delta seems small, as the next reply has to wait for that;
 *   - shadows, frames and the log suffice, even if every byte of its pages should change.
 * Output ends an epoch whatever its size. For the files of replicate/world only. */
#ifndef EIDOLON_REPLICATE_EPOCH_SIZE_H
#define EIDOLON_REPLICATE_EPOCH_SIZE_H

#include <stdbool.h>
#include <stdint.h>

#include "replicate/world/image/image.h"

struct world;

struct epoch_size {
    uint32_t due_pages;
    bool is_final; /* it grows no more */
    bool may_grow; /* by the world and the nodes, as of `sampled_ns` */
    bool last_was_short;
    uint64_t sampled_ns;
};

/* An epoch begins, with the pages that are dirty now. */
void epoch_size_begin(struct world *world);
/* Before the world dirties a page. Cheap. */
void epoch_size_grow(struct world *world);
/* In each tick of the leader. */
void epoch_size_review(struct world *world, uint64_t now_ns);
/* Pages that the epoch can take before it is due. */
uint32_t epoch_size_left(const struct world *world);
/* At its freeze. */
struct image_hot epoch_size_choose_hot(struct world *world, uint64_t now_ns);

#endif
