/* What a cluster on a network of its user's needs besides the boot configuration; behind the keys
 * for ssh (boot_ssh.h), the same for all nodes.
 *
 * A cluster whose nodes share one machine has none: nodes and world are then on one private network.
 * Unlike the boot configuration, all of it may change while the cluster is down, also after the
 * world's birth. A kernel older than this reads nothing here. Fixed size, little-endian. */
#ifndef EIDOLON_BOOT_NETWORK_H
#define EIDOLON_BOOT_NETWORK_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/boot_config.h"
#include "include/boot_ssh.h"
#include "include/hash64.h"
#include "include/status.h"

#define BOOT_NETWORK_MAGIC 0x54454e4e444945ull /* "EIDNNET" */
#define BOOT_NETWORK_VERSION 1u

struct boot_network {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;              /* sizeof(struct boot_network) */
    uint8_t world_netmask[4];    /* of the network that has the world's address */
    uint8_t world_gateway[4];    /* zeros: it has none */
    uint8_t world_resolver[4];   /* who answers for names there; zeros: nobody */
    uint8_t node_macs_only;      /* 1: the world's frames bear the hardware address of its host, as
                                * some switches let no other one pass */
    uint8_t ssh_only;            /* 1: nobody on the network reaches the world's plain port */
    uint8_t packet_bytes_max[2]; /* little-endian: what every path takes, from a node to the others
                                  * and to clients; 0: as much as the nodes' own wires */
    uint64_t history; /* 0: what began with the cluster. Otherwise drawn by `eidolon restore`:
                                * a world that knew another one ends all that it had with others */
    uint8_t reserved_too[16]; /* zero */
    uint64_t checksum;        /* hash64(BOOT_NETWORK_MAGIC, everything before this field) */
};

static_assert(sizeof(struct boot_network) == 64, "layout behind the boot configuration");
static_assert(offsetof(struct boot_network, checksum) == 56,
              "layout behind the boot module's keys");

/* Where it stands in a boot module. */
#define BOOT_NETWORK_OFFSET (sizeof(struct boot_config) + sizeof(struct boot_ssh))

static inline uint64_t boot_network_checksum(const struct boot_network *network)
{
    return hash64(BOOT_NETWORK_MAGIC, network, offsetof(struct boot_network, checksum));
}

/* Find it in the `length` bytes of a boot module. NOT_FOUND: the module ends before it.
 * UNKNOWN_VERSION, CORRUPT: something else stands there; *network is untouched. */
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
