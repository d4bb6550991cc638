/* How fast a leader sends its checkpoint: as fast as the commit latency allows.
 *
 * A transfer begins at the slowest pace, which measures the baseline of that latency. The speed
 * doubles after each window whose commits took at most a quarter longer. After any other window it
 * halves, and does not rise for a while. There is no upper limit, but a world that has work to do
 * keeps two thirds of the processor. Pure arithmetic; called by catchup_server.c. */
#ifndef EIDOLON_REPLICATE_CATCHUP_PACE_H
#define EIDOLON_REPLICATE_CATCHUP_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /* The slowest pace, so that a rebuild ends under any load: 31 MiB/s, in a third of the time. */
    CATCHUP_PAGE_NS = 125000,
    CATCHUP_PACE = 3,
    CATCHUP_DOUBLINGS_MAX = 6, /* with so many, steps follow without a pause */
    CATCHUP_WINDOW_MS = 50,
    CATCHUP_HOLD_MS = 1000,      /* so a speed that harms commits is tried in 5 % of the time */
    CATCHUP_BASELINE_MS = 10000, /* then it begins again, as the world's load may have changed */
};

struct catchup_load {
    uint64_t commits, commit_ns; /* their number and total latency, since the node's start */
    bool is_runnable;            /* the world waits for the processor */
};

/* Zeros: a transfer begins. */
struct catchup_pace {
    unsigned doublings;
    uint64_t baseline_ns;
    uint64_t window_end_ns, hold_end_ns, baseline_end_ns;
    struct catchup_load at_window; /* when the window began */
    bool is_runnable;
};

void catchup_pace_observe(struct catchup_pace *pace, const struct catchup_load *load,
                          uint64_t now_ns);

/* From the beginning of a step that took `step_ns` and sent `pages`, to that of the next. */
uint64_t catchup_pace_interval_ns(const struct catchup_pace *pace, uint64_t step_ns,
                                  uint32_t pages);

#endif
