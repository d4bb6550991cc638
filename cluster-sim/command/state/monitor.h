/* A read-only key to a cluster on hosts, for another account or machine. Only `status`, `events`
 * and `log` work with it. The agents enforce that (owner_server.h); this side only fails earlier.
 *
 *   FOLDER/cluster   as in the cluster's own directory; it has no secrets
 *   FOLDER/monitor   the key, and the nodes' public keys
 *   FOLDER/head      that of the newest roster seen (nodes/roster/follow.h); its keys come first
 *   FOLDER/name      the name of the directory that it was made from, for metrics
 *   FOLDER/follows   if this exists, the key is a follow key
 *   DIR/ssh/monitor  the owner's copy, to issue it again; DIR/ssh/follow for the follow key
 *
 * A *follow key* also serves `backup --follow`. The agents give it the disks and their keys, which
 * it never stores, but no node's identity. A cluster has one key of each kind. A new one replaces
 * it on each host that receives it. */
#ifndef EIDOLON_COMMAND_MONITOR_H
#define EIDOLON_COMMAND_MONITOR_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "crypto/identity.h"
#include "include/disk/roster.h"

#define MONITOR_FILE "monitor"
#define MONITOR_HEAD_FILE "head"
#define MONITOR_NAME_FILE "name"
#define MONITOR_FOLLOWS_FILE "follows"
#define MONITOR_KEPT_FILE "ssh/monitor"
#define MONITOR_FOLLOW_KEPT_FILE "ssh/follow"

struct monitor_kind {
    const char *request; /* the word after `agent` */
    const char *kept_file;
    const char *name, *option; /* for messages */
};
extern const struct monitor_kind monitor_read_only, monitor_follow;

struct monitor_key {
    uint8_t seed[IDENTITY_SEED_BYTES];
    uint8_t identities[COMMAND_NODES_MAX][IDENTITY_PUBLIC_BYTES]; /* of the nodes */
};

/* Is the working directory a monitor's? */
bool monitor_is_here(void);
/* And has it a follow key? */
bool monitor_may_follow(void);

/* Read a key file for `nodes`; with none, only the seed. Returns 0 or an errno value.
 * The caller wipes *key. */
MUST_CHECK int monitor_read(const char *path, node_set nodes, struct monitor_key *key);

/* Write such a file. Returns 0 or an errno value. */
MUST_CHECK int monitor_write(const char *path, node_set nodes, const struct monitor_key *key);

/* Read MONITOR_HEAD_FILE. False: there is no valid one. */
MUST_CHECK bool monitor_read_head(const struct cluster *cluster, struct roster_head *head);

/* The key of a monitor's directory, with the nodes' newest keys. Returns 0 or an errno value. */
MUST_CHECK int monitor_load(const struct cluster *cluster, struct monitor_key *key);

/* Report that the command is not allowed with a read-only key. Returns FAILED. */
MUST_CHECK enum outcome monitor_refuse(const struct cluster *cluster);

#endif
