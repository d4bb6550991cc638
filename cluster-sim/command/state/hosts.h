/* The settings of a cluster on hosts, and of its world's network: options of `create`, lines of
 * DIR/cluster, and addresses.
 *
 * Nodes share the LAN of the world and its clients, but use 10.77.0.0/16. These addresses and all
 * MAC addresses derive from the cluster's id, so that clusters on one LAN do not collide. */
#ifndef EIDOLON_COMMAND_HOSTS_H
#define EIDOLON_COMMAND_HOSTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "include/disk/boot_network.h"
#include "include/node_set.h"

/* Whether a clone reaches anything outside. Any other cluster does. */
enum hosts_reach { HOSTS_NO_CLONE, HOSTS_OFFLINE, HOSTS_ONLINE };

struct hosts {
    unsigned count; /* as many as nodes; 0: all on one machine */
    char names[COMMAND_NODES_MAX]
              [COMMAND_HOST_NAME_BYTES_MAX]; /* node 1 first; ssh's [USER@]HOST; empty in a gap */
    uint8_t world_address[4];
    unsigned world_prefix;   /* bits of its netmask */
    uint8_t gateway[4];      /* zeros: there is none */
    uint8_t resolver[4];     /* zeros: there is none */
    unsigned mtu;            /* the smallest path MTU; 0: that of the bridges */
    unsigned node_macs_only; /* 1: the world sends from its node's MAC address */
    unsigned agent_port;     /* of each host, where its agent listens */
    unsigned is_port_fixed;  /* 1: the options named it; not stored in DIR/cluster */
    unsigned has_witness;    /* 1: the options make the last host one; likewise */
    struct vlan vlan;
    unsigned reach; /* enum hosts_reach; the only field that a local cluster uses */
};

/* The unparsed options of `create`; NULL: not given. */
struct hosts_options {
    const char *hosts, *witness, *world_address, *gateway, *resolver, *mtu, *agent_port, *vlan;
    bool node_macs_only;
};

/* Parse and cross-check the options. Without `hosts` no other is allowed, and *hosts is empty.
 * USAGE: reported, with advice. */
MUST_CHECK enum outcome hosts_parse(const struct hosts_options *options, struct hosts *hosts);

/* Parse a world's ADDRESS/PREFIX. False: it is not a valid address for a machine. */
MUST_CHECK bool hosts_parse_world_address(const char *text, uint8_t address[4], unsigned *prefix);

/* Set the VLAN from ID:ADDRESS/PREFIX or `none`. Returns NULL, or why `text` is refused; *hosts is
 * then unchanged. hosts_parse_vlan reports that as USAGE. */
MUST_CHECK const char *hosts_set_vlan(struct hosts *hosts, const char *text);
MUST_CHECK enum outcome hosts_parse_vlan(struct hosts *hosts, const char *text);

/* The reverse. Returns `text`. */
const char *hosts_vlan_text(const struct hosts *hosts, char text[VLAN_TEXT_BYTES]);

/* What `reach` becomes when the cluster is found, or made, offline or not. */
unsigned hosts_reach_after(unsigned reach, bool is_offline);

/* `online` or `offline`. */
const char *hosts_reach_text(unsigned reach);

/* Can another machine in the world's subnet have `address`? */
bool hosts_is_neighbour(const struct hosts *hosts, const uint8_t address[4]);

/* Is `name` a valid [USER@]HOST, and short enough? */
bool hosts_is_name(const char *name);

/* The HOST part of [USER@]HOST. */
const char *hosts_address_of(const char *name);

/* Parse a line of DIR/cluster. False: an unknown key or an invalid value. */
MUST_CHECK bool hosts_take_line(struct hosts *hosts, const char *key, const char *value);

/* Are the lines complete for `nodes`? */
MUST_CHECK bool hosts_complete(const struct hosts *hosts, node_set nodes);

/* Format the lines into `text`, of COMMAND_HOSTS_LINES_BYTES_MAX. Returns their length. */
size_t hosts_write_lines(const struct hosts *hosts, bool with_names, char *text);

/* Addresses derived from the cluster's id. */
void hosts_node_address(const uint8_t *cluster_id, unsigned node, uint8_t address[4]);
void hosts_node_mac(const uint8_t *cluster_id, unsigned node, uint8_t mac[6]);
void hosts_world_mac(const uint8_t *cluster_id, uint8_t mac[6]);

/* A node's NAME on its host, as in eidolon-NAME.service, and its default directory there, which
 * ends with NAME. Both functions return their buffer. */
#define HOSTS_NODE_DIRECTORIES "/var/lib/eidolon"
enum { HOSTS_NODE_NAME_BYTES = 24, HOSTS_NODE_DIRECTORY_BYTES = 48 };
const char *hosts_node_name(const uint8_t *cluster_id, unsigned node,
                            char name[HOSTS_NODE_NAME_BYTES]);
const char *hosts_node_directory(const uint8_t *cluster_id, unsigned node,
                                 char path[HOSTS_NODE_DIRECTORY_BYTES]);

/* The network part of the nodes' boot configuration; all zeros for a local cluster. */
struct boot_network hosts_boot_network(const struct hosts *hosts);

/* The reverse, with the world's address. False: they are invalid, and *hosts is unchanged. */
MUST_CHECK bool hosts_take_network(struct hosts *hosts, const uint8_t address[4],
                                   const struct boot_network *network);

/* Change the address, gateway, resolver and MTU that `options` has. USAGE: reported. */
MUST_CHECK enum outcome hosts_change_network(struct hosts *hosts,
                                             const struct hosts_options *options);

/* Those four as the values of options. */
struct hosts_network_text {
    char world_address[24], gateway[16], resolver[16], mtu[12];
};
struct hosts_network_text hosts_network_text(const struct hosts *hosts);

#endif
