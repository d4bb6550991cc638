/* Reads or writes a node's page store with the nodes' own code (replicate/store/store.h).
 *
 * It implements only the disk of include/machine.h, on a disk file. So a backup verifies blocks
 * as a node does, and a restore writes what a node would have written. */
#ifndef EIDOLON_COMMAND_STORE_FILE_H
#define EIDOLON_COMMAND_STORE_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "crypto/seal.h"
#include "include/disk/boot_config.h"
#include "include/disk/format.h"
#include "replicate/store/store_restore_points.h"

struct key_ring;
struct store_file;

/* Where the blocks of a disk come from: `bytes` bytes from `offset` on. IO_ERROR: a bad sector.
 * Any other error: the disk cannot be reached. */
struct store_source {
    enum status (*read)(void *context, uint64_t offset, void *buffer, size_t bytes);
    void *context;
    uint64_t disk_bytes;
    const struct key_ring *ring; /* copied by store_file_read; NULL: only the first key */
};

/* Open the store on `source` for reading, with its node's boot configuration. The node may be
 * running: blocks that it overwrites fail verification. `reason` describes a failure.
 * CORRUPT: no superblock verifies. EMPTY: the disk is blank. IO_ERROR, NO_MEMORY. */
MUST_CHECK enum status store_file_read(struct store_file **out, const struct store_source *source,
                                       const struct boot_config *boot,
                                       char reason[REASON_BYTES_MAX]);

/* Read the blocks that are not cached from the same places of another disk; NULL: from its own
 * again. The disks of a cluster begin as equal copies, and each block is verified as always. */
void store_file_use_mirror(struct store_file *file, struct store_file *mirror);

/* Set whether a read of a bad sector fails with IO_ERROR. By default it returns zeros. */
void store_file_fail_bad_sectors(struct store_file *file, bool fails);
/* How many reads of its source have failed so far. */
uint64_t store_file_failed_reads(const struct store_file *file);
/* How much it has asked of its source so far. */
uint64_t store_file_read_bytes(const struct store_file *file);
/* Did it open only through replicate/store/store_rescue.h? Then the checkpoint's record (registers
 * and metadata), the table of restore points or the root of the page map is damaged. */
bool store_file_is_damaged(const struct store_file *file);
/* Has the disk become unreachable? Then all further reads fail. */
bool store_file_is_cut_off(const struct store_file *file);

/* Open `path`, the initial disk of a new node, for writing. IO_ERROR, NO_MEMORY, CORRUPT. */
MUST_CHECK enum status store_file_write(struct store_file **out, const char *path,
                                        const struct boot_config *boot);

/* Finish the store's background work, so that store_import_page can add pages. IO_ERROR. */
MUST_CHECK enum status store_file_prepare(struct store_file *file);

/* Pin a restore point: select it as the state to read (replicate/store/store_transfer.h). By
 * default the checkpoint, the latest stored state, is pinned. NOT_FOUND, CORRUPT: as
 * store_moment_load. */
MUST_CHECK enum status store_file_pin_restore_point(struct store_file *file, uint32_t number);

/* The sums of the pinned state's page hashes (`digest`) and page checksums (`checks`). `checks` is
 * valid only if `checks_epoch` is that state's epoch (replicate/world/image/world_record.h). */
struct image_sums store_file_pinned_sums(const struct store_file *file);

/* Mirror all further writes to another node's initial disk file. The files are numbered from 0, in
 * the order of addition. Returns 0 or an errno value. */
MUST_CHECK int store_file_add_image(struct store_file *file, const char *path);

/* The cluster's encryption keys. */
const struct seal_keys *store_file_keys(const struct store_file *file);
const struct machine *store_file_machine(const struct store_file *file);
struct store *store_file_store(const struct store_file *file);

/* Complete what was submitted to the disk. */
void store_file_work(struct store_file *file);
/* Why a write has failed: an errno value; 0: none has. */
int store_file_error(const struct store_file *file);

/* Build the superblocks of `node`; all other blocks can be the same on every node. */
enum { STORE_FILE_HEAD_BYTES = 2 * DISK_BLOCK_BYTES };
void store_file_head(const struct store_file *file, unsigned node, uint64_t incarnation,
                     uint8_t head[STORE_FILE_HEAD_BYTES]);

/* The later of the two superblocks, unverified. */
struct disk_superblock store_file_newer_superblock(const uint8_t head[STORE_FILE_HEAD_BYTES]);

/* Write the superblocks of `node` to disk file number `image`, and sync it.
 * Returns 0 or an errno value. */
MUST_CHECK int store_file_finish(const struct store_file *file, unsigned image, unsigned node,
                                 uint64_t incarnation);

void store_file_free(struct store_file *file);

#endif
