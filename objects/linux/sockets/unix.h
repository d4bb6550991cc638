/* Unix domain sockets (unix(7)). unix.c connects them, unix_names.c binds and looks up names, and
 * unix_packets.c queues data and SCM_RIGHTS files, and collects unreachable sockets. */
#ifndef OBJECTS_LINUX_SOCKETS_UNIX_H
#define OBJECTS_LINUX_SOCKETS_UNIX_H

#include "objects/linux/sockets/socket.h"

#define UNIX_PATH_FIRST 2 /* offset of sun_path */

struct inode;

/* A queued message, like an sk_buff. An urgent byte is a packet of its own, which remains as the
 * mark after MSG_OOB has read the byte. */
struct packet {
    struct packet *next;
    struct address from;
    bool has_sender;
    bool has_stamp; /* the wall clock at which it was sent follows `data`, in 8 bytes */
    struct ucred sender;
    unsigned file_count;
    struct file **files; /* each with a reference */
    size_t bytes, taken;
    uint8_t data[];
};

/* A Unix socket, like Linux's unix_sock. Its file and its peers hold references. */
struct end {
    struct socket socket;
    unsigned references;
    bool closed;
    bool is_reached; /* garbage collector's mark */
    int failure;     /* pending error */
    struct end *peer;
    struct packet *first, *last;               /* receive queue; `last` is stale if it is empty */
    size_t queued;                             /* bytes, including PACKET_COSTS */
    size_t unread;                             /* payload bytes */
    struct address name, peer_name;            /* the second is unused, kept for the state layout */
    struct inode *inode;                       /* of its path; NULL for an abstract name */
    struct end *next_named;                    /* hash chain of abstract names */
    struct end *waiting, *last_waiting, *next; /* accept queue */
    unsigned waiting_count, backlog;
    unsigned in_flight; /* references from packets, during garbage collection */
    unsigned reserved;
    struct end *next_reached;
};

/* NULL: there is no memory. */
struct socket *unix_socket_new(int type);
/* As socketpair. False: there is no memory. */
bool unix_sockets_pair(struct socket *one, struct socket *other);

/* SIOCOUTQ: the bytes that its peer has not read, including PACKET_COSTS. */
size_t unix_in_flight(const struct socket *socket);

/* -- within these files -- */

struct end *end_of(const struct socket *socket);
/* The event address for writers; separate, so that a read does not wake readers. */
const void *room_of(const struct end *end);
void set_peer(struct end *end, struct end *peer);
/* Connect the two; `server` is taken, and waits to be accepted. */
void unix_queue_connection(struct end *listener, struct socket *client, struct socket *server);
/* Drop a reference; the last one frees it. Accepts NULL. */
void end_release(struct end *end);

int64_t unix_bind(struct socket *socket, const struct address *address);
/* With SO_PASSCRED a socket gets a name when it connects or sends a datagram. */
void unix_autobind(struct socket *socket);
int64_t unix_name(const struct socket *socket, bool peer, struct address *address);
/* Look up the socket bound to `address`, as `socket` sees it. -EINVAL or a path lookup error;
 * -ECONNREFUSED: none is bound; -EPROTOTYPE: it has another type. With `object_name` it also finds
 * objects, and only then writes that name (unix_objects.h). */
int64_t find_end(const struct address *address, const struct socket *socket, struct end **found,
                 struct address *object_name);
void drop_name(struct end *end);

int64_t unix_send(struct socket *socket, const void *data, size_t bytes,
                  struct ancillary *ancillary);
int64_t unix_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                     struct ancillary *ancillary);
int64_t unix_receive_urgent(struct socket *socket, uint8_t *byte, bool peeks);
bool unix_is_at_mark(const struct socket *socket);
size_t unix_message_max(const struct socket *socket);
/* Whether `from` can send something to it without a wait. */
bool has_room(const struct end *to, const struct socket *from);
int unix_take_failure(struct socket *socket);
void drop_packets(struct end *end);
/* Close sockets held only by unreceivable packets (unix_gc). Mostly skipped when it is costly. */
void end_lost_sockets(void);
/* The periodic collection, unless one ran recently. Also finds garbage that no close followed. */
void end_lost_sockets_in_time(void);

#endif
