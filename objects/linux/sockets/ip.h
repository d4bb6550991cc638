/* Sockets of the network: TCP (tcp.c), and UDP and ICMP (udp.h), by the world's own stack; and what
 * they share (ip.c). */
#ifndef OBJECTS_LINUX_SOCKETS_IP_H
#define OBJECTS_LINUX_SOCKETS_IP_H

#include "objects/linux/sockets/socket.h"
#include "objects/network/ipv6/routes.h"

struct dgram_socket;
struct stream;
struct udp_annex;

struct ip_socket {
    struct socket socket;
    struct stream *stream;             /* of TCP; NULL: it is of UDP */
    struct dgram_socket *dgram_socket; /* likewise */
    struct endpoint bound;             /* as the program said it; else any of its family */
    bool is_bound;
    bool was_refused;        /* then it reads as if it had ended */
    bool connecting;         /* nobody was told yet how that ended */
    bool reports_inq;        /* with what is read: how much more there is */
    uint64_t last_ns;        /* by the wall clock: the last datagram that was read had come */
    struct udp_annex *annex; /* owned; NULL: it has needed none */
};

/* socket_set_netns must follow. NULL: there is no memory, or no port. */
struct socket *ip_socket_new(int family, int type, int protocol, unsigned netns);
/* Takes the stream. */
struct socket *ip_socket_of_stream(struct stream *stream, int family);
/* TCP_INFO. */
void tcp_describe(const struct socket *socket, struct tcp_info *info);
/* FIONREAD: what has come, up to the urgent mark. */
size_t tcp_readable_bytes(const struct socket *socket);
/* Whether a peek that wants `bytes` has to wait: fewer are there, and more can come. */
bool tcp_peek_waits(const struct socket *socket, size_t bytes);
/* The link of SO_BINDTODEVICE; 0: none. */
unsigned ip_device(const struct socket *socket);
/* When the datagram came that was read last. 0: none was. */
uint64_t udp_last_ns(const struct socket *socket);
/* -EMSGSIZE; of IPv6 it stands in the queue of errors, too. */
int64_t udp_refuse_length(struct socket *socket, const struct ancillary *ancillary);
/* The oldest of that queue: how much of its data came to the program. -EAGAIN, -EFAULT. */
int64_t udp_receive_error(struct socket *socket, struct cursor *cursor,
                          struct ancillary *ancillary);
/* Of any socket: what was sent and has not arrived; of one that listens, who waits for it. */
size_t ip_in_flight(const struct socket *socket);
/* The longest packet to its peer. -ENOTCONN. */
int64_t ip_packet_bytes_max(const struct socket *socket);
/* Whether it has a port. */
bool ip_has_port(const struct socket *socket);

/* lwIP gives back without a call, so this looks at its pools (process/shortage.h). Cheap. */
void ip_note_shortages(void);

/* -- for tcp.c and udp.c -- */

/* Whether a socket must leave root's reserves, which are for the first namespace. */
bool ip_is_ordinary(bool is_exempt, unsigned netns);
/* Whether a socket may take memory for a connection, and if `is_new` a connection. */
bool ip_admits_connection(bool is_ordinary, bool is_new);
/* Whether a socket of another user keeps it from sharing `local` by SO_REUSEPORT. */
bool ip_is_another_users(const struct socket *socket, const struct endpoint *local);

struct ip_socket *ip_of(const struct socket *socket);
int64_t error_of(enum network_status status);
unsigned events_of(unsigned ready); /* of the network, as poll has them */
void ip_opened(struct socket *socket, struct file *file);
int64_t ip_bind(struct socket *socket, const struct address *reported);
int64_t ip_name(const struct socket *socket, bool peer, struct address *address);
/* Any address of IPv6 is any of IPv4, too, unless the program says no. */
struct endpoint ip_as_bound(const struct socket *socket, struct endpoint local);
/* Bind it to any free port, unless it has one. */
int64_t ip_take_port(struct socket *socket);
/* False: it has no peer. */
bool ip_remote(const struct socket *socket, struct endpoint *remote);
/* Where a program wants to send. An address that is none means this machine. */
int64_t remote_of(const struct socket *socket, const struct address *address,
                  struct endpoint *remote);
/* How it gets there: from `source`, unless that is any or NULL, else from the socket's address if it has
 * one. The route's source has no port. -ENETUNREACH, -EHOSTUNREACH, -EINVAL. */
int64_t ip_route_to(const struct socket *socket, const struct endpoint *remote,
                    const struct endpoint *source, struct route *route);

#endif
