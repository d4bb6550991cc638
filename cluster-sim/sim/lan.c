/* The clients' switch; a gateway, and a rival for the world's address, which answer ARP probes. */
#include <string.h>

#include "cluster-sim/sim/sim.h"

enum { ANSWER_NS = 300000 };

static const struct boot_network network = {.world_gateway = {192, 0, 2, 1}, .ssh_only = 1};

static void answer(struct sim *sim, void *context, uint64_t asks_for_gateway)
{
    struct sim_node *node = context;
    const bool is_gateway = asks_for_gateway != 0 || sim->lan.rival == SIM_RIVAL_GATEWAY;
    struct machine_arp packet = {.mac = {6, 0, 0, 0, 0, is_gateway ? 1 : 2}, .is_for_node = true};
    memcpy(packet.address, asks_for_gateway != 0 ? network.world_gateway : node->boot.world_address,
           sizeof packet.address);
    if (sim_alive(node)) {
        node_arp_received(node->node, &packet);
        sim_wake(node, 3000);
    }
}

static void probe(void *context, const uint8_t address[4], const uint8_t *mac)
{
    struct sim_node *node = context;
    struct sim *sim = node->sim;
    const bool asks_for_gateway =
        memcmp(address, network.world_gateway, sizeof network.world_gateway) == 0;
    (void)mac;
    sim->lan.gateway_probes += asks_for_gateway;
    if (!sim->cut[0][node->number] && !sim->cut[node->number][0] &&
        (asks_for_gateway ? !node->site.lacks_gateway : sim->lan.rival != SIM_RIVAL_NONE)) {
        sim_at(sim, ANSWER_NS + 2 * node->site.cable_ns, answer, node, asks_for_gateway);
    }
}

void sim_lan_learn(struct sim_node *node)
{
    if (!node->sim->cut[node->number][0]) {
        node->sim->lan.world_port = node;
    }
}

struct sim_node *sim_lan_receiver(const struct sim *sim)
{
    struct sim_node *node = sim->lan.world_port;
    return node != NULL && sim_alive(node) ? node : NULL;
}

static void announce(void *context)
{
    struct sim_node *node = context;
    if (node->holds_address) {
        sim_lan_learn(node);
    }
}

void sim_lan_prepare(struct sim *sim)
{
    sim->lan.exists = true;
}

void sim_lan_attach(struct sim_node *node)
{
    node->machine.world_address_announce = announce;
    if (node->sim->lan.exists) {
        node->machine.arp_probe = probe;
        node_set_network(node->node, &network);
    }
}
