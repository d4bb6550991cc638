/* Controls and queries a node's systemd service with systemctl and journalctl.
 *
 * Service names have only letters, digits, dots and dashes (hosts.h), so need no shell quoting. */
#ifndef EIDOLON_COMMAND_SERVICE_H
#define EIDOLON_COMMAND_SERVICE_H

#include <stdbool.h>
#include <stddef.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

#define SERVICE_UNITS "/etc/systemd/system"
enum { SERVICE_NAME_BYTES = HOSTS_NODE_NAME_BYTES + 24, SERVICE_REASON_BYTES = 400 };

/* eidolon-NODE.service; returns `name`. */
const char *service_name(const struct cluster *cluster, unsigned node,
                         char name[SERVICE_NAME_BYTES]);

/* Is the unit installed on this host? */
bool service_is_installed(const char *name);

/* Does systemd run this host? It does not while the host is being installed. */
bool service_manager_runs(void);

/* `systemctl VERB SERVICE`; `service` may be NULL. Returns its exit status, or 127 if there is none. */
int service_control(const char *verb, const char *service);

/* Kill the service's agent but not its node; systemd starts another. Returns as above. */
int service_kill_agent(const char *service);

/* After a start of the service, wait until its agent runs the node, or keeps it down at the owner's
 * request. DEGRADED: the service exited, or COMMAND_SERVICE_UP_MS passed; reported, with the reason
 * from its log. Works in the node's directory. */
MUST_CHECK enum outcome service_await_node(const struct cluster *cluster, unsigned node);

#endif
