/* The two clocks that a world can read, as one node has them.
 *
 * What holds, whatever is killed, moved, cut, frozen or switched off:
 *
 *   1. No clock steps back. What a program read stands in an epoch, and whoever resumes that epoch
 *      begins at least with what its record says. Only the owner steps the wall clock back.
 *   2. The monotonic clock contains each outage, to 10 ms, as long as one node was on that knew it:
 *      all nodes follow it (replicate/world/clocks.h), and tell it to those that come back.
 *   3. While no node was on it stands still, with all that waits for it. Of an idle world that is
 *      the time since its last epoch: nobody wrote down what came after.
 *   4. The wall clock runs with the monotonic one, and is led towards real time: by a tenth of the
 *      difference in a second, at most CLOCK_SLEW_PPM_MAX. One that is early runs slower until it
 *      is right. One that is late by more than CLOCK_STEP_MS is set forward: no node was on, or the
 *      host's machine slept. All that it was set by is the ABI page's off_ns: what the monotonic
 *      clock lacks. replicate/node/node_wall_clock.h decides whether a large step is made.
 *
 * Where a node does not know the clock (it just started, or the host is of a release that does not
 * tell), the time since it applied the last epoch stands in for it. Embedded in struct world; pure
 * data. Counters are this node's machine time. */
#ifndef EIDOLON_REPLICATE_WORLD_CLOCK_H
#define EIDOLON_REPLICATE_WORLD_CLOCK_H

#include <stdint.h>

#include "replicate/world/clocks.h"

enum {
    CLOCK_SLEW_PPM_MAX =
        50000,            /* a second of the wall clock is never off by more than a twentieth */
    CLOCK_STEP_MS = 1000, /* twice what a hardware clock of whole seconds may be wrong by */
    CLOCK_STEER_MAX_MS = 2000, /* led for so long by one look at real time */
};

struct world_clock {
    uint64_t at_ns;             /* our counter when they showed: */
    uint64_t world_ns, wall_ns; /* world_ns 0: not known */
    int64_t slew_ppm;           /* of the wall clock, since then */
    uint64_t epoch;             /* as new as this was what we know it from */
};

/* What they show when our counter shows now_ns >= at_ns; 0 if not known. */
uint64_t world_clock_at(const struct world_clock *clock, uint64_t now_ns);
uint64_t world_clock_wall_at(const struct world_clock *clock, uint64_t now_ns);

/* They showed these `age` ago. What is known already stays, unless it contradicts that; if this is
 * not the host's word, only if it is late: the other may lack an outage that we know of. */
void world_clock_follow(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        const struct clock_span *age, bool from_host);

/* They show these at `at_ns`. */
void world_clock_set(struct world_clock *clock, uint64_t at_ns, uint64_t world_ns, uint64_t wall_ns,
                     uint64_t epoch);

/* The world is resumed from a record that was written at world_ns and wall_ns and reached this node
 * at came_ns. If the clocks are not known they go on from there. */
void world_clock_resume(struct world_clock *clock, uint64_t world_ns, uint64_t wall_ns,
                        uint64_t came_ns, uint64_t now_ns);

/* By how much the wall clock was set since that record was written; 0: not at all. Who set it may
 * have died before the world's memory said so. */
uint64_t world_clock_set_since(const struct world_clock *clock, uint64_t world_ns,
                               uint64_t wall_ns);

/* On the host, now and then: real time is real_ns. Returns by how much the wall clock was set. */
uint64_t world_clock_steer(struct world_clock *clock, uint64_t real_ns, uint64_t now_ns);

#endif
