#include "cluster-sim/command/network/udp_forward.h"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/network/stack.h"
#include "cluster-sim/command/state/placement.h"
#include "drivers/ethernet.h"

struct datagram {
    struct udphdr header;
    uint8_t data[IP_MAXPACKET - sizeof(struct iphdr) - sizeof(struct udphdr)];
};

/* Ports and addresses are in network byte order. */
struct udp_forward {
    int descriptor;
    uint8_t address[4];
    uint16_t port;
    /* The reply that is being reassembled. The switch keeps the order of its fragments. */
    uint16_t reply_id;
    size_t reply_bytes; /* 0: there is none */
    struct datagram reply;
    in_addr_t clients[UINT16_MAX + 1]; /* by port: who last sent from it; 0: nobody */
};

struct udp_forward *udp_forward_new(int descriptor, const uint8_t address[4], uint16_t port)
{
    struct udp_forward *forward = calloc(1, sizeof *forward);
    if (forward != NULL) {
        forward->descriptor = descriptor;
        forward->port = htons(port);
        memcpy(forward->address, address, sizeof forward->address);
    }
    return forward;
}

void udp_forward_serve(struct udp_forward *forward)
{
    static struct datagram datagram;
    for (unsigned count = 0; count < COMMAND_DATAGRAMS_A_ROUND; count++) {
        struct sockaddr_in from = {.sin_family = AF_INET};
        socklen_t from_bytes = sizeof from;
        ssize_t got = recvfrom(forward->descriptor, datagram.data, sizeof datagram.data, 0,
                               (struct sockaddr *)&from, &from_bytes);
        if (got < 0) {
            return;
        }
        uint16_t bytes = (uint16_t)(sizeof datagram.header + (size_t)got);
        forward->clients[from.sin_port] = from.sin_addr.s_addr;
        /* The checksum is optional (RFC 768), and no wire lies between here and the target. */
        datagram.header =
            (struct udphdr){.source = from.sin_port, .dest = forward->port, .len = htons(bytes)};
        stack_send_udp(forward->address, &datagram, bytes);
    }
}

static bool begins_reply(const struct udp_forward *forward, const uint8_t *content, size_t bytes)
{
    struct udphdr header;
    if (bytes < sizeof header) {
        return false;
    }
    memcpy(&header, content, sizeof header);
    return header.source == forward->port && forward->clients[header.dest] != 0;
}

static void send_reply(const struct udp_forward *forward)
{
    const struct udphdr *header = &forward->reply.header;
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = header->dest,
                                   .sin_addr = {forward->clients[header->dest]}};
    if (ntohs(header->len) == forward->reply_bytes) {
        (void)sendto(forward->descriptor, forward->reply.data,
                     forward->reply_bytes - sizeof *header, 0, (const struct sockaddr *)&to,
                     sizeof to);
    }
}

bool udp_forward_input(struct udp_forward *forward, const uint8_t *frame, size_t bytes)
{
    struct iphdr ip;
    if (bytes < ETHERNET_HEADER_BYTES + sizeof ip ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
        frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_UDP ||
        !ethernet_same_ipv4(frame + IPV4_SOURCE, forward->address) ||
        !ethernet_same_ipv4(frame + IPV4_DESTINATION, private_gateway_address)) {
        return false;
    }
    memcpy(&ip, frame + ETHERNET_HEADER_BYTES, sizeof ip);
    size_t header_bytes = (size_t)ip.ihl * 4, total = ntohs(ip.tot_len);
    if (header_bytes < sizeof ip || total < header_bytes || total > bytes - ETHERNET_HEADER_BYTES) {
        return false;
    }
    const uint8_t *content = frame + ETHERNET_HEADER_BYTES + header_bytes;
    size_t count = total - header_bytes, offset = (size_t)(ntohs(ip.frag_off) & IP_OFFMASK) * 8;
    bool is_reply = offset == 0 ? begins_reply(forward, content, count)
                                : ip.id == forward->reply_id && offset == forward->reply_bytes;
    if (!is_reply || offset + count > sizeof forward->reply) {
        return false;
    }
    memcpy((uint8_t *)&forward->reply + offset, content, count);
    forward->reply_id = ip.id;
    forward->reply_bytes = offset + count;
    if ((ntohs(ip.frag_off) & IP_MF) == 0) {
        send_reply(forward);
        forward->reply_bytes = 0;
    }
    return true;
}
