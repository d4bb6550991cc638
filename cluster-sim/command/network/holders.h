/* Which background process of this host, of any cluster, holds a socket.
 *
 * They are found in /proc by their arguments: `eidolon switch DIR` up to release 0.2.0 (an old one),
 * `eidolon switch DIR RELEASE` since. A search reads the arguments of all processes of the socket's
 * user, which takes a few milliseconds. It does not see into other PID namespaces. */
#ifndef EIDOLON_COMMAND_HOLDERS_H
#define EIDOLON_COMMAND_HOLDERS_H

#include <stdbool.h>

#include "cluster-sim/command/network/sockets.h"

enum holders_kind { HOLDERS_OLD, HOLDERS_ALL };

/* NOT_FOUND: none of that kind holds it. UNSUPPORTED: the socket's user has one whose file
 * descriptors this user may not see. IO_ERROR: /proc cannot be read. */
MUST_CHECK enum status holders_find(const struct socket_facts *socket, enum holders_kind kind);

#endif
