/* The label of a disk without a partition table. It names the node even while its store is erased,
 * and locates the `state` region. Only nodes with a built-in agent have one.
 *
 * It is in the disk's last block. A copy in an unused block of the store finds the state after the
 * disk was enlarged. Both functions use the open disk, of `bytes` bytes, and block. */
#ifndef EIDOLON_DRIVERS_DISK_LABEL_H
#define EIDOLON_DRIVERS_DISK_LABEL_H

#include "include/disk/boot_config.h"
#include "include/disk/format.h"
#include "include/disk/layout.h"
#include "include/status.h"

#define DISK_LABEL_MAGIC 0x4c42414c4e444945ull /* "EIDNLABL" */

enum { DISK_LABEL_VERSION = 1, DISK_LABEL_COPY_BLOCK = DISK_PROBE_BULK_BLOCK - 1 };

struct disk_label {
    uint64_t magic;
    uint32_t version;
    uint32_t node_number;
    uint8_t cluster_id[16];
    uint64_t state_offset;
    uint64_t checksum; /* hash64(DISK_LABEL_MAGIC, everything before) */
};

static_assert(sizeof(struct disk_label) == 48, "label layout");
static_assert(DISK_PARITY_BLOCK_FIRST + DISK_PARITY_SEGMENTS * DISK_PARITY_RUN_BLOCKS <=
                  DISK_LABEL_COPY_BLOCK,
              "the parity ends before the label");

/* NOT_FOUND: there is no valid one. IO_ERROR: there may be one that cannot be read. */
enum status disk_label_read(uint64_t bytes, struct disk_label *label) MUST_CHECK;

/* Find the node's `state` region, which must not begin before `store_bytes`. A missing one is
 * created, but not before `reserved_bytes`; 0 bytes: there is no room. It moves to the end of an
 * enlarged disk. A power cut loses nothing. IO_ERROR: the disk failed. */
enum status disk_label_claim(const struct boot_config *boot, uint64_t bytes, uint64_t store_bytes,
                             uint64_t reserved_bytes, struct disk_extent *state) MUST_CHECK;

#endif
