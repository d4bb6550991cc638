/* Writes an installed disk through the installer, and verifies every byte by reading it back.
 *
 * The disk cannot boot until its first block is replaced, which is a separate step. Statuses are
 * those of owner_client.h, and nothing is reported. */
#ifndef EIDOLON_COMMAND_INSTALL_TRANSFER_H
#define EIDOLON_COMMAND_INSTALL_TRANSFER_H

#include "cluster-sim/command/install/installer_client.h"
#include "cluster-sim/command/install/media/installed_disk.h"

enum { TRANSFER_TOKEN_BYTES = 16 };

/* What completes one particular disk. It has no secret. */
struct transfer_commit {
    uint8_t marker_digest[INSTALLER_DIGEST_BYTES]; /* of that disk's first 512 bytes until then */
    uint8_t first_block[MACHINE_BLOCK_BYTES];
};

/* Open the disk that the other functions use. */
MUST_CHECK enum status transfer_open(struct owner_client *client, const struct disk_info *disk,
                                     bool may_erase);

/* Write all but the first block. The random `token` makes the disk's marker unique. */
MUST_CHECK enum status transfer_prepare(struct owner_client *client, struct installed_disk *image,
                                        const uint8_t token[TRANSFER_TOKEN_BYTES],
                                        struct transfer_commit *commit);

/* CORRUPT: the open disk is not waiting for this commit. */
MUST_CHECK enum status transfer_recognize(struct owner_client *client,
                                          const struct transfer_commit *commit);

/* Make the disk bootable. After a failure it may or may not be. */
MUST_CHECK enum status transfer_finish(struct owner_client *client,
                                       const struct transfer_commit *commit);

#endif
