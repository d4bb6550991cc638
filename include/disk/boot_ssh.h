/* The world's ssh keys. They follow the boot configuration in each node's boot module.
 *
 * `eidolon create` generates them, the same for all nodes; an older cluster gets them at its next
 * full start. The kernel passes them to the world (struct abi_info).
 * Fixed size, little-endian. */
#ifndef EIDOLON_BOOT_SSH_H
#define EIDOLON_BOOT_SSH_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/disk/boot_config.h"
#include "include/disk/hash64.h"
#include "include/status.h"

#define BOOT_SSH_MAGIC 0x4853534e444945ull /* "EIDNSSH" */
#define BOOT_SSH_VERSION 1u

struct boot_ssh {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;        /* sizeof(struct boot_ssh) */
    uint8_t host_seed[32]; /* Ed25519 seed of the world's ssh host key */
    uint8_t owner_key[32]; /* Ed25519 public key of the cluster's owner */
    uint64_t checksum;     /* hash64(BOOT_SSH_MAGIC, everything before this field) */
};

static_assert(sizeof(struct boot_ssh) == 88, "layout behind the boot configuration");
static_assert(offsetof(struct boot_ssh, checksum) == 80, "layout behind the boot configuration");

static inline uint64_t boot_ssh_checksum(const struct boot_ssh *ssh)
{
    return hash64(BOOT_SSH_MAGIC, ssh, offsetof(struct boot_ssh, checksum));
}

/* Parse it from the `length` bytes of a boot module with a validated configuration. NOT_FOUND: the
 * module ends before it. UNKNOWN_VERSION, CORRUPT: wrong format; *ssh is unchanged. */
static inline enum status boot_ssh_find(const void *module, size_t length, struct boot_ssh *ssh)
{
    struct boot_ssh found;
    if (length <= sizeof(struct boot_config)) {
        return STATUS_NOT_FOUND;
    }
    if (length - sizeof(struct boot_config) < sizeof found) {
        return STATUS_CORRUPT;
    }
    memcpy(&found, (const uint8_t *)module + sizeof(struct boot_config), sizeof found);
    if (found.magic != BOOT_SSH_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (found.version != BOOT_SSH_VERSION || found.bytes != sizeof found) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (found.checksum != boot_ssh_checksum(&found)) {
        return STATUS_CORRUPT;
    }
    *ssh = found;
    return STATUS_OK;
}

#endif
