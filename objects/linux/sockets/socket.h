/* The generic socket layer above ip.h, unix.h and netlink.h. socket.c has the system calls,
 * transfer.c data transfer, messages.c control messages, and sockopt.c options. */
#ifndef OBJECTS_LINUX_SOCKETS_SOCKET_H
#define OBJECTS_LINUX_SOCKETS_SOCKET_H

#include <asm/socket.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/tcp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/sockets/address.h"

/* Linux's headers leave these to the C library. */
enum {
    SOCK_STREAM = 1,
    SOCK_DGRAM = 2,
    SOCK_RAW = 3,
    SOCK_SEQPACKET = 5,
    SOCK_PACKET = 10,
    SOCK_TYPE_MASK = 15
};
enum {
    TCP_ESTABLISHED = 1,
    TCP_SYN_SENT = 2,
    TCP_FIN_WAIT2 = 5,
    TCP_CLOSE = 7,
    TCP_CLOSE_WAIT = 8,
    TCP_LAST_ACK = 9,
    TCP_LISTEN = 10
};
enum { SHUT_RD = 0, SHUT_RDWR = 2 };
enum { SOL_NETLINK = 270 };
enum { CONGESTION_RENO = 1, CONGESTION_CUBIC = 2 };
enum { RCV_SHUTDOWN = 1, SEND_SHUTDOWN = 2 };

/* Flags of a message. */
enum {
    MSG_OOB = 1,
    MSG_PEEK = 2,
    MSG_DONTROUTE = 4,
    MSG_CTRUNC = 8,
    MSG_TRUNC = 0x20,
    MSG_DONTWAIT = 0x40,
    MSG_WAITALL = 0x100,
    MSG_ERRQUEUE = 0x2000,
    MSG_NOSIGNAL = 0x4000,
    MSG_MORE = 0x8000,
    MSG_WAITFORONE = 0x10000,
    LATER_ONE = 0x1000000, /* internal: not the call's first message */
    MSG_FASTOPEN = 0x20000000,
    MSG_CMSG_CLOEXEC = 0x40000000
};

struct file;
struct cursor;
struct packet;
struct socket;
struct socket_filter;
struct stream;

struct ucred {
    int32_t pid;
    uint32_t uid, gid;
};

/* Supplementary groups, for SO_PEERGROUPS. */
struct peer_groups {
    uint32_t count;
    uint32_t ids[];
};

/* A control message, as programs read it. */
struct cmsg {
    int32_t level, type;
    uint32_t bytes;
    uint8_t data[CMSG_BYTES_MAX];
};

/* A message's address, flags and ancillary data. */
struct ancillary {
    struct address address; /* destination or source */
    bool has_sender;
    struct ucred sender;
    int flags; /* the sender's flags; on receipt, MSG_TRUNC, ... */
    /* What control messages choose instead of the socket's options. */
    bool has_tos, has_hops, has_segment;
    int service, hops;
    uint16_t segment_bytes;
    struct endpoint source; /* the wildcard: not set */
    unsigned link;          /* interface index; 0: not set */
    unsigned cmsg_count;
    struct cmsg cmsgs[CMSGS_MAX];
    unsigned file_count;
    struct file *files[PASSED_MAX]; /* each with a reference */
};

/* Like Linux's proto_ops, but never blocking: on -EAGAIN the caller waits for the file's events.
 * Pointers are to the Linux layer's memory, or to validated user memory. So `send` calls
 * programs_stop_writing before it examines its data, and `receive` never reads its buffer. */
struct socket_operations {
    int64_t (*bind)(struct socket *socket, const struct address *address);
    int64_t (*listen)(struct socket *socket, int backlog);
    /* -EINPROGRESS: `connected` returns the result later. */
    int64_t (*connect)(struct socket *socket, const struct address *address);
    int64_t (*connected)(struct socket *socket);
    int64_t (*accept)(struct socket *socket, struct socket **accepted);
    int64_t (*send)(struct socket *socket, const void *data, size_t bytes,
                    struct ancillary *ancillary);
    /* Returns a datagram's full length, even if it was truncated. */
    int64_t (*receive)(struct socket *socket, void *buffer, size_t bytes, int flags,
                       struct ancillary *ancillary);
    /* MSG_OOB on a stream. 1: got the byte; 0 or -EAGAIN: not yet arrived; -EINVAL: none. */
    int64_t (*receive_urgent)(struct socket *socket, uint8_t *byte, bool peeks);
    bool (*is_at_mark)(const struct socket *socket);
    int64_t (*shutdown)(struct socket *socket, int directions);
    int64_t (*name)(const struct socket *socket, bool peer, struct address *address);
    unsigned (*ready)(const struct socket *socket);
    /* Readable bytes; for datagrams, those of the first. */
    size_t (*unread)(const struct socket *socket);
    size_t (*message_max)(const struct socket *socket); /* bytes; NULL for a stream */
    /* An option was set that changes what the socket does. */
    int64_t (*set)(struct socket *socket, int level, int option, int value);
    int (*take_failure)(struct socket *socket);
    uint64_t (*due_ns)(const struct socket *socket); /* when something changes by itself */
    uint8_t (*phase)(const struct socket *socket);   /* TCP_ESTABLISHED, ... */
    void (*close)(struct socket *socket);
    /* The socket has got its file: call file_await. */
    void (*opened)(struct socket *socket, struct file *file);
};

/* Sockets store a number, because a live update moves the operations. Never reuse one. */
enum { KIND_TCP = 1, KIND_UDP = 2, KIND_UNIX = 3, KIND_NETLINK = 4, KINDS };
extern const struct socket_operations tcp_kind, udp_kind, unix_kind, netlink_kind;

/* The first part of each socket. */
struct socket {
    uint32_t kind;
    uint32_t user;
    struct socket *next, **link; /* list of all sockets */
    struct file *file;           /* NULL: nobody has accepted it yet */
    int family, type, protocol;
    bool listens, has_filter;
    uint8_t netns;             /* with a reference (net_namespace.h) */
    bool is_confined;          /* pid_namespace_confines_caller, at creation */
    unsigned shut, congestion; /* CONGESTION_CUBIC; else it is Reno */
    struct ucred peer;         /* SO_PEERCRED */
    int32_t values[OPTIONS_MAX];
    int32_t linger[2];
    struct peer_groups *peer_groups; /* owned; NULL: the peer has none */
    struct socket_filter *filter;    /* with a reference; earlier releases only set has_filter */
    bool has_low_water;              /* a stream whose SO_RCVLOWAT is above 1 */
    bool has_peek_offset;            /* SO_PEEK_OFF is not negative */
    uint16_t cgroup;                 /* its number, with a reference (address_filter.h) */
    uint32_t peek_offset;
    struct packet *urgent; /* in a Unix stream's queue: the byte for MSG_OOB; NULL: none */
};

const struct socket_operations *kind_of(const struct socket *socket);
/* Whether it may use root's reserves (shortage.h). */
bool socket_is_exempt(const struct socket *socket);
/* The sum of `weigh` over the sockets of `user`, as shortage.h names users. */
uint64_t sockets_sum(uint32_t user, uint64_t (*weigh)(const struct socket *socket));
/* Whether it is a TCP, UDP or ICMP socket. */
bool socket_is_ip(const struct socket *socket);
/* NULL: the file is no socket. */
struct socket *socket_of_file(const struct file *file);
/* Returns NULL and sets *error on failure. */
struct socket *socket_of_fd(int number, int64_t *error);
void socket_init(struct socket *socket, uint32_t kind, int family, int type, int protocol);
/* Creates the file that then owns the socket. NULL: out of memory; the caller still owns it. */
struct file *socket_add_file(struct socket *socket, uint32_t flags);
/* Takes ownership of the socket. */
int64_t socket_install_fd(struct socket *socket, uint32_t flags);
/* Call before freeing the socket. */
void socket_end(struct socket *socket);
const struct socket *sockets_next(const struct socket *previous);
struct ucred ucred_current(void);
/* Whether the caller may have one more socket of any kind. */
bool sockets_admit(void);
/* As file_wait. -EAGAIN: non-blocking, or timed out. With a deadline, a signal gives -EINTR. */
int64_t socket_wait(struct file *file, const void *what, int flags, uint64_t deadline_ns);

/* -- linger.c -- */

bool socket_must_linger(const struct file *file);
/* Waits until the peer has all data, the time of SO_LINGER is over, or a signal comes. */
void socket_linger(struct file *file);

/* -- transfer.c -- */

/* Block as far as flags and timeouts allow. Return the bytes transferred, or an error. */
int64_t socket_send(struct socket *socket, struct cursor *cursor, int flags,
                    struct ancillary *ancillary);
int64_t socket_receive(struct socket *socket, struct cursor *cursor, int flags,
                       struct ancillary *ancillary);
void ancillary_drop_files(struct ancillary *ancillary);
/* Adds a control message, replacing one of the same kind. */
void ancillary_add_cmsg(struct ancillary *ancillary, int level, int type, const void *data,
                        uint32_t bytes);

/* -- messages.c -- */

/* Whether SO_TIMESTAMP or SO_TIMESTAMPNS is set; and the control message for it, if so. */
bool socket_wants_stamps(const struct socket *socket);
void ancillary_add_timestamp(const struct socket *socket, uint64_t wall_ns,
                             struct ancillary *ancillary);

/* -- sockopt.c -- */

void options_init(struct socket *socket);
int option_value(const struct socket *socket, int level, int option);
/* SO_OOBINLINE. */
bool socket_reads_urgent_inline(const struct socket *socket);
/* Only stores it. The socket must have that option. */
void option_store(struct socket *socket, int level, int option, int value);

#endif
