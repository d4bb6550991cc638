/* Where the nodes have the time from: `eidolon create --ntp`, and `eidolon ntp`, which changes it.
 *
 * Each node's boot configuration names the server, and a node that runs is told. */
#ifndef EIDOLON_COMMAND_TIME_SERVER_H
#define EIDOLON_COMMAND_TIME_SERVER_H

#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

struct boot_config;

struct time_server {
    uint8_t address[4];
    uint16_t port; /* 0: there is none */
};

/* ADDRESS[:PORT], an IPv4 address, or `none`. One of this machine itself is what the nodes reach at
 * their gateway. USAGE: said. */
MUST_CHECK enum outcome time_server_parse(const char *text, struct time_server *out);

void time_server_put(struct boot_config *config, const struct time_server *server);

#endif
