/* The boot module that lets a blank disk bootstrap a cluster, like a disk from `eidolon create`.
 *
 * The boot loader passes it as the second module when the user selects the first start on a medium
 * from `eidolon image`. It holds the incarnations that `create` generated. So if a disk is
 * initialized from it twice, peers detect a stale copy (NO-AMNESIA in docs/design.md).
 * Fixed size, little-endian. */
#ifndef EIDOLON_BOOT_FIRST_H
#define EIDOLON_BOOT_FIRST_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/disk/boot_config.h"
#include "include/disk/hash64.h"
#include "include/status.h"

#define BOOT_FIRST_MAGIC 0x5453524946444945ull /* "EIDFIRST" */
#define BOOT_FIRST_VERSION 2u                  /* version 1 has the same fields */

struct boot_first {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes; /* sizeof(struct boot_first) */
    uint8_t cluster_id[16];
    uint64_t incarnations[BOOT_CONFIG_NODES_MAX]; /* of nodes 1..5; 0: there is no such node */
    uint64_t checksum; /* hash64(BOOT_FIRST_MAGIC, everything before this field) */
};

static_assert(sizeof(struct boot_first) == 80, "layout of the second boot module");
static_assert(offsetof(struct boot_first, checksum) == 72, "layout of the second boot module");

static inline uint64_t boot_first_checksum(const struct boot_first *first)
{
    return hash64(BOOT_FIRST_MAGIC, first, offsetof(struct boot_first, checksum));
}

/* Parse the `length` bytes of `module`. CORRUPT, UNKNOWN_VERSION: wrong format. FOREIGN: it is
 * another cluster's, or lacks a node. *first is unchanged on error. */
static inline enum status boot_first_read(const void *module, size_t length,
                                          const struct boot_config *boot, struct boot_first *first)
{
    struct boot_first found;
    if (length < sizeof found) {
        return STATUS_CORRUPT;
    }
    memcpy(&found, module, sizeof found);
    if (found.magic != BOOT_FIRST_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (found.version < 1 || found.version > BOOT_FIRST_VERSION || found.bytes != sizeof found) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (found.checksum != boot_first_checksum(&found)) {
        return STATUS_CORRUPT;
    }
    if (memcmp(found.cluster_id, boot->cluster_id, sizeof found.cluster_id) != 0) {
        return STATUS_FOREIGN;
    }
    for (unsigned node = 0; node < boot->node_count; node++) {
        if (found.incarnations[node] == 0 || found.incarnations[node] >> 56 != 0) {
            return STATUS_FOREIGN;
        }
    }
    *first = found;
    return STATUS_OK;
}

#endif
