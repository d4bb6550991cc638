/* The queue of frames that the world has not seen, and how they follow it in a planned move.
 *
 * The former leader passes them to its successor, which queues them like frames from the wire. To
 * the world that is a delay in the network.
 *
 * Invariants:
 *   1. A frame is in the receive ring or in one queue, so none is delivered twice.
 *   2. Only a leader that has resumed the epoch at which the former one stopped accepts its frames.
 *      So none crosses a rewind.
 *   3. It drops those that may be older than the world's outage limit (world_outage.h). */
#ifndef EIDOLON_REPLICATE_WORLD_FRAMES_H
#define EIDOLON_REPLICATE_WORLD_FRAMES_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/abi.h"
#include "include/status.h"

struct world;

/* On the wire, up to the end of the frame. */
struct unseen_frame {
    uint64_t epoch;  /* the last committed one at the step-down */
    uint64_t age_ns; /* since it reached the first node */
    uint8_t frame[ABI_FRAME_BYTES_MAX];
};

static_assert(offsetof(struct unseen_frame, frame) == 16, "layout of NODE_MESSAGE_FRAME");

/* Remove the oldest queued frame, once the successor has resumed. Returns the bytes of `out` to
 * send; 0: there is none, or the world runs here. */
size_t world_frames_take(struct world *world, struct unseen_frame *out);
/* Queue or drop a peer's struct unseen_frame, at any alignment. INVALID: it has a wrong size. */
MUST_CHECK enum status world_frames_accept(struct world *world, const void *unseen, size_t bytes);

#endif
