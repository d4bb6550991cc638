/* Network settings for a cluster on the user's network. They follow the ssh keys (boot_ssh.h) in
 * the boot module, and are the same for all nodes.
 *
 * A local cluster has a private network, and gets them only to carry `history`. Unlike the boot
 * configuration, they may change whenever the cluster is down, even after the world's first boot.
 * Fixed size, little-endian. */
#ifndef EIDOLON_BOOT_NETWORK_H
#define EIDOLON_BOOT_NETWORK_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/disk/boot_config.h"
#include "include/disk/boot_ssh.h"
#include "include/disk/hash64.h"
#include "include/status.h"
#include "include/world/vlan.h"

#define BOOT_NETWORK_MAGIC 0x54454e4e444945ull /* "EIDNNET" */
#define BOOT_NETWORK_VERSION 1u

/* Values of `ssh_only`, which is 0 in a local cluster. */
#define BOOT_NETWORK_ONLINE 1u  /* the world's plaintext port is unreachable from the network */
#define BOOT_NETWORK_OFFLINE 2u /* a clone: connections to its ssh port are all that passes */

struct boot_network {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;            /* sizeof(struct boot_network) */
    uint8_t world_netmask[4];  /* of the network that has the world's address */
    uint8_t world_gateway[4];  /* zeros: it has none */
    uint8_t world_resolver[4]; /* DNS server; zeros: none */
    /* 1: the world sends with the leader's MAC address, as some switches pass no other */
    uint8_t node_macs_only;
    uint8_t ssh_only;            /* BOOT_NETWORK_ONLINE or BOOT_NETWORK_OFFLINE on hosts */
    uint8_t packet_bytes_max[2]; /* path MTU to peers and clients, little-endian; 0: the link's */
    /* 0 at creation; `eidolon restore` sets a random value. A world that sees it change resets its
     * external connections. */
    uint64_t history;
    struct vlan vlan;  /* a rolling restart may change it */
    uint64_t revision; /* each `network set` raises it */
    uint64_t checksum; /* hash64(BOOT_NETWORK_MAGIC, everything before this field) */
};

static_assert(sizeof(struct boot_network) == 64, "layout behind the boot configuration");
static_assert(offsetof(struct boot_network, checksum) == 56,
              "layout behind the boot module's keys");

/* Its offset in the boot module. */
#define BOOT_NETWORK_OFFSET (sizeof(struct boot_config) + sizeof(struct boot_ssh))

static inline uint64_t boot_network_checksum(const struct boot_network *network)
{
    return hash64(BOOT_NETWORK_MAGIC, network, offsetof(struct boot_network, checksum));
}

/* Parse it from the `length` bytes of a boot module. NOT_FOUND: the module ends before it.
 * UNKNOWN_VERSION, CORRUPT: wrong format; *network is unchanged. */
static inline enum status boot_network_find(const void *module, size_t length,
                                            struct boot_network *network)
{
    struct boot_network found;
    if (length <= BOOT_NETWORK_OFFSET) {
        return STATUS_NOT_FOUND;
    }
    if (length - BOOT_NETWORK_OFFSET < sizeof found) {
        return STATUS_CORRUPT;
    }
    memcpy(&found, (const uint8_t *)module + BOOT_NETWORK_OFFSET, sizeof found);
    if (found.magic != BOOT_NETWORK_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (found.version != BOOT_NETWORK_VERSION || found.bytes != sizeof found) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (found.checksum != boot_network_checksum(&found)) {
        return STATUS_CORRUPT;
    }
    *network = found;
    return STATUS_OK;
}

#endif
