/* What a node does with the world's frames around a move (drivers/net/world_port.c). */

#include "drivers/entropy.h"
#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/net.h"
#include "drivers/net/node_macs.h"
#include "drivers/net/world_port.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "tests/unit/support/test.h"

#define WORLD_MAC 0x52, 0x54, 0, 1, 2, 3
#define WORLD_IDENTIFIER 0x50, 0x54, 0, 0xff, 0xfe, 1, 2, 3

enum { FRAME_BYTES = 80, TCP_START = 34, OPEN_PORT = 80, VLAN_ID = 7 };

static const struct boot_config boot = {
    .node_number = 1, .node_count = 1, .world_address = {10, 0, 0, 9}, .world_mac = {WORLD_MAC}};
static const struct boot_network network = {
    .ssh_only = 1, .vlan = {.id = VLAN_ID, .prefix_bits = 24, .address = {10, 7, 0, 9}}};
static const uint8_t world_ipv6[16] = {0x20, 1, [8] = WORLD_IDENTIFIER};
static const uint8_t other_ipv6[16] = {0x20, 1, [15] = 1}, loopback_ipv6[16] = {[15] = 1};

static uint8_t frame[FRAME_BYTES + ETHERNET_TAG_BYTES];
static uint64_t clock_ns;
static unsigned reported, sent;

uint64_t timer_now_ns(void)
{
    return clock_ns;
}

void entropy_fill(void *buffer, size_t bytes)
{
    memset(buffer, 1, bytes);
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level, (void)format;
}

unsigned card_mtu(void)
{
    return NET_MTU_DEFAULT;
}

uint8_t *card_place(void)
{
    static uint8_t place[ABI_FRAME_SLOT_BYTES];
    return place;
}

void card_commit(size_t bytes)
{
    (void)bytes;
    sent++;
}

void card_flush(void)
{
}

static void count_frame(void *context, const void *data, size_t bytes)
{
    (void)context, (void)data, (void)bytes;
    reported++;
}

static bool has_majority(void *context)
{
    (void)context;
    return true;
}

static int step_down(void **state)
{
    static const struct net_events events = {.world_frame = count_frame, .majority = has_majority};
    (void)state;
    node_macs_start(&boot);
    world_port_start(&boot, &network, &events);
    world_port_hold(true);
    world_port_hold(false);
    sent = 0;
    return 0;
}

static void begin_frame(uint16_t type)
{
    memset(frame, 0, sizeof frame);
    memcpy(frame + ETHERNET_DESTINATION, boot.world_mac, ETHERNET_ADDRESS_BYTES);
    frame[ETHERNET_SOURCE] = 2;
    ethernet_write16(frame + ETHERNET_TYPE, type);
}

static bool is_reported(void)
{
    reported = 0;
    world_port_receive(frame, sizeof frame);
    return reported > 0;
}

static void make_syn(const uint8_t *address, uint16_t port)
{
    begin_frame(ETHERNET_TYPE_IPV4);
    frame[IPV4_VERSION] = 0x45;
    ethernet_write16(frame + IPV4_TOTAL_BYTES, IPV4_HEADER_BYTES_MIN + TCP_HEADER_BYTES_MIN);
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    memcpy(frame + IPV4_SOURCE, address, IPV4_ADDRESS_BYTES - 1);
    memcpy(frame + IPV4_DESTINATION, address, IPV4_ADDRESS_BYTES);
    frame[IPV4_SOURCE + 3] = 1;
    ethernet_write16(frame + TCP_START + TCP_DESTINATION_PORT, port);
    frame[TCP_START + TCP_HEADER_WORDS] = TCP_HEADER_BYTES_MIN / 4 << 4;
    frame[TCP_START + TCP_FLAG_BITS] = TCP_FLAG_SYN;
}

static bool is_ipv6_reported(const uint8_t *source, const uint8_t *destination, uint8_t protocol)
{
    begin_frame(ETHERNET_TYPE_IPV6);
    frame[IPV6_VERSION] = 6 << 4;
    ethernet_write16(frame + IPV6_CONTENT_BYTES, TCP_HEADER_BYTES_MIN);
    frame[IPV6_PROTOCOL] = protocol;
    memcpy(frame + IPV6_SOURCE, source, IPV6_ADDRESS_BYTES);
    memcpy(frame + IPV6_DESTINATION, destination, IPV6_ADDRESS_BYTES);
    return is_reported();
}

TEST(test_world_port_former_leader_reports_unicast_frames, step_down)
{
    make_syn(boot.world_address, OPEN_PORT);
    assert_true(is_reported());
    assert_true(is_ipv6_reported(other_ipv6, world_ipv6, IPV4_PROTOCOL_TCP));
    make_syn(network.vlan.address, OPEN_PORT);
    memmove(frame + ETHERNET_TYPE + ETHERNET_TAG_BYTES, frame + ETHERNET_TYPE,
            FRAME_BYTES - ETHERNET_TYPE);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_VLAN);
    ethernet_write16(frame + ETHERNET_TAG_CONTROL, VLAN_ID);
    assert_true(is_reported());
}

/* A reset from the world's MAC address would teach the switch the wrong port. */
TEST(test_world_port_former_leader_bars_a_port_silently, step_down)
{
    make_syn(boot.world_address, WORLD_PLAIN_PORT);
    assert_false(is_reported());
    assert_int_equal(sent, 0);
    world_port_hold(true);
    sent = 0;
    assert_false(is_reported());
    assert_int_equal(sent, 1);
}

TEST(test_world_port_unknown_ipv6_addresses_pass_only_at_a_resume, step_down)
{
    world_port_hold(true);
    assert_true(is_ipv6_reported(other_ipv6, world_ipv6, IPV4_PROTOCOL_UDP));
    assert_false(is_ipv6_reported(other_ipv6, world_ipv6, IPV6_PROTOCOL_ICMP));
    assert_false(is_ipv6_reported(other_ipv6, loopback_ipv6, IPV4_PROTOCOL_UDP));
    assert_false(is_ipv6_reported(world_ipv6, world_ipv6, IPV4_PROTOCOL_UDP));
    while (world_port_next_deadline_ns() != UINT64_MAX) {
        clock_ns = world_port_next_deadline_ns();
        world_port_tick(clock_ns);
    }
    assert_false(is_ipv6_reported(other_ipv6, world_ipv6, IPV4_PROTOCOL_UDP));
}

static void lead_offline(void)
{
    static const struct net_events events = {.world_frame = count_frame, .majority = has_majority};
    static struct boot_network offline;
    offline = network;
    offline.ssh_only = BOOT_NETWORK_OFFLINE;
    world_port_start(&boot, &offline, &events);
    sent = 0;
    world_port_hold(true);
    assert_int_equal(sent, 1); /* its address is announced, but not on the VLAN */
}

static void make_segment_of_world(const uint8_t *address, uint16_t port, uint8_t flags)
{
    make_syn(address, OPEN_PORT);
    memcpy(frame + ETHERNET_SOURCE, boot.world_mac, ETHERNET_ADDRESS_BYTES);
    frame[IPV4_SOURCE + 3] = address[3];
    frame[IPV4_DESTINATION + 3] = 1;
    ethernet_write16(frame + TCP_START + TCP_SOURCE_PORT, port);
    frame[TCP_START + TCP_FLAG_BITS] = flags;
}

static bool is_sent(void)
{
    sent = 0;
    world_port_send(frame, FRAME_BYTES);
    return sent > 0;
}

/* A bit for each frame that passes. */
static unsigned try_sending(void)
{
    unsigned passed = 0;
    make_segment_of_world(boot.world_address, WORLD_SSH_PORT, TCP_FLAG_SYN | TCP_FLAG_ACK);
    passed |= (unsigned)is_sent();
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_UDP;
    passed |= (unsigned)is_sent() << 1;
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_ICMP;
    passed |= (unsigned)is_sent() << 2;
    make_segment_of_world(boot.world_address, WORLD_SSH_PORT, TCP_FLAG_SYN);
    passed |= (unsigned)is_sent() << 3;
    make_segment_of_world(boot.world_address, OPEN_PORT, TCP_FLAG_ACK);
    passed |= (unsigned)is_sent() << 4;
    make_segment_of_world(network.vlan.address, WORLD_SSH_PORT, TCP_FLAG_ACK);
    passed |= (unsigned)is_sent() << 5;
    (void)is_ipv6_reported(world_ipv6, other_ipv6, IPV4_PROTOCOL_UDP);
    memcpy(frame + ETHERNET_SOURCE, boot.world_mac, ETHERNET_ADDRESS_BYTES);
    return passed | (unsigned)is_sent() << 6;
}

TEST(test_world_port_offline_sends_only_answers_of_ssh, step_down)
{
    world_port_hold(true);
    assert_int_equal(try_sending(), 0x7f);
    lead_offline();
    assert_int_equal(try_sending(), 1);
}

TEST(test_world_port_offline_receives_only_ssh, step_down)
{
    lead_offline();
    make_syn(boot.world_address, WORLD_SSH_PORT);
    assert_true(is_reported());
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_UDP;
    assert_false(is_reported());
    make_syn(boot.world_address, OPEN_PORT);
    assert_false(is_reported());
    assert_false(is_ipv6_reported(other_ipv6, world_ipv6, IPV4_PROTOCOL_TCP));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
