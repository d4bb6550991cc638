#include "tests/unit/drivers/lan.h"

#include "drivers/entropy.h"
#include "drivers/net/node_macs.h"
#include "drivers/net/owner_address.h"
#include "drivers/net/owner_port.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/check.h"
#include "include/inet_sum.h"
#include "tests/unit/drivers/net_stack.h"

enum { TCP_START = 34, TCP_ACKNOWLEDGED = 8, TCP_WINDOW = 14, TCP_BYTES = 28, WINDOW_SHIFT = 6 };

struct lan lan;
const uint8_t lan_nic_mac[6] = {0x52, 0x54, 0, 1, 2, 3};
struct boot_owner_module lan_module = {
    .config = {.node_number = 2,
               .node_count = 3,
               .node_addresses = {{10, 77, 0, 1}, {10, 77, 0, 2}, {10, 77, 0, 3}},
               .node_macs = {{2, 0, 0, 0, 0, 1}, {2, 0, 0, 0, 0, 2}, {2, 0, 0, 0, 0, 3}},
               .netmask = {255, 255, 255}},
    .owner = {.address = {192, 168, 1, LAN_NODE}, .netmask = {255, 255, 255}, .port = LAN_PORT},
};

static struct {
    uint8_t data[ABI_FRAME_BYTES_MAX];
    size_t bytes;
} arriving[NET_POLL_FRAMES_MAX];
static unsigned arriving_count;

/* --- Below the network code --- */

void net_stack_register(const struct net_stack *stack)
{
    (void)stack;
}

uint64_t timer_now_ns(void)
{
    return lan.now_ns;
}

void entropy_fill(void *buffer, size_t bytes)
{
    memset(buffer, (int)++lan.entropy_calls, bytes);
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)format;
    lan.warnings += level >= LOG_WARNING;
}

enum status card_start(const uint8_t *mac)
{
    (void)mac;
    return STATUS_OK;
}

bool card_check_link(uint64_t now_ns, bool awaits_peers)
{
    (void)now_ns, (void)awaits_peers;
    return false;
}

void card_address(uint8_t *mac)
{
    memcpy(mac, lan_nic_mac, sizeof lan_nic_mac);
}

unsigned card_mtu(void)
{
    return NET_MTU_DEFAULT;
}

void card_limit_mtu(unsigned bytes)
{
    (void)bytes;
}

uint8_t *card_place(void)
{
    CHECK(lan.sent_count < NET_FRAMES_MAX);
    return lan.sent[lan.sent_count];
}

void card_commit(size_t bytes)
{
    (void)bytes;
    lan.sent_count++;
}

void card_flush(void)
{
}

bool card_poll(void (*received)(uint8_t *frame, size_t bytes))
{
    for (unsigned i = 0; i < arriving_count; i++) {
        received(arriving[i].data, arriving[i].bytes);
    }
    arriving_count = 0;
    return false;
}

/* --- Above it --- */

static void count_link(void *context, unsigned peer, unsigned lane)
{
    (void)context, (void)peer, (void)lane;
    lan.links_up++;
}

static void count_datagram(void *context, const void *data, size_t bytes)
{
    (void)context, (void)data;
    lan.datagram_bytes += bytes;
}

void lan_start_node(void)
{
    static const struct net_events events = {.link_up = count_link, .datagram = count_datagram};
    enum status status = net_open(&lan_module.config, &lan_module.network);
    CHECK(status == STATUS_OK);
    owner_address_start(&lan_module.owner);
    status = net_start(&lan_module.config, &lan_module.network, &events);
    CHECK(status == STATUS_OK);
}

void lan_round(void)
{
    lan.now_ns += 1000000;
    lan.sent_count = 0;
    (void)net_poll();
    owner_port_poll(lan.now_ns);
}

/* --- Other machines --- */

static uint8_t *add_frame(unsigned machine, uint16_t type, size_t bytes)
{
    CHECK(arriving_count < NET_POLL_FRAMES_MAX);
    arriving[arriving_count].bytes = bytes;
    uint8_t *frame = memset(arriving[arriving_count++].data, 0, bytes);
    memcpy(frame + ETHERNET_DESTINATION, node_macs_own(), ETHERNET_ADDRESS_BYTES);
    frame[ETHERNET_SOURCE] = 2;
    frame[ETHERNET_SOURCE + 5] = (uint8_t)machine;
    ethernet_write16(frame + ETHERNET_TYPE, type);
    return frame;
}

void lan_send_frame(const uint8_t *frame, size_t bytes)
{
    memcpy(add_frame(0, 0, bytes), frame, bytes);
}

uint8_t *lan_send_arp(unsigned machine, const uint8_t sender[4], const uint8_t target[4])
{
    static const uint8_t request[] = {0, 1, 8, 0, 6, 4, 0, ARP_OPERATION_REQUEST};
    uint8_t *frame = add_frame(machine, ETHERNET_TYPE_ARP, ETHERNET_FRAME_BYTES_MIN);
    memset(frame + ETHERNET_DESTINATION, 0xff, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_FIXED, request, sizeof request);
    memcpy(frame + ARP_SENDER_HARDWARE, frame + ETHERNET_SOURCE, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_SENDER_ADDRESS, sender, 4);
    memcpy(frame + ARP_TARGET_ADDRESS, target, 4);
    return frame;
}

static void write32(uint8_t *at, uint32_t value)
{
    ethernet_write16(at, (uint16_t)(value >> 16));
    ethernet_write16(at + 2, (uint16_t)value);
}

static void write_checksum(uint8_t *at, const uint8_t *data, size_t bytes)
{
    const uint16_t sum = (uint16_t)~inet_sum(data, (int)bytes);
    memcpy(at, &sum, sizeof sum);
}

void lan_send_tcp(struct lan_client *client, unsigned flags, const void *data, size_t bytes)
{
    static const uint8_t mss_and_scale[] = {2, 4, LAN_MSS >> 8, LAN_MSS & 0xff, 3, 3, 0};
    const size_t length = TCP_BYTES + bytes;
    const unsigned machine = client->machine != 0 ? client->machine : client->from[3];
    uint8_t *frame = add_frame(machine, ETHERNET_TYPE_IPV4, TCP_START + length);
    uint8_t *tcp = frame + TCP_START;
    frame[IPV4_VERSION] = 0x45;
    ethernet_write16(frame + IPV4_TOTAL_BYTES, (uint16_t)(IPV4_HEADER_BYTES_MIN + length));
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    memcpy(frame + IPV4_SOURCE, client->from, 4);
    memcpy(frame + IPV4_DESTINATION, client->to, 4);
    write_checksum(frame + IPV4_CHECKSUM, frame + IPV4_VERSION, IPV4_HEADER_BYTES_MIN);
    ethernet_write16(tcp + TCP_SOURCE_PORT, client->from_port);
    ethernet_write16(tcp + TCP_DESTINATION_PORT, client->to_port);
    write32(tcp + TCP_SEQUENCE, client->sequence);
    write32(tcp + TCP_ACKNOWLEDGED, client->acknowledged);
    tcp[TCP_HEADER_WORDS] = TCP_BYTES / 4 << 4;
    tcp[TCP_FLAG_BITS] = (uint8_t)flags;
    ethernet_write16(tcp + TCP_WINDOW, UINT16_MAX - client->unread);
    memcpy(tcp + TCP_HEADER_BYTES_MIN, mss_and_scale, sizeof mss_and_scale);
    memcpy(tcp + TCP_BYTES, data, bytes);
    /* The addresses precede the segment; this is the rest of the pseudo-header. */
    ethernet_write16(tcp + TCP_CHECKSUM, (uint16_t)(IPV4_PROTOCOL_TCP + length));
    write_checksum(tcp + TCP_CHECKSUM, frame + IPV4_SOURCE, 8 + length);
    client->sequence += (uint32_t)bytes + (flags == TCP_FLAG_SYN);
}

size_t lan_receive_tcp(struct lan_client *client, uint8_t *data)
{
    size_t total = 0;
    for (unsigned i = 0; i < lan.sent_count; i++) {
        const uint8_t *frame = lan.sent[i], *tcp = frame + TCP_START;
        if (ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
            !ethernet_same_ipv4(frame + IPV4_DESTINATION, client->from) ||
            ethernet_read16(tcp + TCP_DESTINATION_PORT) != client->from_port) {
            continue;
        }
        const size_t header = (size_t)(tcp[TCP_HEADER_WORDS] >> 4) * 4;
        const size_t packet = ethernet_read16(frame + IPV4_TOTAL_BYTES);
        const size_t bytes = packet - IPV4_HEADER_BYTES_MIN - header;
        const uint32_t sequence = ethernet_read32(tcp + TCP_SEQUENCE);
        const bool is_syn = (tcp[TCP_FLAG_BITS] & TCP_FLAG_SYN) != 0;
        client->was_reset |= (tcp[TCP_FLAG_BITS] & TCP_FLAG_RST) != 0;
        client->window = (unsigned)ethernet_read16(tcp + TCP_WINDOW) << (is_syn ? 0 : WINDOW_SHIFT);
        if (is_syn) {
            client->acknowledged = sequence + 1;
        } else if (sequence == client->acknowledged) {
            memcpy(data + total, tcp + header, bytes);
            total += bytes;
            client->acknowledged += (uint32_t)bytes;
        }
    }
    return total;
}
