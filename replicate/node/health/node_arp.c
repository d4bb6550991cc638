#include "replicate/node/health/node_arp.h"

#include <string.h>

#include "replicate/decimal.h"
#include "replicate/node/node_internal.h"

#define MS_NS 1000000ull

/* Intervals between probes. */
enum {
    GATEWAY_MS = 1000,
    DEAD_GATEWAY_MS = 15000,
    CLAIM_MS = 300, /* shorter than in RFC 5227, as the world waits */
    CONFLICT_MS = 2000,
    CLAIMED_MS = 10000, /* finds a rival that does not announce itself */
};

enum { ANNOUNCE_MS = 1000 };

enum { MAC_BYTES = 6, ADDRESS_BYTES = 4 };

void node_arp_set_network(struct node *node, const struct boot_network *network)
{
    static const uint8_t none[ADDRESS_BYTES];
    if (network != NULL && network->ssh_only != 0 && node->machine->arp_probe != NULL) {
        node->arp.network = network;
        node->arp.has_gateway = memcmp(network->world_gateway, none, sizeof none) != 0;
    }
}

bool node_arp_is_claimed(const struct node *node)
{
    return node->arp.network == NULL || node->arp.is_claimed;
}

/* --- Answers --- */

static void note_answer(struct arp_target *target, const uint8_t *mac)
{
    memcpy(target->mac, mac, MAC_BYTES);
    target->answers += target->is_awaited && target->answers < UINT32_MAX;
    target->misses = 0;
    target->is_awaited = false;
}

static bool is_own_mac(const struct node *node, const uint8_t *mac)
{
    bool is_own = memcmp(mac, node->boot->world_mac, MAC_BYTES) == 0;
    FOR_EACH_NODE (number, node_members(node)) {
        is_own |= memcmp(mac, node->roster.head.nodes[number - 1].mac, MAC_BYTES) == 0;
    }
    return is_own;
}

void node_arp_received(struct node *node, const struct machine_arp *packet)
{
    const uint8_t *address = packet->address, *mac = packet->mac;
    struct node_arp *arp = &node->arp;
    if (arp->network == NULL || is_own_mac(node, mac)) {
        return;
    }
    if (memcmp(address, arp->asked_address, ADDRESS_BYTES) == 0) {
        note_answer(&arp->asked, mac);
    }
    /* The gateway's broadcasts do not show that it hears this node. */
    if (arp->has_gateway && packet->is_for_node &&
        memcmp(address, arp->network->world_gateway, ADDRESS_BYTES) == 0) {
        note_answer(&arp->gateway, mac);
        arp->gateway_was_heard = true;
    } else if (node->leading && memcmp(address, node->boot->world_address, ADDRESS_BYTES) == 0) {
        note_answer(&arp->rival, mac);
        arp->has_conflict = true;
    }
}

/* --- Conditions --- */

static void report_gateway(struct node *node)
{
    const uint8_t *address = node->arp.network->world_gateway;
    const unsigned self = node->boot->node_number;
    const bool is_lost = node->arp.gateway_state == GATEWAY_LOST;
    if (node->arp.gateway_state == GATEWAY_OK) {
        node_condition_clear(node, CONDITION_GATEWAY_SILENT, "node %u reaches the gateway", self);
        node_condition_clear(node, CONDITION_GATEWAY_LOST, "node %u reaches the gateway", self);
        return;
    }
    node_condition_forget(node, CONDITION_GATEWAY_SILENT);
    node_condition_raise(node, is_lost ? CONDITION_GATEWAY_LOST : CONDITION_GATEWAY_SILENT,
                         "node %u %s the gateway %u.%u.%u.%u", self,
                         is_lost ? "does not reach" : "has never had an answer from", address[0],
                         address[1], address[2], address[3]);
}

static void report_rival(struct node *node, enum condition_kind kind, bool holds, const char *what)
{
    const uint8_t *mac = node->arp.rival.mac;
    if (holds && !node_condition_is_raised(node, kind)) {
        node_condition_raise(node, kind,
                             "address conflict: %s in use by %02x:%02x:%02x:%02x:%02x:%02x", what,
                             mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
    } else if (!node->arp.has_conflict && node->leading) {
        node_condition_clear(node, kind, "the address conflict has ended");
    } else if (!holds) {
        node_condition_forget(node, kind);
    }
}

/* --- Probes --- */

/* True: the next probe is due, and the caller sends it. */
static bool begin_probe(struct node *node, struct arp_target *target, uint64_t interval_ms)
{
    const uint64_t now_ns = node_now_ns(node);
    const bool is_due = target->probed_ns == 0 || now_ns >= target->probed_ns + interval_ms * MS_NS;
    if (is_due) {
        if (target->is_awaited) {
            target->misses += target->misses < ARP_MISSES;
            target->answers = 0;
        }
        target->is_awaited = true;
        target->probed_ns = now_ns;
    }
    const uint64_t next_ns = target->probed_ns + interval_ms * MS_NS;
    node->arp.due_ns = next_ns < node->arp.due_ns ? next_ns : node->arp.due_ns;
    return is_due;
}

static enum gateway_state judge_gateway(const struct node_arp *arp)
{
    if (arp->gateway.misses < ARP_MISSES) {
        return arp->gateway.answers > 0 ? GATEWAY_OK : arp->gateway_state;
    }
    return arp->gateway_was_heard ? GATEWAY_LOST : GATEWAY_SILENT;
}

static void watch_gateway(struct node *node)
{
    struct node_arp *arp = &node->arp;
    const uint8_t *address = arp->network->world_gateway;
    const enum gateway_state before = arp->gateway_state;
    const bool is_dead = before >= GATEWAY_LOST && !arp->peer_hears_gateway;
    if (begin_probe(node, &arp->gateway, is_dead ? DEAD_GATEWAY_MS : GATEWAY_MS)) {
        node->machine->arp_probe(node->machine->context, address,
                                 arp->gateway.answers > 0 ? arp->gateway.mac : NULL);
    }
    arp->gateway_was_heard |= arp->peer_hears_gateway;
    arp->gateway_state = judge_gateway(arp);
    if (arp->gateway_state != before) {
        report_gateway(node);
    }
}

static void watch_address(struct node *node)
{
    struct node_arp *arp = &node->arp;
    const uint64_t calm_ms = arp->is_claimed ? CLAIMED_MS : CLAIM_MS;
    if (begin_probe(node, &arp->rival, arp->has_conflict ? CONFLICT_MS : calm_ms)) {
        node->machine->arp_probe(node->machine->context, node->boot->world_address, NULL);
    }
    if (arp->rival.misses == ARP_MISSES) {
        arp->has_conflict = false;
        arp->is_claimed = true;
    }
    arp->is_claimed |= arp->has_conflict && arp->gateway_state == GATEWAY_OK &&
                       memcmp(arp->rival.mac, arp->gateway.mac, MAC_BYTES) == 0;
}

void node_arp_command(struct node *node, const struct node_answer *answer, const char *text)
{
    struct node_arp *arp = &node->arp;
    uint8_t address[ADDRESS_BYTES];
    for (unsigned at = 0; at < ADDRESS_BYTES; at++) {
        uint64_t number;
        if (!decimal_take(&text, UINT8_MAX, "..."[at], &number)) {
            node_fail(answer, STATUS_INVALID, "arp takes an IPv4 address");
            return;
        }
        address[at] = (uint8_t)number;
    }
    if (arp->network == NULL) {
        node_fail(answer, STATUS_REFUSED, "this node is on a private network");
        return;
    }
    const uint8_t *mac = arp->asked.mac;
    if (arp->asked.answers > 0 && memcmp(address, arp->asked_address, sizeof address) == 0) {
        node_say(answer, "holder %02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3],
                 mac[4], mac[5]);
    }
    arp->asked = (struct arp_target){.is_awaited = true};
    memcpy(arp->asked_address, address, sizeof address);
    node->machine->arp_probe(node->machine->context, address, NULL);
    node_say(answer, "ok");
}

/* The machine sends the first announcements itself, when it takes the address. */
static void refresh_address(struct node *node)
{
    struct node_arp *arp = &node->arp;
    if (!node->leading || node->machine->world_address_announce == NULL) {
        arp->announce_ns = 0;
        return;
    }
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns >= arp->announce_ns) {
        if (arp->announce_ns != 0 && node_majority(node)) {
            node->machine->world_address_announce(node->machine->context);
        }
        arp->announce_ns = now_ns + ANNOUNCE_MS * MS_NS;
    }
    arp->due_ns = arp->announce_ns;
}

void node_arp_tick(struct node *node)
{
    struct node_arp *arp = &node->arp;
    arp->due_ns = UINT64_MAX;
    refresh_address(node);
    if (arp->network == NULL) {
        return;
    }
    if (arp->has_gateway) {
        watch_gateway(node);
    }
    arp->is_claimed |= node_site_is_suspended(node); /* if it is resumed, it does not wait */
    if (node->leading && !node_site_is_suspended(node)) {
        watch_address(node);
    } else {
        arp->rival = (struct arp_target){0};
        arp->has_conflict = false;
    }
    report_rival(node, CONDITION_ADDRESS_TAKEN, arp->has_conflict && !arp->is_claimed,
                 "the world waits, as its address is");
    report_rival(node, CONDITION_ADDRESS_CONFLICT, arp->has_conflict && arp->is_claimed,
                 "the world's address is also");
}

uint64_t node_arp_deadline_ns(const struct node *node)
{
    return node->arp.due_ns;
}
