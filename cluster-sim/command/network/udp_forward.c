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

/* So many machines can send from one port number. A further one replaces the longest silent. */
enum { CLIENTS_PER_PORT_MAX = 256 };

/* Ports and addresses are in network byte order. */
struct client {
    uint64_t last_datagram; /* its number; 0: this is no client */
    struct in_addr address, local;
    uint16_t port;
};

union packet_info {
    struct cmsghdr header;
    uint8_t room[CMSG_SPACE(sizeof(struct in_pktinfo))];
};

struct udp_forward {
    int descriptor;
    uint8_t address[4];
    uint16_t port;
    /* The reply that is being reassembled. The switch keeps the order of its fragments. */
    uint16_t reply_id;
    size_t reply_bytes; /* 0: there is none */
    struct datagram reply;
    uint64_t datagram_count;
    struct client clients[UINT16_MAX + 1]; /* by the port that the target sees, in host order */
};

struct udp_forward *udp_forward_new(int descriptor, const uint8_t address[4], uint16_t port)
{
    struct udp_forward *forward = calloc(1, sizeof *forward);
    if (forward != NULL) {
        (void)setsockopt(descriptor, IPPROTO_IP, IP_PKTINFO, &(int){1}, sizeof(int));
        forward->descriptor = descriptor;
        forward->port = htons(port);
        memcpy(forward->address, address, sizeof forward->address);
    }
    return forward;
}

/* Returns the port that the target sees. */
static uint16_t note_client(struct udp_forward *forward, const struct sockaddr_in *from,
                            struct in_addr local)
{
    struct client *chosen = NULL;
    for (unsigned step = 0; step < CLIENTS_PER_PORT_MAX; step++) {
        const unsigned port = ntohs(from->sin_port) ^ step;
        struct client *client = &forward->clients[port != 0 ? port : CLIENTS_PER_PORT_MAX];
        if (client->last_datagram == 0 ||
            (client->port == from->sin_port && client->address.s_addr == from->sin_addr.s_addr)) {
            chosen = client;
            break;
        }
        if (chosen == NULL || client->last_datagram < chosen->last_datagram) {
            chosen = client;
        }
    }
    *chosen = (struct client){++forward->datagram_count, from->sin_addr, local, from->sin_port};
    return htons((uint16_t)(chosen - forward->clients));
}

static struct msghdr message_of(struct sockaddr_in *peer, struct iovec *data,
                                union packet_info *control)
{
    return (struct msghdr){.msg_name = peer,
                           .msg_namelen = sizeof *peer,
                           .msg_iov = data,
                           .msg_iovlen = 1,
                           .msg_control = control,
                           .msg_controllen = sizeof *control};
}

void udp_forward_serve(struct udp_forward *forward)
{
    static struct datagram datagram;
    for (unsigned count = 0; count < COMMAND_DATAGRAMS_A_ROUND; count++) {
        struct sockaddr_in from = {.sin_family = AF_INET};
        struct iovec data = {datagram.data, sizeof datagram.data};
        union packet_info control = {.room = {0}};
        struct in_pktinfo info;
        struct msghdr message = message_of(&from, &data, &control);
        ssize_t got = recvmsg(forward->descriptor, &message, 0);
        if (got < 0) {
            return;
        }
        uint16_t bytes = (uint16_t)(sizeof datagram.header + (size_t)got);
        memcpy(&info, control.room + CMSG_LEN(0), sizeof info);
        const uint16_t source = note_client(forward, &from, info.ipi_spec_dst);
        /* The checksum is optional (RFC 768), and no wire lies between here and the target. */
        datagram.header =
            (struct udphdr){.source = source, .dest = forward->port, .len = htons(bytes)};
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
    return header.source == forward->port &&
           forward->clients[ntohs(header.dest)].last_datagram != 0;
}

/* It comes from the address that the client sent to. */
static void send_reply(struct udp_forward *forward)
{
    const struct udphdr *header = &forward->reply.header;
    const struct client *client = &forward->clients[ntohs(header->dest)];
    const struct in_pktinfo info = {.ipi_spec_dst = client->local};
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = client->port, .sin_addr = client->address};
    struct iovec data = {forward->reply.data, forward->reply_bytes - sizeof *header};
    union packet_info control = {.room = {0}};
    control.header = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof info), .cmsg_level = IPPROTO_IP, .cmsg_type = IP_PKTINFO};
    memcpy(control.room + CMSG_LEN(0), &info, sizeof info);
    const struct msghdr message = message_of(&to, &data, &control);
    if (ntohs(header->len) == forward->reply_bytes) {
        (void)sendmsg(forward->descriptor, &message, 0);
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
