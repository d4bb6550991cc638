/* Which resets of the gateway reach the world (cluster-sim/command/network/syn_watch.c). */

/* NOLINTNEXTLINE(bugprone-suspicious-include): the command's code is in no library */
#include "cluster-sim/command/network/syn_watch.c"

#include "tests/unit/support/test.h"

enum { FRAME_BYTES = 74, WORLD_PORT = 40000, RESET = TCP_FLAG_RST | TCP_FLAG_ACK };

static bool six;
static uint8_t frame[FRAME_BYTES];

/* `port_at` and `number_at`: where the segment has the world's port and `number`. */
static void make(uint8_t flags, size_t port_at, size_t number_at, uint16_t number)
{
    uint8_t *segment = frame + (six ? IPV6_CONTENT : ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN);
    memset(frame, 0, sizeof frame);
    ethernet_write16(frame + ETHERNET_TYPE, six ? ETHERNET_TYPE_IPV6 : ETHERNET_TYPE_IPV4);
    frame[IPV4_VERSION] = six ? 0x60 : 0x45;
    frame[six ? IPV6_PROTOCOL : IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    ethernet_write16(segment + port_at, WORLD_PORT);
    ethernet_write16(segment + number_at + 2, number);
    segment[TCP_FLAG_BITS] = flags;
}

static void syn(uint16_t sequence, uint64_t now_s)
{
    make(TCP_FLAG_SYN, TCP_SOURCE_PORT, TCP_SEQUENCE, sequence);
    syn_watch_note(frame, sizeof frame, now_s * 1000);
}

static bool passes(uint8_t flags, uint16_t acknowledged, uint64_t now_s)
{
    make(flags, TCP_DESTINATION_PORT, TCP_ACKNOWLEDGED, acknowledged);
    return syn_watch_passes(frame, sizeof frame, now_s * 1000);
}

TEST(test_syn_watch_timeout_of_libslirp_is_dropped)
{
    for (unsigned version = 0; version < 2; version++) {
        six = version == 1;
        syn(100, 1000);
        syn(100, 1063);
        assert_false(passes(RESET, 101, 1075));
        syn(100, 1127); /* libslirp begins again */
        assert_true(passes(RESET, 101, 1127));
    }
}

TEST(test_syn_watch_refusal_passes)
{
    syn(200, 1000);
    assert_true(passes(RESET, 201, 1063));
    syn(300, 1000);
    syn(400, 2000); /* another connection from that port */
    assert_true(passes(RESET, 401, 2000));
}

TEST(test_syn_watch_reset_of_an_established_connection_passes)
{
    syn(500, 1000);
    assert_true(passes(TCP_FLAG_SYN | TCP_FLAG_ACK, 501, 1000));
    assert_true(passes(RESET, 501, 1075));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
