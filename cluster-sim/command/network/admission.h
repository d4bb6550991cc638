/* Who may use a world's terminal, where every client is root: the cluster's owner and root, but
 * never a program of a world.
 *
 * A gateway connects to 127.0.0.1 on a world's behalf, with a socket of the owner's. So the user id
 * of a peer proves nothing by itself. So the gateway marks its SYNs by their TTL, and the terminal
 * reads the saved SYN. Without one it looks the socket up among those of all background processes
 * (holders.h); otherwise among those that are too old to mark theirs, as another cluster's may be.
 *
 * What cannot be known is refused. */
#ifndef EIDOLON_COMMAND_ADMISSION_H
#define EIDOLON_COMMAND_ADMISSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "include/status.h"

enum admission {
    ADMISSION_GRANTED,
    ADMISSION_GONE, /* the client has closed its socket */
    ADMISSION_OTHER_USER,
    ADMISSION_WORLD,   /* it came through a gateway */
    ADMISSION_HIDDEN,  /* it may have: its user has a background process that we cannot look into */
    ADMISSION_UNKNOWN, /* neither sock_diag nor /proc says who it is */
};

/* Mark a socket of the gateway before it connects. False: it must not be used. */
MUST_CHECK bool admission_mark(int descriptor);

/* Let the connections of a terminal's listener keep their marks. Call it before listen(2). */
void admission_prepare(int listener);

/* Judge a connection accepted there, once. `*user` is set for OTHER_USER. */
enum admission admission_judge(int client, uid_t owner, uid_t *user);

/* May this Ethernet frame of a node reach the gateway? Not if Linux could turn its IPv6 destination
 * into an IPv4 or loopback address. */
bool admission_lets_out(const uint8_t *frame, size_t bytes);

#endif
