/* Splits an untrusted bundle, as it arrives, into its boot configuration and the blocks of its
 * disk. It does no I/O. The cluster's settings and the kernel only enter the checksum. */
#ifndef EIDOLON_REPLICATE_AGENT_BUNDLE_READER_H
#define EIDOLON_REPLICATE_AGENT_BUNDLE_READER_H

#include <sodium.h>

#include "include/disk/boot_owner.h"
#include "include/disk/roster.h"
#include "replicate/agent/bundle_format.h"

enum { BUNDLE_SUPERBLOCKS = DISK_VOTE_BLOCK_FIRST };

/* It holds keys: wipe it. */
struct bundle_reader {
    crypto_generichash_state checksum;
    struct bundle_header header;
    unsigned part;                                    /* enum bundle_part */
    uint64_t part_done;                               /* bytes */
    uint64_t next_block;                              /* above all so far */
    const char *error;                                /* NULL: none so far */
    uint8_t module[BOOT_OWNER_OFFSET + ROSTER_BYTES]; /* zeros in place of a missing trailer */
    uint8_t superblocks[BUNDLE_SUPERBLOCKS * DISK_BLOCK_BYTES]; /* zeros: a blank disk */
    struct first_world_block block;
};

/* Read the header, which `data` must hold. Continue after `header.bytes`, unless `error` is set. */
void bundle_reader_begin(struct bundle_reader *reader, const uint8_t *data, size_t bytes);

/* Consume some of `data`, and return how many bytes. *has_block: `block` is the world's next one.
 * It may set `error`. */
size_t bundle_reader_feed(struct bundle_reader *reader, const uint8_t *data, size_t bytes,
                          bool *has_block);

/* Set `error`, unless the bundle is complete, intact, and for the node whose boot module is `own`.
 * Returns the size of its store; 0: it has a blank disk. */
uint64_t bundle_reader_finish(struct bundle_reader *reader, const void *own);

#endif
