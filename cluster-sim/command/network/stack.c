#include "cluster-sim/command/network/stack.h"

#include <lwip/init.h>
#include <lwip/ip4.h>
#include <lwip/netif.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/tcp.h>
#include <sodium/crypto_shorthash.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "cluster-sim/command/state/placement.h"

enum { ETHERNET_BYTES = 14, IP_BYTES_MIN = 20, TCP_BYTES_MIN = 20 };

static struct netif interface;
static void (*send_frame)(void *context, const uint8_t *frame, size_t bytes);
static void *send_context;
static uint8_t sequence_key[crypto_shorthash_KEYBYTES];
static uint64_t next_tick_ms;

/* --- What lwIP asks of us (lwip/arch/cc.h) --- */

void stack_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "port forward: lwIP failed at %s:%d: %s\n", file, line, what);
    abort();
}

static void draw(void *bytes, size_t count)
{
    if (getrandom(bytes, count, 0) != (ssize_t)count) {
        stack_assert_failed("the system gives no random numbers", __FILE__, __LINE__);
    }
}

uint32_t stack_random(void)
{
    uint32_t number;
    draw(&number, sizeof number);
    return number;
}

/* RFC 6528: a clock, and a secret offset for each pair of ports. */
uint32_t stack_first_sequence(uint16_t local_port, uint16_t remote_port)
{
    const uint16_t ports[2] = {local_port, remote_port};
    uint8_t hash[crypto_shorthash_BYTES];
    uint32_t offset;
    struct timespec now;
    crypto_shorthash(hash, (const uint8_t *)ports, sizeof ports, sequence_key);
    memcpy(&offset, hash, sizeof offset);
    clock_gettime(CLOCK_MONOTONIC, &now);
    return offset + (uint32_t)(((uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec) >> 8);
}

/* --- Frames --- */

static uint8_t node_macs[COMMAND_NODES_MAX][6];

void stack_set_node_mac(unsigned node, const uint8_t mac[6])
{
    memcpy(node_macs[node - 1], mac, sizeof node_macs[0]);
}

static bool find_mac(const ip4_addr_t *address, uint8_t mac[6])
{
    uint8_t known[4];
    if (memcmp(address, private_world_address, sizeof known) == 0) {
        memcpy(mac, private_world_mac, sizeof private_world_mac);
        return true;
    }
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        private_node_address(node, known);
        if (memcmp(address, known, sizeof known) == 0) {
            memcpy(mac, node_macs[node - 1], sizeof node_macs[0]);
            return true;
        }
    }
    return false;
}

static err_t packet_leaves(struct netif *netif, struct pbuf *packet, const ip4_addr_t *address)
{
    (void)netif;
    uint8_t frame[ETHERNET_BYTES + COMMAND_GATEWAY_FRAME_BYTES_MAX];
    if (packet->tot_len > COMMAND_GATEWAY_FRAME_BYTES_MAX || !find_mac(address, frame)) {
        return ERR_RTE;
    }
    /* libslirp's, which answers whoever asks for the address. */
    frame[6] = 0x52;
    frame[7] = 0x55;
    memcpy(frame + 8, private_gateway_address, sizeof private_gateway_address);
    frame[12] = 0x08;
    frame[13] = 0x00;
    pbuf_copy_partial(packet, frame + ETHERNET_BYTES, packet->tot_len, 0);
    send_frame(send_context, frame, ETHERNET_BYTES + packet->tot_len);
    return ERR_OK;
}

static bool is_in(const struct tcp_pcb *connections, const uint8_t *source, uint16_t remote_port,
                  uint16_t local_port)
{
    for (const struct tcp_pcb *pcb = connections; pcb != NULL; pcb = pcb->next) {
        if (pcb->local_port == local_port && pcb->remote_port == remote_port &&
            memcmp(&pcb->remote_ip, source, 4) == 0) {
            return true;
        }
    }
    return false;
}

/* Is the frame a segment of TCP for a connection of ours? */
static bool is_ours(const uint8_t *frame, size_t bytes)
{
    const uint8_t *packet = frame + ETHERNET_BYTES;
    size_t header_bytes = bytes >= ETHERNET_BYTES + IP_BYTES_MIN ? (packet[0] & 15u) * 4u : 0;
    if (header_bytes < IP_BYTES_MIN || bytes < ETHERNET_BYTES + header_bytes + TCP_BYTES_MIN ||
        frame[12] != 0x08 || frame[13] != 0x00 || packet[9] != IP_PROTO_TCP ||
        memcmp(packet + 16, private_gateway_address, sizeof private_gateway_address) != 0) {
        return false;
    }
    const uint8_t *segment = packet + header_bytes;
    uint16_t remote_port = (uint16_t)(segment[0] << 8 | segment[1]),
             local_port = (uint16_t)(segment[2] << 8 | segment[3]);
    return is_in(tcp_active_pcbs, packet + 12, remote_port, local_port) ||
           is_in(tcp_tw_pcbs, packet + 12, remote_port, local_port);
}

bool stack_input(const uint8_t *frame, size_t bytes)
{
    if (!is_ours(frame, bytes)) {
        return false;
    }
    uint16_t packet_bytes = (uint16_t)(bytes - ETHERNET_BYTES);
    struct pbuf *packet = pbuf_alloc(PBUF_RAW, packet_bytes, PBUF_RAM);
    if (packet != NULL) { /* otherwise as if lost on the wire */
        pbuf_take(packet, frame + ETHERNET_BYTES, packet_bytes);
        interface.input(packet, &interface);
    }
    return true;
}

void stack_send_udp(const uint8_t address[4], const void *datagram, uint16_t bytes)
{
    ip_addr_t target;
    memcpy(&target, address, 4);
    struct pbuf *packet = pbuf_alloc(PBUF_IP, bytes, PBUF_RAM);
    if (packet != NULL) {
        pbuf_take(packet, datagram, bytes);
        ip4_output_if(packet, &interface.ip_addr, &target, UDP_TTL, 0, IP_PROTO_UDP, &interface);
        pbuf_free(packet);
    }
}

/* --- Connections --- */

/* Forget the connection that rests between these ports, so that its place can be taken. */
static void end_rest(uint16_t local_port, const ip_addr_t *address, uint16_t port)
{
    for (struct tcp_pcb *pcb = tcp_tw_pcbs; pcb != NULL; pcb = pcb->next) {
        if (pcb->local_port == local_port && pcb->remote_port == port &&
            ip_addr_eq(&pcb->remote_ip, address)) {
            tcp_abort(pcb);
            return;
        }
    }
}

struct tcp_pcb *stack_open(uint16_t local_port, const uint8_t address[4], uint16_t port)
{
    ip_addr_t target;
    memcpy(&target, address, 4);
    end_rest(local_port, &target, port);
    for (unsigned attempt = 0; attempt < 2; attempt++) {
        struct tcp_pcb *pcb = tcp_new();
        if (pcb == NULL) {
            return NULL;
        }
        ip_set_option(pcb, SOF_REUSEADDR);
        tcp_nagle_disable(pcb);
        if (tcp_bind(pcb, &interface.ip_addr, attempt == 0 ? local_port : 0) == ERR_OK &&
            tcp_connect(pcb, &target, port, NULL) == ERR_OK) {
            return pcb;
        }
        tcp_abort(pcb);
    }
    return NULL;
}

/* --- Ticks --- */

static bool needs_ticks(const struct tcp_pcb *pcb)
{
    return (pcb->state != ESTABLISHED && pcb->state != CLOSE_WAIT) || pcb->unsent != NULL ||
           pcb->unacked != NULL || pcb->ooseq != NULL || pcb->persist_backoff > 0 ||
           (pcb->flags & (TF_ACK_DELAY | TF_ACK_NOW | TF_CLOSEPEND)) != 0;
}

void stack_fill(struct poll_set *set, uint64_t now_ms)
{
    for (const struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next) {
        if (needs_ticks(pcb)) {
            poll_set_wake_at(set, now_ms, next_tick_ms);
            return;
        }
    }
}

bool stack_tick_due(uint64_t now_ms)
{
    return now_ms >= next_tick_ms;
}

void stack_tick(uint64_t now_ms)
{
    next_tick_ms = now_ms + TCP_TMR_INTERVAL;
    tcp_tmr();
}

static err_t interface_begins(struct netif *netif)
{
    netif->output = packet_leaves;
    netif->mtu = 1500;
    netif->flags = NETIF_FLAG_UP | NETIF_FLAG_LINK_UP;
    return ERR_OK;
}

void stack_init(void (*output)(void *context, const uint8_t *frame, size_t bytes), void *context)
{
    ip4_addr_t address, netmask;
    memcpy(&address, private_gateway_address, sizeof address);
    memcpy(&netmask, private_netmask, sizeof netmask);
    send_frame = output;
    send_context = context;
    draw(sequence_key, sizeof sequence_key);
    lwip_init();
    netif_add(&interface, &address, &netmask, &address, NULL, interface_begins, ip4_input);
    netif_set_default(&interface);
}
