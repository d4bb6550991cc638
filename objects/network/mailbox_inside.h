/* What the files behind mailbox.h share: mailbox.c, mailbox_send.c, fanout.c, groups.c,
 * subscription.c and netns/. */
#ifndef OBJECTS_NETWORK_MAILBOX_INSIDE_H
#define OBJECTS_NETWORK_MAILBOX_INSIDE_H

#include <lwip/udp.h>

#include "objects/network/ipv6/routes.h"
#include "objects/network/mailbox.h"

#define MAILBOX_RANDOM_PORT 0x80u /* beside the flags of mailbox_set_flags */

#define MESSAGE_HEAD_BYTES 8 /* of UDP, and of ICMP */
#define ECHO_ID_OFFSET 4

struct mailbox {
    /* With ICMP it only holds the addresses: lwIP's list does not have it. */
    struct udp_pcb *port;
    struct datagram *first, *last; /* not taken yet; `last` counts if there is a first one */
    unsigned count, buffers;       /* of them */
    uint32_t bytes, bytes_max;     /* likewise; no more come behind so many. 0: there is no bound */
    const void *screener;
    uint8_t ear, type, link, flags;
    enum network_status failure; /* nobody was told yet */
    struct kept_complaint *complaints;
};

/* A pcb that is not one of the resolver's last. NULL: none is left. */
struct udp_pcb *mailbox_new_port(void);
unsigned mailbox_netns(const struct mailbox *mailbox);
/* NULL: the port is not a program's. */
struct mailbox *mailbox_of(const struct udp_pcb *port);
/* The list of those with ICMP, like lwIP's udp_pcbs. */
const struct udp_pcb *mailbox_icmp_ports(void);

/* Whether the port takes datagrams that go between these two on `link`; 0: on any. */
bool mailbox_is_between(const struct udp_pcb *port, unsigned netns, const struct endpoint *local,
                        const struct endpoint *remote, unsigned link);
/* Whether a datagram in so many buffers may come. */
bool mailbox_has_room(const struct mailbox *mailbox, unsigned buffers);
/* Takes `data`, which begins as struct screened says, and queues it if it may. */
void mailbox_take_in(struct mailbox *mailbox, struct pbuf *data, const uint8_t *head,
                     unsigned link);
/* Likewise for the mailbox of `netns`, not the first, that the UDP datagram is addressed to. */
void mailboxes_deliver(unsigned netns, struct pbuf *data, const uint8_t *head);
/* Whether there is memory for it to send with. */
bool mailbox_may_send(const struct mailbox *mailbox);

#endif
