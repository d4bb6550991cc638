/* What a node knows of the clocks of others, and of real time.
 *
 * THE CLOCKS, and what each is a function of:
 *
 *   counter      a node's machine time (include/machine.h, now_ns): since its start, never back,
 *                wrong by CLOCK_DRIFT_PPM at most. No two nodes agree on it.
 *   lead         how far a peer's counter is ahead of ours: measured here.
 *   real time    UTC, by the node's hardware clock or its time server, as a distance from its own
 *                counter. Nobody is believed alone: clocks_real takes the median of the nodes.
 *   world clock  monotonic, from 1 at birth (world_clock.h). It runs with the counter of
 *                the host. The others know what it shows, as they know their lead over the host.
 *   wall clock   the world's UTC (ditto): is led towards the median; only the owner sets it back.
 *
 * HOW A LEAD IS MEASURED. Every node tells every other what its counter shows (struct clock_note).
 * A note takes some time to arrive, never less than none: so whoever gets it knows a least lead of
 * the sender, and tells that in its own next note, from which the sender learns a most. Both bounds
 * are kept as long as nothing newer is better, and loosened by what two counters may run apart. So
 * one quick note in each direction is enough, however slow and busy the others are; the middle of
 * the bounds is wrong by half a quick round trip at most. Bounds that contradict each other show a
 * counter that jumped: the older ones are forgotten.
 *
 * Notes go only to peers that told CAPABILITY_CLOCKS. Pure data: no I/O, no memory of its own; what
 * comes from a peer is checked by clock_note_valid. Called by replicate/node alone. */
#ifndef EIDOLON_REPLICATE_CLOCKS_H
#define EIDOLON_REPLICATE_CLOCKS_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"

enum {
    /* Two counters run apart by this at most: what drivers/timer.c measures its own to. */
    CLOCK_DRIFT_PPM = 1000,
    /* How often a node tells its clocks: at this drift, half a millisecond. */
    CLOCK_TELL_MS = 500,
    /* A new channel's first notes are answered at once: one alone may have been slow. */
    CLOCK_NOTES_ANSWERED = 4,
    /* Of a peer that was silent for longer, its real time no longer counts. */
    CLOCK_SILENT_MS = 5000,
};

/* A distance between two clocks that lies between two bounds. */
struct clock_span {
    int64_t least, most; /* CLOCK_LEAST_UNKNOWN, CLOCK_MOST_UNKNOWN */
    uint64_t at_ns;      /* own counter when that was so */
};
#define CLOCK_LEAST_UNKNOWN INT64_MIN
#define CLOCK_MOST_UNKNOWN INT64_MAX
#define CLOCK_SPAN_UNKNOWN ((struct clock_span){CLOCK_LEAST_UNKNOWN, CLOCK_MOST_UNKNOWN, 0})

/* Now the distance is known to lie between these, either of which may be unknown. */
void clock_span_learn(struct clock_span *span, uint64_t now_ns, int64_t least, int64_t most);
/* The bounds as they are now, loosened by age. */
struct clock_span clock_span_now(const struct clock_span *span, uint64_t now_ns);
/* Its middle, or the bound that is known. False: neither is. */
bool clock_span_middle(const struct clock_span *span, int64_t *out);

/* Where a node has its real time from; a server is better. */
enum clock_source { CLOCK_SOURCE_NONE, CLOCK_SOURCE_HARDWARE, CLOCK_SOURCE_SERVER };

/* A time before September 2001 is that of a clock that nobody has set. */
#define CLOCK_REAL_NS_MIN 1000000000000000000ull
/* After 2110. */
#define CLOCK_REAL_NS_MAX (1ull << 62)

/* Has the wall clock been set since all nodes were off (replicate/node/node_wall_clock.h)? Numbers
 * are part of the protocol. */
enum wall_state { WALL_SET, WALL_AWAITS_SERVER, WALL_UNSET };

/* What a node tells a peer. On the wire as it stands: little-endian. */
struct clock_note {
    uint64_t sent_ns;   /* the sender's counter; the fields below are of that instant */
    int64_t lead_least; /* of the receiver over the sender; CLOCK_LEAST_UNKNOWN */
    uint64_t world_ns;  /* the world's clocks; 0: not known */
    uint64_t wall_ns;
    uint64_t epoch;      /* the last one that the sender has committed */
    uint64_t real_ns;    /* UTC by the sender alone */
    uint32_t source;     /* enum clock_source, of real_ns */
    uint16_t hosts;      /* 1: the sender runs the world, so its clocks are the world's */
    uint16_t wall_state; /* enum wall_state; 0 without CAPABILITY_WALL_STATE */
};
static_assert(sizeof(struct clock_note) == 56, "clock note layout");

/* Are all fields in range? Only then it may be given to anything here. */
bool clock_note_valid(const struct clock_note *note);

struct clocks {
    struct {
        struct clock_span lead;
        unsigned notes;   /* on this channel */
        uint64_t real_ns; /* UTC by that node alone, when our counter showed: */
        uint64_t told_ns;
        enum clock_source source;
    } peers[MACHINE_PEERS_MAX + 1]; /* by node number; our own lead is 0 */
};

/* All unknown. */
void clocks_init(struct clocks *clocks);
/* The channel to `peer` is new, and so may be its counter. */
void clocks_forget(struct clocks *clocks, unsigned peer);
/* A valid note arrived. How long ago it was sent: between least and most, which may be unknown. */
struct clock_span clocks_told(struct clocks *clocks, unsigned peer, const struct clock_note *note,
                              uint64_t now_ns);
/* This node's own real time; source NONE: it has none. */
void clocks_own(struct clocks *clocks, unsigned self, uint64_t real_ns, enum clock_source source,
                uint64_t now_ns);
/* Where should the wall clock be that shows `shown_ns`? Where it is, unless `voices` of those that
 * were heard lately call it late, or early: then as near as is right for one of them. If that is
 * most of all nodes and all were heard, it is their median. Where most of those heard have a server,
 * the others do not count. `voices` 0: most of those heard. False: too few were heard. */
bool clocks_real(const struct clocks *clocks, unsigned voices, uint64_t shown_ns, uint64_t now_ns,
                 uint64_t *out);
/* How many of those that were heard lately, and have at least `source`, are within `within_ns` of
 * `time_ns`. */
unsigned clocks_count_near(const struct clocks *clocks, enum clock_source source, uint64_t time_ns,
                           uint64_t within_ns, uint64_t now_ns);

#endif
