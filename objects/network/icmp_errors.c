#include "objects/network/icmp_errors.h"

#include <lwip/inet_chksum.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/icmp.h>
#include <lwip/prot/icmp6.h>
#include <lwip/prot/ip6.h>

#include "objects/network/datagram/datagram.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/heads.h"
#include "objects/network/netns/udp_nat.h"
#include "objects/network/stream.h"

#define HEAD_BYTES 8 /* of the message; and so much it has at least of what was sent */

enum { NO_NETWORK = 0, NO_PORT = 3, TOO_LONG = 4, NO_PORT6 = 4 }; /* codes */

/* That of IPv6 counts both addresses, the length and the protocol, too. */
static bool has_its_checksum(const struct heads *heads)
{
    u32_t sum = (u16_t)~inet_chksum(heads->content, (u16_t)heads->declared_bytes);
    if (heads->six)
        sum += (u32_t)(u16_t)~inet_chksum(heads->source, 32) +
               lwip_htons((u16_t)(heads->declared_bytes + IP6_NEXTH_ICMP6));
    return sum % 0xffffu == 0;
}

/* Only who has seen the first segment knows its number. */
static void fail_connection(const struct heads *sent, enum network_status why)
{
    u32_t sequence;
    memcpy(&sequence, sent->content + 4, sizeof sequence);
    for (struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next) {
        if (pcb->state == SYN_SENT && pcb->local_port == heads_read16(sent->content) &&
            pcb->remote_port == heads_read16(sent->content + 2) &&
            heads_names(sent, sent->target, &pcb->remote_ip) &&
            lwip_ntohl(sequence) == pcb->lastack) {
            stream_note_icmp_error(pcb, why);
            return;
        }
    }
}

void complaints_hear(const struct heads *heads)
{
    const uint8_t *message = heads->content;
    if (heads->protocol != (heads->six ? IP6_NEXTH_ICMP6 : IP_PROTO_ICMP) ||
        heads->declared_bytes < HEAD_BYTES || heads->declared_bytes > heads->bytes)
        return;
    bool has_expired = message[0] == (heads->six ? ICMP6_TYPE_TE : ICMP_TE);
    if ((!has_expired && message[0] != (heads->six ? ICMP6_TYPE_DUR : ICMP_DUR)) ||
        (!heads->six && message[1] == TOO_LONG) || !has_its_checksum(heads))
        return;
    struct heads sent = heads_of_packet(message + HEAD_BYTES, heads->declared_bytes - HEAD_BYTES);
    if (sent.bytes < HEAD_BYTES || sent.six != heads->six)
        return;
    if (!sent.six && memcmp(sent.source, heads->target, sizeof(ip4_addr_t)) != 0)
        return; /* a host on one network must not disturb sockets on the other */
    struct icmp_error icmp_error = {.by = endpoint_at(heads->six, heads->source, 0),
                                    .why = message[1] == NO_NETWORK ? NETWORK_UNREACHABLE
                                                                    : NETWORK_NO_HOST,
                                    .type = message[0],
                                    .code = message[1]};
    if (has_expired)
        icmp_error.why = NETWORK_NO_HOST;
    else if (message[1] == (heads->six ? NO_PORT6 : NO_PORT))
        icmp_error.why = NETWORK_REFUSED;
    if (sent.protocol == IP_PROTO_TCP && !has_expired)
        fail_connection(&sent, icmp_error.why);
    if (sent.protocol == heads->protocol) {
        struct endpoint from = endpoint_at(sent.six, sent.source, heads_read16(sent.content + 4));
        icmp_error.to = endpoint_at(sent.six, sent.target, 0);
        dgram_note_error_for_icmp(&from, &icmp_error, sent.content, sent.bytes);
    }
    if (sent.protocol != IP_PROTO_UDP)
        return;
    struct endpoint from = endpoint_at(sent.six, sent.source, heads_read16(sent.content));
    icmp_error.to = endpoint_at(sent.six, sent.target, heads_read16(sent.content + 2));
    const unsigned netns = udp_nat_find_sender(&from);
    dgram_note_icmp_error(netns, &from, &icmp_error, sent.content + HEAD_BYTES,
                          sent.bytes - HEAD_BYTES);
}
