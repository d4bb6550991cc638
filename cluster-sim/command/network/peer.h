/* Identifies the peer of a TCP connection within this host (sockets.h), like SO_PEERCRED. */
#ifndef EIDOLON_COMMAND_PEER_H
#define EIDOLON_COMMAND_PEER_H

#include <stdbool.h>

#include "cluster-sim/command/network/sockets.h"

/* The other end of `connected`, an IPv4 connection between two sockets of this host.
 * NOT_FOUND: no process holds it any more. IO_ERROR: it cannot be known. Does not block. */
MUST_CHECK enum status peer_find(int connected, struct socket_facts *facts);

/* Is the other end known to be closed? */
bool peer_is_gone(int connected);

#endif
