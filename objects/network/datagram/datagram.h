/* Datagram sockets for programs: UDP, ping and raw ICMP, on top of lwIP.
 *
 * Each queues up to DGRAM_QUEUED_MAX received datagrams, and drops further ones. endpoint.h
 * describes blocking. After a failover a datagram may be sent twice. */
#ifndef OBJECTS_NETWORK_DATAGRAM_H
#define OBJECTS_NETWORK_DATAGRAM_H

#include <stdbool.h>
#include <stddef.h>

#include "objects/network/endpoint.h"

struct dgram_socket;

enum dgram_type {
    DGRAM_UDP,
    DGRAM_ECHO,    /* a ping socket (icmp(7)); its port is the echo identifier */
    DGRAM_RAW_ICMP /* raw(7); received IPv4 packets include the IP header */
};

/* Creates a socket in a namespace (netns/netns.h), which must outlive it. An ICMP socket receives
 * nothing before dgram_bind. NULL: none is left. */
struct dgram_socket *dgram_new(enum dgram_type type, unsigned netns);

#define DGRAM_BROADCASTS 1u  /* receive broadcasts even on an ephemeral port (subscription.h) */
#define DGRAM_OWN_GROUPS4 2u /* IP_MULTICAST_ALL is off (groups.h) */
#define DGRAM_OWN_GROUPS6 4u
void dgram_set_flags(struct dgram_socket *dgram, unsigned flags);

/* SO_BINDTODEVICE: receive only on this interface (ipv6/routes.h); 0: on any. */
void dgram_set_link(struct dgram_socket *dgram, unsigned link);

/* Lets `owner` filter each datagram (filter.h); NULL: no filter. */
void dgram_set_filter(struct dgram_socket *dgram, const void *owner);

/* As bind(2). IN_USE. */
enum network_status dgram_bind(struct dgram_socket *dgram, const struct endpoint *local);

/* Sets SO_REUSEADDR (one of the sockets receives everything) and SO_REUSEPORT (senders are spread
 * over the sockets). */
void dgram_share_port(struct dgram_socket *dgram, bool reuses, bool shares_port);

/* Marks it unprivileged: it cannot use root's reserves (network.h). */
void dgram_set_ordinary(struct dgram_socket *dgram);

/* Changes the local address, and keeps the port. */
void dgram_set_address(struct dgram_socket *dgram, const struct endpoint *local);

/* Exchange datagrams with `remote` only. UNREACHABLE, FULL. */
enum network_status dgram_connect(struct dgram_socket *dgram, const struct endpoint *remote);

/* How a datagram is sent. */
struct dispatch {
    struct endpoint to, source;  /* the port of `source` is ignored */
    uint32_t fragment_bytes_max; /* IPv6 on the NIC, at least 1280; 0: the path MTU */
    uint8_t service, hops;
    uint8_t link; /* the interface, for broadcast and multicast */
    bool loops;   /* deliver a local copy of those too */
    bool omits_checksum;
    uint8_t reserved[7];
};

/* Sends one datagram. WAIT: no free frame or memory; INVALID: the ICMP header is missing; TOO_LONG,
 * UNREACHABLE; FULL: no port is free for a namespace's NAT. */
enum network_status dgram_send(struct dgram_socket *dgram, const void *data, size_t bytes,
                               const struct dispatch *how);

/* Ancillary data of a received datagram. */
struct datagram_info {
    struct endpoint to;
    uint8_t service, hops; /* TOS and TTL */
    uint8_t link;          /* of a broadcast or multicast */
    uint64_t wall_ns;      /* arrival time */
};

/* Copy the oldest datagram, at most `bytes`, and leave it there; *got is its whole length. WAIT. */
enum network_status dgram_peek(const struct dgram_socket *dgram, void *buffer, size_t bytes,
                               size_t *got, struct endpoint *from, struct datagram_info *facts);

/* SO_RCVBUF, including per-datagram overhead; 0: limited only by memory. */
void dgram_set_rcvbuf(struct dgram_socket *dgram, size_t bytes);

/* The bytes charged against that limit. */
size_t dgram_queued_bytes(const struct dgram_socket *dgram);

/* Discards the oldest datagram. */
void dgram_drop(struct dgram_socket *dgram);

/* Whether `to` is within the world, and no socket receives there. */
bool dgram_has_no_receiver(const struct dgram_socket *dgram, const struct endpoint *from,
                           const struct endpoint *to);

/* A delivery error, like Linux's sock_extended_err. */
struct icmp_error {
    struct endpoint to, by;
    enum network_status why; /* REFUSED, UNREACHABLE, NO_HOST; TOO_LONG: it was not sent */
    uint8_t type, code;      /* from the ICMP header */
};

/* Flags that select which errors a socket reports; initially none. */
enum {
    DGRAM_REPORTS_REFUSAL = 1, /* Port Unreachable from the connected peer */
    DGRAM_KEEPS_IP4 = 2,       /* IP_RECVERR: all, and up to MAILBOX_COMPLAINTS_MAX are queued */
    DGRAM_KEEPS_IP6 = 4
};
void dgram_set_error_flags(struct dgram_socket *dgram, unsigned error_flags);

/* Reports an error to the UDP socket that sent `data`, if its flags allow. */
void dgram_note_icmp_error(unsigned netns, const struct endpoint *from,
                           const struct icmp_error *icmp_error, const void *data, size_t bytes);

/* Reports it to all ICMP sockets that may have sent `data`. The port of `from` is the echo id. */
void dgram_note_error_for_icmp(const struct endpoint *from, const struct icmp_error *icmp_error,
                               const void *data, size_t bytes);

/* Adds to the error queue, if enabled, without setting the pending error. */
void dgram_keep_icmp_error(struct dgram_socket *dgram, const struct icmp_error *icmp_error,
                           const void *data, size_t bytes);

/* SO_ERROR: returns and clears the pending error. */
enum network_status dgram_take_failure(struct dgram_socket *dgram);

/* MSG_ERRQUEUE: dequeues an error with up to `bytes` of data; *got is the full length. WAIT. */
enum network_status dgram_take_icmp_error(struct dgram_socket *dgram, struct icmp_error *icmp_error,
                                          void *buffer, size_t bytes, size_t *got);

/* Undoes dgram_connect. `unbind`: also releases the port. */
void dgram_disconnect(struct dgram_socket *dgram, bool unbind);

/* Frees the socket and its queues. */
void dgram_close(struct dgram_socket *dgram);

/* As their counterparts in stream.h. */
unsigned dgram_ready(const struct dgram_socket *dgram);
void dgram_local(const struct dgram_socket *dgram, struct endpoint *local);
bool dgram_remote(const struct dgram_socket *dgram, struct endpoint *remote);

/* For network.c and pressure.c: wakes senders when memory or a frame is free again. */
void mailboxes_note_room(void);

#endif
