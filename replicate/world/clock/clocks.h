/* Estimates the offsets of peers' clocks, and real time.
 *
 *   counter      a node's machine time (include/machine.h, now_ns): monotonic since its boot,
 *                drifting by CLOCK_DRIFT_PPM at most. It differs between nodes.
 *   lead         the offset of a peer's counter from ours, measured here.
 *   real time    UTC by the node's hardware clock or time server, as an offset from its counter.
 *                No single node is trusted: clocks_real takes the median.
 *   world clock  monotonic, from 1 at first boot (world_clock.h). It runs with the leader's
 *                counter; followers derive it from their lead.
 *   wall clock   the world's UTC. It slews towards the median; only the owner sets it back.
 *
 * Every node sends its counter to every peer (struct clock_note). Latency is never negative, so the
 * receiver learns a lower bound of the sender's lead. It returns that in its next note, which gives
 * the sender an upper bound. The best bounds are kept, and widened by the possible drift. So one
 * fast note in each direction suffices, and the midpoint is off by at most half of that round trip.
 * Contradictory bounds mean that a counter jumped, and the older ones are discarded.
 *
 * No I/O or allocation; clock_note_valid checks a peer's input. Called only by replicate/node. */
#ifndef EIDOLON_REPLICATE_CLOCKS_H
#define EIDOLON_REPLICATE_CLOCKS_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/node_set.h"

enum {
    /* The maximum drift between two counters: the calibration accuracy of drivers/timer.c. */
    CLOCK_DRIFT_PPM = 1000,
    /* The interval between notes. The drift in that time is half a millisecond. */
    CLOCK_REPORT_MS = 500,
    /* A new channel's first notes are answered at once: one alone may have been slow. */
    CLOCK_NOTES_ANSWERED = 4,
    /* A peer's real time is ignored after this much silence. */
    CLOCK_SILENT_MS = 5000,
};

/* Bounds on the offset between two clocks. */
struct clock_span {
    int64_t least, most; /* CLOCK_LEAST_UNKNOWN, CLOCK_MOST_UNKNOWN */
    uint64_t at_ns;      /* our counter when the bounds held */
};
#define CLOCK_LEAST_UNKNOWN INT64_MIN
#define CLOCK_MOST_UNKNOWN INT64_MAX
#define CLOCK_SPAN_UNKNOWN ((struct clock_span){CLOCK_LEAST_UNKNOWN, CLOCK_MOST_UNKNOWN, 0})

/* Narrow the span by new bounds, either of which may be unknown. */
void clock_span_learn(struct clock_span *span, uint64_t now_ns, int64_t least, int64_t most);
/* The current bounds, widened by the possible drift. */
struct clock_span clock_span_now(const struct clock_span *span, uint64_t now_ns);
/* The midpoint, or the only known bound. False: both are unknown. */
bool clock_span_middle(const struct clock_span *span, int64_t *out);

/* The source of a node's real time; a server is preferred. */
enum clock_source { CLOCK_SOURCE_NONE, CLOCK_SOURCE_HARDWARE, CLOCK_SOURCE_SERVER };

/* A time before September 2001 means an unset clock. */
#define CLOCK_REAL_NS_MIN 1000000000000000000ull
/* After 2110. */
#define CLOCK_REAL_NS_MAX (1ull << 62)

/* Has the wall clock been set since all nodes were off (replicate/node/clock/node_wall_clock.h)?
 * Numbers are part of the protocol. */
enum wall_state { WALL_SET, WALL_AWAITS_SERVER, WALL_UNSET };

/* The wire format of a clock message, little-endian. */
struct clock_note {
    uint64_t sent_ns;   /* the sender's counter; the fields below are of that instant */
    int64_t lead_least; /* of the receiver over the sender; CLOCK_LEAST_UNKNOWN */
    uint64_t world_ns;  /* the world's clocks; 0: not known */
    uint64_t wall_ns;
    uint64_t epoch;      /* the last one that the sender has committed */
    uint64_t real_ns;    /* UTC by the sender alone */
    uint32_t source;     /* enum clock_source, of real_ns */
    uint16_t hosts;      /* 1: the sender runs the world, so its clocks are the world's */
    uint16_t wall_state; /* enum wall_state */
};
static_assert(sizeof(struct clock_note) == 56, "clock note layout");

/* Whether all fields are in range. The other functions accept only valid notes. */
bool clock_note_valid(const struct clock_note *note);

struct clocks {
    struct {
        struct clock_span lead;
        unsigned notes;   /* on this channel */
        uint64_t real_ns; /* that node's own UTC, at our counter value `told_ns` */
        uint64_t told_ns;
        enum clock_source source;
        struct clock_note note;     /* the last one */
        struct clock_span note_age; /* when it came */
        bool is_deferred;           /* it runs the world, and is not yet known as the leader */
    } peers[MACHINE_PEERS_MAX + 1]; /* by node number; our own lead is 0 */
    node_set ignored;               /* their real time does not count, as they do not vote */
};

/* All unknown. */
void clocks_init(struct clocks *clocks);
/* Reset a peer that has reconnected, as its counter may have restarted. */
void clocks_forget(struct clocks *clocks, unsigned peer);
/* Process a valid note. Returns bounds on its age; the upper one may be unknown. */
struct clock_span clocks_reported(struct clocks *clocks, unsigned peer,
                                  const struct clock_note *note, uint64_t now_ns);
/* This node's own real time; source NONE: it has none. */
void clocks_own(struct clocks *clocks, unsigned self, uint64_t real_ns, enum clock_source source,
                uint64_t now_ns);
/* The target for a wall clock that reads `shown_ns`. It is `shown_ns`, unless at least `voices`
 * recently heard nodes are all ahead or all behind; then the nearest time at which fewer are. With
 * a majority and all nodes heard, that is the median. If most have a time server, only those count.
 * `voices` 0: a majority of those heard. False: too few were heard. */
bool clocks_real(const struct clocks *clocks, unsigned voices, uint64_t shown_ns, uint64_t now_ns,
                 uint64_t *out);
/* How many of those that were heard lately, and have at least `source`, are within `within_ns` of
 * `time_ns`. */
unsigned clocks_count_near(const struct clocks *clocks, enum clock_source source, uint64_t time_ns,
                           uint64_t within_ns, uint64_t now_ns);

#endif
