/* The world's network, with its switch and ARP responders; permanently slow disks and links. */
#ifndef EIDOLON_CLUSTER_SIM_LAN_H
#define EIDOLON_CLUSTER_SIM_LAN_H

#include <stdbool.h>
#include <stdint.h>

struct sim;
struct sim_node;

/* One node's conditions. Healing the faults does not change them. */
struct sim_site {
    uint64_t flush_ns; /* added to each flush */
    uint64_t cable_ns; /* added to each direction of its links */
    bool lacks_gateway;
    bool is_emulated; /* from its next boot on, also among dedicated machines */
};

struct sim_lan {
    bool exists;
    enum { SIM_RIVAL_NONE, SIM_RIVAL_MACHINE, SIM_RIVAL_GATEWAY } rival; /* for the address */
    uint64_t gateway_probes;
    uint64_t requests;           /* that have reached the switch */
    struct sim_node *world_port; /* the switch's entry for the world; it never expires */
};

void sim_lan_prepare(struct sim *sim);
/* Between node_create and node_start. */
void sim_lan_attach(struct sim_node *node);

/* `node` has sent a frame from the world's MAC address. */
void sim_lan_learn(struct sim_node *node);
/* The node that gets a frame for the world now. NULL: the frame is lost. */
struct sim_node *sim_lan_receiver(const struct sim *sim);

#endif
