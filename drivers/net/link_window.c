#include "drivers/net/link_window.h"

#include "include/check.h"

#define MS 1000000ull

/* A late acknowledgement often means a busy node, not a queue. So a sample shrinks the window only
 * by this fraction of the excess. */
enum { SHRINK_DIVISOR = 16 };

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void link_window_start(struct link_window *window, uint64_t bytes_max)
{
    *window = (struct link_window){.bytes = LINK_BURST_BYTES,
                                   .bytes_max = bytes_max,
                                   .credit_bytes = LINK_BURST_BYTES,
                                   .phase = LINK_MEASURING};
}

uint64_t link_window_room(const struct link_window *window)
{
    const uint64_t in_flight = window->sent - window->acknowledged;
    const uint64_t limit = window->phase == LINK_DRAINING ? window->bytes / 4 : window->bytes;
    return in_flight < limit ? smaller(limit - in_flight, window->credit_bytes) : 0;
}

void link_window_sent(struct link_window *window, uint64_t bytes, uint64_t now_ns)
{
    CHECK(bytes <= link_window_room(window));
    window->sent += bytes;
    window->credit_bytes -= bytes;
    if (window->phase == LINK_DRAINING) {
        window->phase = LINK_MEASURING;
        window->samples_taken = window->samples_put;
    }
    const uint32_t count = window->samples_put - window->samples_taken;
    const struct link_sample *last = &window->samples[(window->samples_put - 1) % LINK_SAMPLES_MAX];
    if (count == 0 || (count < LINK_SAMPLES_MAX &&
                       window->sent - last->position >= window->bytes / LINK_SAMPLES_MAX)) {
        window->samples[window->samples_put++ % LINK_SAMPLES_MAX] =
            (struct link_sample){window->sent, now_ns, window->sent - window->acknowledged};
    }
}

static void note_round_trip(struct link_window *window, uint64_t elapsed_ns, uint64_t now_ns)
{
    if (window->phase == LINK_MEASURING) {
        window->phase = LINK_STEADY;
        window->round_trip_ns = elapsed_ns;
        window->measured_ns = now_ns;
    } else if (now_ns / MS / LINK_REMEASURE_MS != window->measured_ns / MS / LINK_REMEASURE_MS) {
        window->phase = LINK_DRAINING; /* all links together, as they may share a queue */
    }
    window->round_trip_ns = smaller(window->round_trip_ns, elapsed_ns);
}

/* The path has delivered `bytes` in `elapsed_ns`. */
static void resize(struct link_window *window, uint64_t bytes, uint64_t elapsed_ns)
{
    const uint64_t on_path = bytes * smaller(window->round_trip_ns, 1000 * MS) / elapsed_ns;
    uint64_t target = larger(on_path + LINK_BACKLOG_BYTES, LINK_BURST_BYTES);
    target = smaller(target, on_path + bytes * LINK_BACKLOG_MS * MS / elapsed_ns);
    target = smaller(larger(target, LINK_WINDOW_BYTES_MIN), window->bytes_max);
    if (target >= window->bytes) {
        window->bytes = target;
    } else if (target < bytes) { /* otherwise the sender had too little to fill the path */
        window->bytes -= (window->bytes - target) / SHRINK_DIVISOR;
    }
}

static void add_credit(struct link_window *window, uint64_t now_ns)
{
    const uint64_t elapsed_ns = now_ns - window->credited_ns;
    const uint64_t earned = elapsed_ns >= window->round_trip_ns
                                ? LINK_BURST_BYTES
                                : window->bytes * elapsed_ns / window->round_trip_ns;
    window->credit_bytes = smaller(window->credit_bytes + earned, LINK_BURST_BYTES);
    window->credited_ns = now_ns;
}

void link_window_update(struct link_window *window, uint64_t in_flight, uint64_t now_ns)
{
    window->acknowledged = window->sent - in_flight;
    for (; window->samples_taken != window->samples_put; window->samples_taken++) {
        const struct link_sample *sample =
            &window->samples[window->samples_taken % LINK_SAMPLES_MAX];
        if (sample->position > window->acknowledged) {
            break;
        }
        const uint64_t elapsed_ns = larger(now_ns - sample->sent_ns, 1);
        note_round_trip(window, elapsed_ns, now_ns);
        resize(window, sample->in_flight, elapsed_ns);
    }
    add_credit(window, now_ns);
}
