/* Retransmission of a connecting stream's SYN, with Linux's times (tcp(7); RFC 6298, 5.5). lwIP
 * would not double the interval, and has one limit for all connections.
 *
 * The layout of a stream is fixed, so three members that only an open one needs hold the state:
 *
 *   short_end   milliseconds after which the attempt fails
 *   ticks       retransmissions so far
 *   opened_ns   when the last SYN was sent
 *
 * Each interval starts with its SYN: a world that pauses for long loses one interval, not all. */
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"

#define NS_PER_MS 1000000ull
#define RTO_OFF INT16_MAX /* lwIP's timer does not get that far between two SYNs */
/* The least time between two scans, for each connecting stream. It bounds their CPU share. */
#define SCAN_PAUSE_NS 20000ull

/* When the timers are scanned next. 0: streams_syn_due_ns must compute it. */
STATE_VARIABLE(uint64_t, syn_scan_ns);

/* Milliseconds from the first SYN to retransmission number `count`. */
static uint32_t retransmission_ms(unsigned count)
{
    uint32_t sum_ms = 0, interval_ms = NETWORK_FIRST_WAIT_MS;
    for (; count > 0; count--) {
        sum_ms += interval_ms;
        interval_ms = LWIP_MIN(2 * interval_ms, STREAM_SYN_INTERVAL_MS_MAX);
    }
    return sum_ms;
}

/* NULL: the connection has no such timer. One that older code began stays with lwIP's. */
static struct stream *timed_stream(const struct tcp_pcb *connection)
{
    return connection->state == SYN_SENT && connection->rto == RTO_OFF ? stream_of(connection)
                                                                       : NULL;
}

static uint64_t due_ns(const struct stream *stream)
{
    uint32_t last_ms = retransmission_ms(stream->ticks);
    uint32_t next_ms = LWIP_MIN(retransmission_ms(stream->ticks + 1), stream->short_end);
    return stream->opened_ns + (next_ms > last_ms ? next_ms - last_ms : 0) * NS_PER_MS;
}

static void retransmit(struct stream *stream, uint64_t now_ns)
{
    struct tcp_pcb *connection = stream->connection;
    stream->ticks++;
    stream->opened_ns = now_ns;
    (void)tcp_rexmit_rto_prepare(connection); /* fails if the last SYN has not left yet */
    (void)tcp_output(connection);
    connection->rtime = 0;
}

void stream_begin_syn_timer(struct stream *stream)
{
    stream->connection->rto = RTO_OFF;
    stream->ticks = 0;
    stream->opened_ns = abi_clock();
    stream_limit_connect(stream, STREAM_SYN_RETRIES, 0);
}

void stream_limit_connect(struct stream *stream, unsigned retries, unsigned timeout_ms)
{
    if (stream->state != STREAM_CONNECTING)
        return;
    uint32_t limit_ms = retransmission_ms(retries + 1);
    stream->short_end = timeout_ms != 0 && timeout_ms < limit_ms ? timeout_ms : limit_ms;
    if (due_ns(stream) < STATE(syn_scan_ns))
        STATE(syn_scan_ns) = due_ns(stream);
}

void stream_end_syn_timer(struct tcp_pcb *connection)
{
    connection->rto = LWIP_TCP_RTO_TIME / TCP_SLOW_INTERVAL;
    connection->nrtx = 0;
}

static void run_timers(enum tcp_queue queue, uint64_t now_ns)
{
    struct tcp_pcb *next;
    for (struct tcp_pcb *connection = tcp_index_first(queue); connection != NULL;
         connection = next) {
        struct stream *stream = timed_stream(connection);
        next = tcp_index_next(connection);
        if (stream == NULL || now_ns < due_ns(stream))
            continue;
        if (retransmission_ms(stream->ticks + 1) < stream->short_end)
            retransmit(stream, now_ns);
        else
            tcp_abandon(connection, 0); /* calls on_failed */
    }
}

void streams_run_syn_timers(uint64_t now_ns)
{
    if (now_ns < STATE(syn_scan_ns))
        return;
    STATE(syn_scan_ns) = 0;
    run_timers(TCP_QUEUE_CHANGED, now_ns);
    run_timers(TCP_QUEUE_SYN_SENT, now_ns);
}

static uint64_t first_due_ns(void)
{
    uint64_t first_ns = ABI_NEVER;
    for (const struct tcp_pcb *connection = tcp_index_first(TCP_QUEUE_SYN_SENT); connection != NULL;
         connection = tcp_index_next(connection)) {
        const struct stream *stream = timed_stream(connection);
        if (stream != NULL && due_ns(stream) < first_ns)
            first_ns = due_ns(stream);
    }
    return first_ns;
}

uint64_t streams_syn_due_ns(void)
{
    const unsigned count = tcp_index_count(TCP_QUEUE_SYN_SENT);
    if (STATE(syn_scan_ns) == 0) {
        const uint64_t first_ns = first_due_ns(), earliest_ns = abi_clock() + count * SCAN_PAUSE_NS;
        STATE(syn_scan_ns) = LWIP_MAX(first_ns, earliest_ns);
    }
    return count == 0 ? ABI_NEVER : STATE(syn_scan_ns);
}
