/* When an epoch with output ends during a bulk transfer: after a whole TCP window.
 *
 * An earlier freeze replicates every buffer that the window is passing through. That slows the world,
 * so the next freeze comes too early as well. Therefore progress decides, not the clock.
 * Called by the leader's pipeline. All zeros is a valid state, without a transfer. */
#ifndef EIDOLON_REPLICATE_BULK_H
#define EIDOLON_REPLICATE_BULK_H

#include <stdbool.h>
#include <stdint.h>

struct bulk {
    uint64_t open_bytes;   /* of frames in the open epoch */
    uint64_t recent_bytes; /* of closed epochs, halved at each freeze */
    uint64_t began_ns;     /* of the current window */
    uint64_t moved_ns, looked_ns;
    uint32_t position;
};

bool bulk_is_under_way(const struct bulk *bulk);

/* An Ethernet frame comes or goes. Only long TCP segments count. */
void bulk_note_frame(struct bulk *bulk, const uint8_t *frame, uint32_t bytes);

void bulk_note_freeze(struct bulk *bulk);

/* Output was released, or the world woke with none pending: a window may begin. */
void bulk_begin_window(struct bulk *bulk, uint64_t now_ns);

/* `position` changes whenever the world consumes or produces a frame. While the world runs, call this
 * every BULK_LOOK_MS. */
void bulk_look(struct bulk *bulk, uint32_t position, uint64_t now_ns);

/* When to freeze, once no other epoch is in flight. `waiting`: the world has nothing to do. */
uint64_t bulk_due_ns(const struct bulk *bulk, bool waiting);

#endif
