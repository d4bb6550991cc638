/* IP sockets on the world's network stack: TCP (tcp.c), UDP and ICMP (udp.h); ip.c is shared. */
#ifndef OBJECTS_LINUX_SOCKETS_IP_H
#define OBJECTS_LINUX_SOCKETS_IP_H

#include "objects/linux/sockets/socket.h"
#include "objects/network/ipv6/routes.h"

struct dgram_socket;
struct stream;
struct udp_annex;

struct ip_socket {
    struct socket socket;
    struct stream *stream;             /* NULL unless TCP */
    struct dgram_socket *dgram_socket; /* NULL for TCP */
    struct endpoint bound;             /* as passed to bind, or the wildcard */
    bool is_bound;
    bool was_refused;        /* reads then return end of file */
    bool connecting;         /* connect's result is not yet reported */
    bool reports_inq;        /* TCP_INQ */
    uint64_t last_ns;        /* wall-clock arrival of the last datagram read */
    struct udp_annex *annex; /* owned; NULL: it has needed none */
};

/* socket_set_netns must follow. NULL: there is no memory, or no port. */
struct socket *ip_socket_new(int family, int type, int protocol, unsigned netns);
/* Takes the stream. */
struct socket *ip_socket_of_stream(struct stream *stream, int family);
/* TCP_INFO. */
void tcp_describe(const struct socket *socket, struct tcp_info *info);
/* FIONREAD: the bytes received, up to the urgent mark. */
size_t tcp_readable_bytes(const struct socket *socket);
/* Whether a peek that wants `bytes` has to wait: fewer are there, and more can come. */
bool tcp_peek_waits(const struct socket *socket, size_t bytes);
/* The link of SO_BINDTODEVICE; 0: none. */
unsigned ip_device(const struct socket *socket);
/* Arrival time of the last datagram read; 0: none. */
uint64_t udp_last_ns(const struct socket *socket);
/* Returns -EMSGSIZE; for IPv6, also adds it to the error queue. */
int64_t udp_refuse_length(struct socket *socket, const struct ancillary *ancillary);
/* MSG_ERRQUEUE: receive the oldest error. Returns the bytes copied, -EAGAIN or -EFAULT. */
int64_t udp_receive_error(struct socket *socket, struct cursor *cursor,
                          struct ancillary *ancillary);
/* Unacknowledged bytes; for a listener, pending connections. Accepts any socket. */
size_t ip_in_flight(const struct socket *socket);
/* The MTU towards its peer, or -ENOTCONN. */
int64_t ip_packet_bytes_max(const struct socket *socket);
/* Whether it has a port. */
bool ip_has_port(const struct socket *socket);

/* Checks lwIP's pools, as it frees without a callback (process/shortage.h). Cheap. */
void ip_note_shortages(void);

/* -- for tcp.c and udp.c -- */

/* Whether a socket is denied root's reserves, which serve only the initial namespace. */
bool ip_is_ordinary(bool is_exempt, unsigned netns);
/* Whether a socket may take memory for a connection, and if `is_new` a connection. */
bool ip_admits_connection(bool is_ordinary, bool is_new);
/* Whether `user` may have one more listening TCP socket, by the rule of shortage.h. */
bool ip_admits_listener(uint32_t user);
/* Whether a socket of another user keeps it from sharing `local` by SO_REUSEPORT. */
bool ip_is_another_users(const struct socket *socket, const struct endpoint *local);

struct ip_socket *ip_of(const struct socket *socket);
int64_t error_of(enum network_status status);
unsigned events_of(unsigned ready); /* converts to poll(2) events */
void ip_opened(struct socket *socket, struct file *file);
int64_t ip_bind(struct socket *socket, const struct address *given);
int64_t ip_name(const struct socket *socket, bool peer, struct address *address);
/* The IPv6 wildcard includes IPv4, unless IPV6_V6ONLY is set. */
struct endpoint ip_as_bound(const struct socket *socket, struct endpoint local);
/* Bind it to any free port, unless it has one. */
int64_t ip_take_port(struct socket *socket);
/* False: it has no peer. */
bool ip_remote(const struct socket *socket, struct endpoint *remote);
/* Parse a destination. The unspecified address means this machine. */
int64_t remote_of(const struct socket *socket, const struct address *address,
                  struct endpoint *remote);
/* Find a route from `source`, or if that is NULL or the wildcard, from the bound address, if any.
 * The route's source has no port. -ENETUNREACH, -EHOSTUNREACH, -EINVAL. */
int64_t ip_route_to(const struct socket *socket, const struct endpoint *remote,
                    const struct endpoint *source, struct route *route);

#endif
