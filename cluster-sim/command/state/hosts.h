/* The hosts of a cluster whose nodes stand on machines of their own, and the network that its world
 * is on: options of `create`, lines of DIR/cluster, and what follows from the cluster's id.
 *
 * The nodes speak with each other on the same wire as the world with its clients, but by addresses
 * of their own, in 10.77.0.0/16. These and all hardware addresses come from the cluster's id, so
 * that clusters on one wire do not meet. */
#ifndef EIDOLON_COMMAND_HOSTS_H
#define EIDOLON_COMMAND_HOSTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "include/boot_network.h"

struct hosts {
    unsigned count; /* as many as nodes; 0: all on one machine */
    char names[COMMAND_NODES_MAX]
              [COMMAND_HOST_NAME_BYTES_MAX]; /* node 1 first; [USER@]HOST, as ssh has it */
    uint8_t world_address[4];
    unsigned world_prefix; /* bits of its netmask */
    uint8_t gateway[4];    /* zeros: there is none */
    uint8_t resolver[4];   /* zeros: there is none */
    unsigned mtu;          /* the longest packet that every path takes; 0: as the bridges have it */
    unsigned node_macs_only; /* 1: the world's frames bear the hardware address of its node */
    unsigned agent_port;     /* of each host, where its agent listens */
};

/* What `create` was told, as text; NULL: not given. */
struct hosts_options {
    const char *hosts, *world_address, *gateway, *resolver, *mtu, *agent_port;
    bool node_macs_only;
};

/* Check all of them against each other. Without `hosts` the others must be missing, too, and
 * *hosts is empty. USAGE: said, with what to write instead. */
MUST_CHECK enum outcome hosts_parse(const struct hosts_options *options, struct hosts *hosts);

/* ADDRESS/PREFIX of a world. False: it is none that a machine can have. */
MUST_CHECK bool hosts_parse_world_address(const char *text, uint8_t address[4], unsigned *prefix);

/* HOST of a name, without the user before it: what a TCP connection goes to. */
const char *hosts_address_of(const char *name);

/* A line of DIR/cluster. False: its key is not one of ours, or its value is wrong. */
MUST_CHECK bool hosts_take_line(struct hosts *hosts, const char *key, const char *value);

/* Are the lines complete for `nodes` nodes? */
MUST_CHECK bool hosts_complete(const struct hosts *hosts, unsigned nodes);

/* The lines; returns their length. `text` has room for COMMAND_HOSTS_LINES_BYTES_MAX. */
size_t hosts_write_lines(const struct hosts *hosts, char *text);

/* What follows from the cluster's id. */
void hosts_node_address(const uint8_t *cluster_id, unsigned node, uint8_t address[4]);
void hosts_node_mac(const uint8_t *cluster_id, unsigned node, uint8_t mac[6]);
void hosts_world_mac(const uint8_t *cluster_id, uint8_t mac[6]);

/* Where a host keeps its node, unless somebody named another folder there; returns `path`. The last
 * part is the node's name for its host: the service is eidolon-NAME.service. */
#define HOSTS_NODE_DIRECTORIES "/var/lib/eidolon"
enum { HOSTS_NODE_NAME_BYTES = 24, HOSTS_NODE_DIRECTORY_BYTES = 48 };
const char *hosts_node_name(const uint8_t *cluster_id, unsigned node,
                            char name[HOSTS_NODE_NAME_BYTES]);
const char *hosts_node_directory(const uint8_t *cluster_id, unsigned node,
                                 char path[HOSTS_NODE_DIRECTORY_BYTES]);

/* What the nodes are told of the network; all zeros for a cluster on one machine. */
struct boot_network hosts_boot_network(const struct hosts *hosts);

#endif
