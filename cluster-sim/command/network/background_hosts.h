/* The background process for a cluster on hosts: agent connections and an ssh tunnel replace the
 * management ports and the switch. Forwards and the control socket are the same (background.h). */
#ifndef EIDOLON_COMMAND_BACKGROUND_HOSTS_H
#define EIDOLON_COMMAND_BACKGROUND_HOSTS_H

#include <stdbool.h>

#include "cluster-sim/command/network/agent_link.h"
#include "cluster-sim/command/network/tunnel.h"
#include "cluster-sim/command/state/cluster.h"
#include "crypto/identity.h"

struct background_hosts {
    struct identity owner; /* the owner's key, or the read-only key */
    bool monitor;          /* it is the read-only key, which cannot reach the world */
    struct agent_link agents[COMMAND_NODES_MAX];
    node_set linked; /* which of `agents` are in use */
    uint8_t identities[COMMAND_NODES_MAX][IDENTITY_PUBLIC_BYTES];
    agent_link_done *done;
    void *context;
    struct tunnel tunnel;
};

/* Read the keys, without connecting. `done` completes each agent request. FAILED: reported. */
MUST_CHECK enum outcome background_hosts_init(struct background_hosts *hosts,
                                              const struct cluster *cluster, agent_link_done *done,
                                              void *context);
void background_hosts_end(struct background_hosts *hosts);

/* Read the keys again, and replace the links whose host, port or key has changed. */
MUST_CHECK enum outcome background_hosts_reload(struct background_hosts *hosts,
                                                const struct cluster *cluster);

void background_hosts_fill(struct background_hosts *hosts, struct poll_set *set, uint64_t now_ms);
void background_hosts_serve(struct background_hosts *hosts, const struct poll_set *set,
                            uint64_t now_ms);

/* As agent_link_submit, for the agent of `node`. */
MUST_CHECK enum status background_hosts_submit(struct background_hosts *hosts, unsigned node,
                                               const char *line, uint64_t deadline_ms,
                                               uint64_t ticket);

/* Send raw bytes to the management port of `node`. Returns as agent_link_submit. */
MUST_CHECK enum status background_hosts_raw(struct background_hosts *hosts, unsigned node,
                                            const uint8_t *bytes, size_t count,
                                            uint64_t deadline_ms, uint64_t ticket);

#endif
