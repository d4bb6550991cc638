/* The notices by which `recover` ends a lineage: the cluster under one first key
 * (include/disk/roster.h). Used by the node, and by the command on files. Fixed size,
 * little-endian.
 *
 * A notice names the lineage that has ended, and one of that lineage's administrators signs it.
 * Each `recover`, `restore` and clone has a new random key, so a notice never applies to any of
 * them, and anybody may repeat it. A node's notices are one record, on its disk and in its
 * broadcasts. The record's tag shows that a node of the same lineage wrote it. */
#ifndef EIDOLON_REPLICATE_ROSTER_LINEAGE_H
#define EIDOLON_REPLICATE_ROSTER_LINEAGE_H

#include "crypto/identity.h"
#include "crypto/seal.h"
#include "include/disk/roster.h"
#include "include/machine.h"

#define LINEAGE_MAGIC 0x314c4945u /* "EIL1" */

enum {
    LINEAGE_NOTICES_MAX = 4, /* fit one datagram */
    LINEAGE_DISK_OFFSET = 60 * DISK_BLOCK_BYTES,
    /* A first disk has the record behind its second superblock, since a bundle carries no other
     * block before the log. The node moves it before it writes a superblock. */
    LINEAGE_FIRST_DISK_OFFSET = DISK_BLOCK_BYTES + DISK_BLOCK_BYTES / 2,
};

struct lineage_notice {
    uint8_t ended[16]; /* the lineage; zeros: the entry is free */
    uint8_t signer[IDENTITY_PUBLIC_BYTES];
    uint8_t signature[IDENTITY_SIGNATURE_BYTES];
};

struct lineage_record {
    uint32_t magic;
    uint32_t ended_node;                                /* its holder, if that is suspended; or 0 */
    struct lineage_notice notices[LINEAGE_NOTICES_MAX]; /* the newest first */
    uint8_t tag[SEAL_TAG_BYTES];                        /* seal_members of everything before */
};

static_assert(sizeof(struct lineage_record) == 472, "record layout");
static_assert(sizeof(struct lineage_record) <= MACHINE_DATAGRAM_BYTES_MAX, "a datagram fits");
static_assert(sizeof(struct disk_superblock) <= DISK_BLOCK_BYTES / 2, "a superblock leaves room");

/* Put a notice that ends the lineage of `head` in front of those in *record, and drop the oldest. */
void lineage_end(struct lineage_record *record, const struct roster_head *head,
                 const struct identity *admin);

/* The notice that names the lineage of `head`, unchecked and borrowed; or NULL. */
const struct lineage_notice *lineage_find(const struct lineage_record *record,
                                          const struct roster_head *head);
/* Has an administrator of `head` signed it? */
bool lineage_is_signed(const struct lineage_notice *notice, const struct roster_head *head);

/* Set the magic and the tag, for the lineage of `keys`. */
void lineage_tag(struct lineage_record *record, const struct seal_keys *keys);
bool lineage_is_tagged(const struct lineage_record *record, const struct seal_keys *keys);

/* Read the record at `offset` of the disk. Synchronous; `block` is aligned scratch space.
 * False: there is none of this lineage, and *out is unchanged. */
bool lineage_read(const struct machine *machine, const struct seal_keys *keys, uint64_t offset,
                  uint8_t block[DISK_BLOCK_BYTES], struct lineage_record *out);

#endif
