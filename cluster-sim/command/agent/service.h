/* The service of systemd that runs a node on its host: asked of systemctl and journalctl.
 *
 * Its names have letters, digits, dots and dashes only (hosts.h), so they are words of a shell. */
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

/* Does the host know it? */
bool service_is_installed(const char *name);

/* Does systemd run this host? It does not while the host is being installed. */
bool service_manager_runs(void);

/* `systemctl VERB SERVICE`; `service` may be NULL. Returns its exit status, or 127 if there is none. */
int service_control(const char *verb, const char *service);

/* The service was just started: wait until its agent has the node running, or keeps it down as its
 * owner said. DEGRADED: it ended again, or nothing came of it in COMMAND_SERVICE_UP_MS; said, with the
 * reason that its log has. Works in the node's folder. */
MUST_CHECK enum outcome service_await_node(const struct cluster *cluster, unsigned node);

#endif
