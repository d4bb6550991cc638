/* How many bytes a link may have unacknowledged, and how fast it may send them.
 *
 * The window is the path's bandwidth-delay product plus a short queue. Both come from the time
 * that acknowledgements take, as in TCP Vegas. So a long path is filled, and on any path little
 * waits ahead of a heartbeat. A window is spread over a round trip, so that bursts do not grow
 * with it. TCP's congestion control applies in addition. Used by drivers/net/link_sender.c. */
#ifndef EIDOLON_DRIVERS_LINK_WINDOW_H
#define EIDOLON_DRIVERS_LINK_WINDOW_H

#include <stdint.h>

#include "drivers/limits.h"

/* A position in the stream whose acknowledgement is timed. */
struct link_sample {
    uint64_t position, sent_ns;
    uint64_t in_flight; /* bytes up to it that were unacknowledged then */
};

/* A busy link always has a queue. It drains that to measure the round trip again. */
enum link_phase { LINK_STEADY, LINK_DRAINING, LINK_MEASURING };

struct link_window {
    uint64_t bytes, bytes_max;
    uint64_t sent, acknowledged;         /* positions in the stream */
    uint64_t round_trip_ns, measured_ns; /* the shortest (0: unknown), and since when */
    uint64_t credit_bytes, credited_ns;  /* pacing: a token bucket */
    enum link_phase phase;
    uint32_t samples_put, samples_taken;
    struct link_sample samples[LINK_SAMPLES_MAX];
};

/* For a new connection. `bytes_max`: LINK_BURST_BYTES to LINK_WINDOW_BYTES_MAX. */
void link_window_start(struct link_window *window, uint64_t bytes_max);
/* Bytes that may be sent now. */
uint64_t link_window_room(const struct link_window *window);
/* Record that `bytes` were sent, at most link_window_room. */
void link_window_sent(struct link_window *window, uint64_t bytes, uint64_t now_ns);
/* Record that only `in_flight` bytes are still unacknowledged. Call it after each poll. */
void link_window_update(struct link_window *window, uint64_t in_flight, uint64_t now_ns);

#endif
