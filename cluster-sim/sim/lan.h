/* Permanent conditions: slow disks and links, and ARP responders on the world's network. */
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
};

struct sim_lan {
    bool exists;
    enum { SIM_RIVAL_NONE, SIM_RIVAL_MACHINE, SIM_RIVAL_GATEWAY } rival; /* for the address */
    uint64_t gateway_probes;
};

void sim_lan_prepare(struct sim *sim);
/* Between node_create and node_start. */
void sim_lan_attach(struct sim_node *node);

#endif
