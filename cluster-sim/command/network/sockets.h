/* Look-up of one TCP socket of this host, by its addresses.
 *
 * The kernel is asked by sock_diag(7). Where it lacks inet_diag or tcp_diag, /proc/net/tcp is read
 * instead, which is slower; standard error says so once. May be called from any thread. */
#ifndef EIDOLON_COMMAND_SOCKETS_H
#define EIDOLON_COMMAND_SOCKETS_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/types.h>

#include "include/status.h"

struct socket_facts {
    uid_t user;     /* who created it */
    uint32_t inode; /* as /proc/PID/fd shows it */
};

/* The socket at `own` that is connected to `other`; an IPv6 socket with mapped addresses counts.
 * NOT_FOUND: there is none, or no process holds it. IO_ERROR: it cannot be known. */
MUST_CHECK enum status sockets_find(const struct sockaddr_in *own, const struct sockaddr_in *other,
                                    struct socket_facts *facts);

#endif
