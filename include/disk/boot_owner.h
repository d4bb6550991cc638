/* The address of a bare-metal node's built-in agent. It follows the network settings
 * (boot_network.h) in the boot module of a medium or an installed disk, and differs for each node.
 *
 * The kernel runs an agent only if it finds this record, which nodes on hosts never have. The
 * owner's public key is that of boot_ssh.h. Fixed size, little-endian. */
#ifndef EIDOLON_BOOT_OWNER_H
#define EIDOLON_BOOT_OWNER_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/disk/boot_network.h"

#define BOOT_OWNER_MAGIC 0x4e574f4e444945ull /* "EIDNOWN" */
#define BOOT_OWNER_VERSION 1u

struct boot_owner {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;     /* sizeof(struct boot_owner) */
    uint8_t address[4]; /* by which `--hosts` names the node */
    uint8_t netmask[4];
    uint8_t gateway[4];   /* zeros: none */
    uint32_t disk_mib;    /* the size of the store, as in DIR/cluster */
    uint16_t port;        /* TCP; not 0 */
    uint8_t reserved[22]; /* zero */
    uint64_t checksum;    /* hash64(BOOT_OWNER_MAGIC, everything before this field) */
};

/* The whole boot module of a node with a built-in agent. It holds secrets. */
struct boot_owner_module {
    struct boot_config config;
    struct boot_ssh ssh;
    struct boot_network network;
    struct boot_owner owner;
};

#define BOOT_OWNER_OFFSET (BOOT_NETWORK_OFFSET + sizeof(struct boot_network))

static_assert(sizeof(struct boot_owner) == 64, "boot module layout");
static_assert(offsetof(struct boot_owner, checksum) == 56, "boot module layout");
static_assert(offsetof(struct boot_owner_module, owner) == BOOT_OWNER_OFFSET, "no gaps");

static inline uint64_t boot_owner_checksum(const struct boot_owner *owner)
{
    return hash64(BOOT_OWNER_MAGIC, owner, offsetof(struct boot_owner, checksum));
}

/* Parse it from the `length` bytes of a boot module. NOT_FOUND: the module ends before it.
 * UNKNOWN_VERSION, CORRUPT: wrong format; *owner is unchanged. */
static inline enum status boot_owner_find(const void *module, size_t length,
                                          struct boot_owner *owner)
{
    struct boot_owner found;
    if (length <= BOOT_OWNER_OFFSET) {
        return STATUS_NOT_FOUND;
    }
    if (length - BOOT_OWNER_OFFSET < sizeof found) {
        return STATUS_CORRUPT;
    }
    memcpy(&found, (const uint8_t *)module + BOOT_OWNER_OFFSET, sizeof found);
    if (found.magic != BOOT_OWNER_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (found.version != BOOT_OWNER_VERSION || found.bytes != sizeof found) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (found.checksum != boot_owner_checksum(&found) || found.port == 0) {
        return STATUS_CORRUPT;
    }
    *owner = found;
    return STATUS_OK;
}

#endif
