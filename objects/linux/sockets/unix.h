/* Sockets between programs of the world. unix.c connects them, unix_names.c has their names,
 * unix_packets.c what is under way, also files, and finds those that nobody can take any more. */
#ifndef OBJECTS_LINUX_SOCKETS_UNIX_H
#define OBJECTS_LINUX_SOCKETS_UNIX_H

#include "objects/linux/sockets/socket.h"

#define UNIX_PATH_FIRST 2 /* where an address has its path */

struct inode;

/* What was sent at once, and waits to be taken. An urgent byte is a packet of its own, which stays
 * as the mark when MSG_OOB has taken the byte. */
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

/* An end lives as long as its file, and as others have it as their peer. */
struct end {
    struct socket socket;
    unsigned references;
    bool closed;
    bool is_reached; /* while lost ones are looked for */
    int failure;     /* nobody was told yet */
    struct end *peer;
    struct packet *first, *last;               /* `last` counts if there is a first one */
    size_t queued;                             /* bytes, with what the packets cost */
    size_t unread;                             /* without */
    struct address name, peer_name;            /* the second is unused: the state's form has it */
    struct inode *inode;                       /* that has the name; NULL: it is one of its own */
    struct end *next_named;                    /* of these */
    struct end *waiting, *last_waiting, *next; /* connected, and not accepted yet */
    unsigned waiting_count, backlog;
    unsigned in_flight; /* how often packets have its file, while lost ones are looked for */
    unsigned reserved;
    struct end *next_reached;
};

/* NULL: there is no memory. */
struct socket *unix_socket_new(int type);
/* As socketpair. False: there is no memory. */
bool unix_sockets_pair(struct socket *one, struct socket *other);

/* What its peer has not read yet, with what the packets cost. */
size_t unix_in_flight(const struct socket *socket);

/* -- within these files -- */

struct end *end_of(const struct socket *socket);
/* Who writes waits for this: reading is no news for the one who reads. */
const void *room_of(const struct end *end);
void set_peer(struct end *end, struct end *peer);
/* Connect the two; `server` is taken, and waits to be accepted. */
void unix_queue_connection(struct end *listener, struct socket *client, struct socket *server);
/* One use less; the last one frees it. NULL: none. */
void end_release(struct end *end);

int64_t unix_bind(struct socket *socket, const struct address *address);
/* With SO_PASSCRED a socket gets a name when it connects or sends a datagram. */
void unix_autobind(struct socket *socket);
int64_t unix_name(const struct socket *socket, bool peer, struct address *address);
/* Who has a name, as `socket` sees it. -EINVAL, -ENOENT, -EACCES and the like;
 * -ECONNREFUSED: nobody; -EPROTOTYPE: another type. */
int64_t find_end(const struct address *address, const struct socket *socket, struct end **found);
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
/* Sockets that only packets have which nobody can take: they end. Where the search takes
 * long, most calls skip it. */
void end_lost_sockets(void);
/* Likewise, unless that was done lately. Also finds those that no close has followed. */
void end_lost_sockets_in_time(void);

#endif
