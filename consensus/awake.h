/* A monotonic clock for timeouts, which advances only while this node's event loop runs.
 *
 * A node that is descheduled by its host, or blocked on its disk, receives nothing. That time must
 * not count as silence of its peers. So the clock advances by at most one *pulse* between two
 * readings, and the caller must read it at least once per pulse (awake_look_due_ns). Each stall
 * then adds less than one pulse.
 *
 * Safety never depends on this clock. */
#ifndef EIDOLON_CONSENSUS_AWAKE_H
#define EIDOLON_CONSENSUS_AWAKE_H

#include <stdint.h>

struct awake {
    uint64_t now_ns;    /* this clock at the last reading */
    uint64_t looked_ns; /* machine time of the last reading */
    uint64_t pulse_ns;  /* UINT64_MAX: no timeout runs, and all time counts */
    uint64_t held_ups;  /* stalls longer than a pulse; below, the time left out */
    uint64_t held_up_ns;
};

/* Start the clock, or change its pulse. `machine_ns` is the current machine time. */
static inline void awake_begin(struct awake *awake, uint64_t machine_ns, uint64_t pulse_ns)
{
    if (awake->looked_ns == 0) {
        awake->now_ns = awake->looked_ns = machine_ns;
    }
    awake->pulse_ns = pulse_ns;
}

static inline uint64_t awake_look(struct awake *awake, uint64_t machine_ns)
{
    uint64_t passed_ns = machine_ns > awake->looked_ns ? machine_ns - awake->looked_ns : 0;
    awake->looked_ns += passed_ns;
    if (passed_ns > awake->pulse_ns) {
        awake->held_ups++;
        awake->held_up_ns += passed_ns - awake->pulse_ns;
        passed_ns = awake->pulse_ns;
    }
    awake->now_ns += passed_ns;
    return awake->now_ns;
}

/* The machine time at which this clock reaches `at_ns`, unless the node stalls. */
static inline uint64_t awake_machine_ns(const struct awake *awake, uint64_t at_ns)
{
    return awake->looked_ns + (at_ns > awake->now_ns ? at_ns - awake->now_ns : 0);
}

static inline uint64_t awake_look_due_ns(const struct awake *awake)
{
    return awake->pulse_ns == UINT64_MAX ? UINT64_MAX : awake->looked_ns + awake->pulse_ns;
}

#endif
