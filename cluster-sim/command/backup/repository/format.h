/* The files of a backup repository. docs/formats.md gives the overview.
 *
 *   key-ID                    struct repository_key, as in disks/encrypted_file.h. ID is random, so
 *                             a copy of another repository cannot overwrite it. Up to release
 *                             0.14.1 its name was `key`. A root or a pack may be under any key
 *   backups/RUN               a box with struct repository_root, then parts 1 to 4 of
 *                             disks/backup_content.h
 *   backups/RUN.unfinished    a box with struct repository_root alone, written when a run begins
 *   packs/XX/RUN-PACK-BYTES   a box with struct pack_header; a struct pack_extent for each blob
 *                             that is present; the blobs. XX is the end of PACK, BYTES the size
 *   segments/STREAM/NUMBER    a box with one Zstandard frame: struct segment_head, then page items
 *                             (replicate/world/image/delta.h). A *stream* has no gap. A *bridge*
 *                             repeats the changes of the segments before it, so it can replace them
 *   damaged/RUN-PACK          empty: no new backup may use this pack
 *   pruned                    if it exists, it gets a line with the name of each deleted file,
 *                             under flock(2), for far/sender.h
 *   take-over-*, seen-*, taken-*     far/files.h
 *   lock                      empty, for flock(2)
 *
 * A *run* is one execution of `backup`; its random number is the backup's ID. A *blob* is a page or
 * a struct tree_node, as one Zstandard frame under XChaCha20-Poly1305. Its nonce is its address,
 * padded with zeros. A *box* is a random nonce, a ciphertext and a tag, with an address as the
 * additional data. The extents are encrypted with XChaCha20 and the header's nonce; a wrong one
 * yields a blob that does not verify. Little-endian, no padding. */
#ifndef EIDOLON_COMMAND_REPOSITORY_FORMAT_H
#define EIDOLON_COMMAND_REPOSITORY_FORMAT_H

#include <assert.h>
#include <stdint.h>

#include "replicate/world/image/world_record.h"

#define REPOSITORY_MAGIC 0x4f5045524e444945ull /* "EIDNREPO" */

enum {
    REPOSITORY_VERSION = 1,
    REPOSITORY_PAGE_BYTES = 4096,
    REPOSITORY_NONCE_BYTES = 24,
    REPOSITORY_TAG_BYTES = 16,
    REPOSITORY_BOX_BYTES = REPOSITORY_NONCE_BYTES + REPOSITORY_TAG_BYTES,
    REPOSITORY_HEAD_BYTES_MAX = 16384,            /* what follows struct repository_root */
    BLOB_BYTES_MAX = REPOSITORY_PAGE_BYTES + 128, /* an incompressible page, and the tag */
    PACK_BLOBS_MAX = 4096,                        /* so a pack has about 16 MiB at most */
    SEGMENT_BYTES_MAX = 256 << 20,
    BRIDGE_SEGMENTS_MAX = 86400,
    TREE_FANOUT = 64,
    TREE_LEVELS = 5,
    TREE_SUMMARY_BYTES = 16,
};

struct repository_key {
    uint64_t magic, version;
    uint8_t blobs[32], extents[32], headers[32], roots[32];
};

/* It never changes: `prune` drops blobs from a pack, and moves none to another. */
struct blob_address {
    uint64_t run; /* 0: no blob */
    uint32_t pack, blob;
};

/* The last blob of a new pack is the top of a tree with all that its run has stored so far. */
struct pack_header {
    uint64_t present[PACK_BLOBS_MAX / 64]; /* a bit for each blob */
};

struct pack_extent {
    uint32_t offset, bytes;
};

/* The tree has the shape of a node's map (replicate/store/store_format.h). */
struct tree_node {
    uint32_t level, index; /* the children of level 1 are pages */
    /* A node with a base is a patch: only the children in `changed` are its own, and the others
     * are zeros here. A base has no base. */
    struct blob_address base;
    uint64_t changed;
    /* Level 1: struct page_sums. Above: the map's summary; zeros if that is unknown, or if the
     * child is not exactly what the map has. */
    uint8_t summaries[TREE_FANOUT][TREE_SUMMARY_BYTES];
    struct blob_address children[TREE_FANOUT];
};

enum {
    ROOT_INCOMPLETE = 1, /* pages were lost, or the latest changes may be missing */
    ROOT_READS_ALL = 2,  /* of an unfinished run: the sums in its tree are not trusted */
    ROOT_OF_POINT = 4,   /* taken with --at */
};

struct repository_root {
    uint64_t sequence; /* above all that the repository had when the run began */
    uint64_t made_s;   /* the time of the world's state, since 1970 */
    uint8_t cluster_id[16];
    char name[128]; /* of the cluster's directory; NUL-terminated */
    struct blob_address top;
    uint64_t hashes;      /* the sum of the pages' hashes */
    uint64_t added_bytes; /* by its run */
    uint32_t pages, flags;
    uint64_t instance; /* differs between a local cluster and its copies; 0 up to release 0.14.1 */
    /* Of `backup --follow`, else zeros: the segments that continue it, and how many backups of
     * that stream came before. The first may begin, or even end, before the backup's epoch. */
    uint64_t stream;
    uint32_t first_segment, ordinal;
    uint8_t reserved[8]; /* zero */
};

/* The changes of the epochs after `from_epoch`, up to the record's. */
struct segment_head {
    struct world_record record;
    uint64_t from_epoch, digest;
    uint64_t time_ms;     /* since 1970: when that epoch was read */
    uint8_t reserved[40]; /* zero */
};

static_assert(sizeof(struct repository_key) == 144, "layout of the file");
static_assert(sizeof(struct blob_address) == 16, "layout of the file");
static_assert(sizeof(struct pack_header) == 512, "layout of the file");
static_assert(sizeof(struct tree_node) == 2080, "layout of the file");
static_assert(sizeof(struct repository_root) == 232, "layout of the file");
static_assert(sizeof(struct segment_head) == sizeof(struct world_record) + 64, "no padding");

#endif
