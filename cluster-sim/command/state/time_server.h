/* The nodes' NTP server, set by `eidolon create --ntp` and `eidolon ntp`. It is stored in each
 * node's boot configuration, and sent to running nodes. Nodes on Linux hosts ignore it. */
#ifndef EIDOLON_COMMAND_TIME_SERVER_H
#define EIDOLON_COMMAND_TIME_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/agent/settings.h"

struct boot_config;

enum { TIME_SERVER_TEXT_BYTES = 32 };

/* Parse an IPv4 ADDRESS[:PORT], or `none`. The nodes reach a server on this machine at their
 * gateway's address. USAGE: reported. */
MUST_CHECK enum outcome time_server_parse(const char *text, struct time_server *out);

/* ADDRESS:PORT as the nodes reach it, or `none`. Returns `text`. */
const char *time_server_text(const struct time_server *server, char text[TIME_SERVER_TEXT_BYTES]);

/* Is it on this machine's loopback interface, which only a local cluster reaches? */
bool time_server_is_loopback(const struct time_server *server);

/* Refuse such a server for a cluster with --hosts. USAGE: reported. */
MUST_CHECK enum outcome time_server_check_for_hosts(const struct time_server *server);

void time_server_put(struct boot_config *config, const struct time_server *server);

#endif
