/* A node's copy of the world's monotonic clock and wall clock.
 *
 * Invariants, under any failure or move:
 *
 *   1. No clock steps back. Each reading belongs to an epoch, and a node that resumes it starts no
 *      earlier than its record. Only the owner steps the wall clock back.
 *   2. The monotonic clock includes each outage, to 10 ms, while one node that knew it stays on:
 *      all nodes track it (replicate/world/clock/clocks.h), and pass it to those that return. These
 * lack
 *      the delay of the fastest note that has reached them, which no node can measure alone.
 *   3. While all nodes are off it pauses, with all its timers. For an idle world the pause begins
 *      at its last epoch, as nothing later was recorded.
 *   4. The wall clock runs with the monotonic one, and slews towards real time by a tenth of the
 *      difference per second, at most CLOCK_SLEW_PPM_MAX. If it is ahead, it only slows down. If it
 *      is more than CLOCK_STEP_MS behind, it steps forward: all nodes were off, or the leader's
 *      machine was suspended. The ABI page's off_ns sums these steps, which the monotonic clock
 *      omits. replicate/node/clock/node_wall_clock.h decides whether a large step is made.
 *
 * A node that has just started, and does not know the clock, uses the time since it applied the
 * last epoch. Embedded in struct world; pure data. Counters are this node's machine time. */
#ifndef EIDOLON_REPLICATE_WORLD_CLOCK_H
#define EIDOLON_REPLICATE_WORLD_CLOCK_H

#include <stdint.h>

#include "replicate/world/clock/clocks.h"

enum {
    CLOCK_SLEW_PPM_MAX = 50000, /* 5 percent */
    CLOCK_STEP_MS = 1000,       /* twice the error of a hardware clock with whole seconds */
    CLOCK_STEER_MAX_MS = 2000,  /* one adjustment slews for at most this long */
};

struct world_clock {
    uint64_t at_ns;             /* our counter at the readings below */
    uint64_t world_ns, wall_ns; /* world_ns 0: not known */
    int64_t slew_ppm;           /* of the wall clock, since then */
    uint64_t epoch;             /* the epoch of the readings' source */
};

/* The clocks at counter value now_ns >= at_ns; 0 if unknown. */
uint64_t world_clock_at(const struct world_clock *clock, uint64_t now_ns);
uint64_t world_clock_wall_at(const struct world_clock *clock, uint64_t now_ns);

/* Merge a peer's readings, taken `age` ago. Our estimate stays unless it contradicts them. Only the
 * leader's readings can move it back, as another peer may have missed an outage; unless that peer
 * has stepped its wall clock for it. Only the leader's readings are advanced by their age. */
void world_clock_follow(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        const struct clock_span *age, bool from_host);

/* Set both clocks as of `at_ns`. */
void world_clock_set(struct world_clock *clock, uint64_t at_ns, uint64_t world_ns, uint64_t wall_ns,
                     uint64_t epoch);

/* Resume from a record that was written at world_ns and wall_ns, and reached this node at came_ns.
 * False: the outage is a guess. Unknown clocks continue from came_ns. If ours counted an outage
 * that the record omits, only the wall clock tells the time since the record. */
bool world_clock_resume(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        uint64_t came_ns, uint64_t now_ns);

/* How far the wall clock was stepped since that record was written, or 0. The leader that stepped
 * it may have died before the world's memory recorded that. */
uint64_t world_clock_set_since(const struct world_clock *clock, uint64_t world_ns,
                               uint64_t wall_ns);

/* Called periodically on the leader: slew or step towards real_ns. Returns the step. */
uint64_t world_clock_steer(struct world_clock *clock, uint64_t real_ns, uint64_t now_ns);

#endif
