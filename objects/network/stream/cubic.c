/* CUBIC congestion control (RFC 9438), without the optional fast convergence. Slow start and the
 * detection of losses are lwIP's. C is 0.4 and beta 0.7, which makes alpha 9/17. */
#include "objects/network/network.h"
#include "objects/network/stream/private.h"

#define US_PER_MS 1000
#define NS_PER_US 1000u
#define CURVE_MS_MAX 65536 /* by then any window has reached its bound */

/* C * t^3, in bytes. */
static int64_t curve(int64_t ms, uint16_t segment_bytes)
{
    return ms * ms * ms * segment_bytes / 2500000000;
}

/* Section 4.2. K is found bit by bit. */
static void begin_avoidance(struct cubic *cubic, uint16_t segment_bytes)
{
    int64_t ms = 0;
    cubic->plateau = LWIP_MAX(cubic->plateau, cubic->window);
    for (int64_t bit = CURVE_MS_MAX / 2; bit > 0; bit /= 2) {
        if (curve(ms + bit, segment_bytes) < cubic->plateau - cubic->window)
            ms += bit;
    }
    cubic->beyond_us = -ms * US_PER_MS;
    cubic->reno_window = cubic->window;
}

/* Sections 4.3 to 4.5. A pause of the sender counts as one round trip. */
static uint32_t next_window(struct cubic *cubic, uint16_t segment_bytes, uint32_t bytes,
                            uint32_t rtt_us)
{
    const int64_t window = cubic->window;
    const uint64_t passed_us = (network_recent_ns() - cubic->acknowledged_ns) / NS_PER_US;
    cubic->beyond_us += (int64_t)LWIP_MIN(passed_us, rtt_us);
    const int64_t ms = LWIP_MIN((cubic->beyond_us + rtt_us) / US_PER_MS, CURVE_MS_MAX);
    int64_t target = cubic->plateau + curve(ms, segment_bytes);
    target = LWIP_MIN(LWIP_MAX(target, window), window * 3 / 2);
    const uint32_t step = segment_bytes * bytes / cubic->window;
    cubic->reno_window += cubic->reno_window < cubic->plateau ? step * 9 / 17 : step;
    cubic->reno_window = LWIP_MIN(cubic->reno_window, TCP_WND);
    const int64_t next = LWIP_MIN(window + (target - window) * bytes / window, TCP_WND);
    return LWIP_MAX((uint32_t)next, cubic->reno_window);
}

/* Sections 4.6 and 4.8. lwIP has halved the threshold, and after a timeout begins below it. */
static void note_loss(struct cubic *cubic, struct tcp_pcb *connection)
{
    const bool timed_out = connection->cwnd < connection->ssthresh;
    const uint32_t before = LWIP_MIN(cubic->window, connection->snd_wnd_max);
    connection->ssthresh = (tcpwnd_size_t)LWIP_MAX(before * 7 / 10, 2u * connection->mss);
    if (!timed_out)
        connection->cwnd = connection->ssthresh;
    cubic->plateau = timed_out ? 0 : before;
    cubic->reno_window = 0;
}

void cubic_note_acknowledged(struct cubic *cubic, struct tcp_pcb *connection, uint32_t bytes,
                             uint32_t rtt_us)
{
    const bool has_begun = cubic->window != 0;
    if (has_begun &&
        (connection->ssthresh != cubic->threshold || connection->cwnd < cubic->window)) {
        note_loss(cubic, connection);
    } else if (has_begun && cubic->window >= cubic->threshold) {
        if (cubic->reno_window == 0)
            begin_avoidance(cubic, connection->mss);
        connection->cwnd = (tcpwnd_size_t)next_window(cubic, connection->mss, bytes, rtt_us);
    }
    cubic->window = connection->cwnd;
    cubic->threshold = connection->ssthresh;
    cubic->acknowledged_ns = network_recent_ns();
}
