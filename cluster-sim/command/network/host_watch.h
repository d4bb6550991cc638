/* What the background process, or an agent, does for a running node on its host: it bounds the
 * node's log, records events about free space, and notifies the node if the host was suspended.
 * Works in the directory that has nodeN. */
#ifndef EIDOLON_COMMAND_NETWORK_HOST_WATCH_H
#define EIDOLON_COMMAND_NETWORK_HOST_WATCH_H

#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/host_space.h"

enum { HOST_WATCH_MS = 2000 };

#define HOST_WATCH_TICKET UINT64_MAX /* nobody waits for that answer */

/* Begins as zeros. */
struct host_watch {
    void (*announce)(enum event_level level, const char *sentence); /* also gets events; or NULL */
    enum host_level level;
    char unwritten[2 * CONDITION_TEXT_BYTES]; /* the event about `level`, until there is space */
    bool has_begun;
    int64_t suspended_ms; /* since the host's boot */
};

/* Every HOST_WATCH_MS, for the node of `link`. */
void host_watch_tend(struct host_watch *watch, struct management_link *link);

#endif
