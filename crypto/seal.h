/* Sealing: what leaves a node's memory for a disk or a wire is encrypted and authenticated with keys that all nodes of the cluster share.
 *
 * Owns the subkeys that are derived from the cluster's sealing key, and the canonical encoding of what a sealed body stands for.
 * Promises: a body opens only under the cluster, kind, world, epoch, part and position it was sealed for; a body that was altered,
 * cut, swapped with another or taken from another cluster does not. Nothing of the node enters, so a sealed block may be copied to
 * another node of the cluster as it is. Nonces are random, 24 bytes, and never reused.
 * The cipher is XChaCha20-Poly1305 or AEGIS-128L (aegis.h), each with its own keys. No format has a
 * field for it: a reader tries the one that it writes, then the other.
 * A rotation adds a key. Under any key but the first, a nonce's last byte is the key's number, so
 * a reader tries that key and then the first. Superblocks, members and summaries keep the first.
 * Called by replicate/ (deltas, page store), consensus/ (log, superblock) and the host tool (the first superblock).
 * Not callable from a trap. Under emulation a KiB costs about 8 us, or 2 us with AEGIS. */
#ifndef EIDOLON_CRYPTO_SEAL_H
#define EIDOLON_CRYPTO_SEAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/format.h"
#include "include/status.h"

enum {
    SEAL_KEY_BYTES = 32,
    SEAL_NONCE_BYTES = 24,
    SEAL_TAG_BYTES = 16,
    SEAL_CLUSTER_ID_BYTES = 16,
    SEAL_KEYS_MAX = 128, /* the first key, and a rotation each month for ten years */
};

/* Numbers are part of the format. */
enum seal_kind {
    SEAL_DELTA = 1,          /* one part of the delta of an epoch */
    SEAL_PAGE = 2,           /* page store: content of a page */
    SEAL_MAP_NODE = 3,       /* page store: node of the map */
    SEAL_WORLD_RECORD = 4,   /* page store: registers and the rest of the world record */
    SEAL_TABLE = 5,          /* page store: a block of the table of images */
    SEAL_LEDGER = 6,         /* page store: a block of the ledger */
};

/* What a sealed body stands for; it is authenticated, not stored with the body. Make it with one of the functions below. */
struct seal_context {
    enum seal_kind kind;
    uint32_t world;          /* world number; the world is 1 */
    uint64_t epoch;          /* SEAL_DELTA: from 1; otherwise 0 */
    uint32_t part;           /* SEAL_DELTA: 0..parts-1; otherwise 0 */
    uint32_t parts;          /* SEAL_DELTA: from 1; otherwise 0 */
    uint64_t position;       /* SEAL_PAGE: page number; SEAL_MAP_NODE: level << 56 | index in the level; SEAL_TABLE, SEAL_LEDGER: block; otherwise 0 */
};

static inline struct seal_context seal_context_delta(uint32_t world, uint64_t epoch, uint32_t part, uint32_t parts)
{
    return (struct seal_context){.kind = SEAL_DELTA, .world = world, .epoch = epoch, .part = part, .parts = parts};
}
static inline struct seal_context seal_context_page(uint32_t world, uint32_t page)
{
    return (struct seal_context){.kind = SEAL_PAGE, .world = world, .position = page};
}
static inline struct seal_context seal_context_map_node(uint32_t world, unsigned level, uint64_t index)
{
    return (struct seal_context){.kind = SEAL_MAP_NODE, .world = world, .position = ((uint64_t)level << 56) | index};
}
static inline struct seal_context seal_context_world_record(uint32_t world)
{
    return (struct seal_context){.kind = SEAL_WORLD_RECORD, .world = world};
}
static inline struct seal_context seal_context_table(uint32_t block)
{
    return (struct seal_context){.kind = SEAL_TABLE, .position = block};
}
static inline struct seal_context seal_context_ledger(uint32_t block)
{
    return (struct seal_context){.kind = SEAL_LEDGER, .position = block};
}

/* The subkeys of one cluster. Secret: lives in node memory only and is wiped when it is no longer needed. */
struct seal_keys {
    uint8_t delta[SEAL_KEY_BYTES];
    uint8_t block[SEAL_KEY_BYTES];
    uint8_t superblock[SEAL_KEY_BYTES];
    uint8_t members[SEAL_KEY_BYTES];
    uint8_t summary[SEAL_KEY_BYTES];
    uint8_t aegis[SEAL_KEY_BYTES];
    uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES];
    struct {
        uint8_t chacha[SEAL_KEY_BYTES], aegis[SEAL_KEY_BYTES];
    } rotated[SEAL_KEYS_MAX - 1]; /* of keys 1 to `newest` */
    uint8_t newest;               /* the key for new bodies */
    bool uses_aegis; /* for new bodies */
};

/* Derive the subkeys from `sealing_key` for the cluster `cluster_id`. All are borrowed. */
void seal_keys_derive(struct seal_keys *out, const uint8_t sealing_key[SEAL_KEY_BYTES], const uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES]);

/* Add the next key, of at most SEAL_KEYS_MAX, and encrypt with it from now on. */
void seal_keys_rotate(struct seal_keys *keys, const uint8_t key[SEAL_KEY_BYTES]);

/* Encrypt with AEGIS from now on, if the processor has AES-NI. */
void seal_keys_allow_aegis(struct seal_keys *keys, bool is_allowed);

/* A number that changes with the key or the cipher for new bodies. */
static inline unsigned seal_keys_method(const struct seal_keys *keys)
{
    return 2u * keys->newest + keys->uses_aegis;
}

/* Forget the keys. */
void seal_keys_wipe(struct seal_keys *keys);

/* Encrypt `bytes` bytes of `plain` into `cipher` (as many bytes; `cipher == plain` is allowed, other overlap is not) and give the tag.
 * `nonce` must be fresh from the machine's entropy for every call.
 * After a rotation its last byte changes, so store it as this function leaves it. */
void seal_body(const struct seal_keys *keys, const struct seal_context *context, uint8_t nonce[SEAL_NONCE_BYTES],
               const void *plain, size_t bytes, void *cipher, uint8_t tag[SEAL_TAG_BYTES]);

/* Recreate the body that has this nonce and tag from its plain text, which `cipher` must not
 * overlap. False: that was not its plain text; `cipher` is zeros. */
MUST_CHECK bool seal_reproduce_body(const struct seal_keys *keys,
                                    const struct seal_context *context,
                                    const uint8_t nonce[SEAL_NONCE_BYTES], const void *plain,
                                    size_t bytes, const uint8_t tag[SEAL_TAG_BYTES], void *cipher);

/* Verify and decrypt `bytes` bytes of `cipher` into `plain` (`plain == cipher` is allowed, other overlap is not).
 * CORRUPT: altered, or sealed for another context or cluster; `plain` then holds no plain text and must not be used. */
MUST_CHECK enum status seal_open_body(const struct seal_keys *keys, const struct seal_context *context, const uint8_t nonce[SEAL_NONCE_BYTES],
                                      const void *cipher, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES], void *plain);

/* Verify only: nothing is decrypted or written.
 * CORRUPT: altered, or sealed for another context or cluster. */
MUST_CHECK enum status seal_verify_body(const struct seal_keys *keys, const struct seal_context *context, const uint8_t nonce[SEAL_NONCE_BYTES],
                                        const void *cipher, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES]);

/* The tag of a list of members, which is no secret: `bytes` bytes at `body` stay as they are. */
void seal_members(const struct seal_keys *keys, const void *body, size_t bytes, uint8_t tag[SEAL_TAG_BYTES]);

/* CORRUPT: altered, or another cluster's. */
MUST_CHECK enum status seal_check_members(const struct seal_keys *keys, const void *body, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES]);

/* A keyed hash of a map node's outline. A world cannot make changes that cancel in it. */
void seal_summary(const struct seal_keys *keys, const void *body, size_t bytes,
                  uint8_t summary[SEAL_TAG_BYTES]);

/* Complete `superblock`: magic, version (if it is 0), size, cluster id, seal and checksum. All other fields are the caller's and set before. */
void seal_superblock(const struct seal_keys *keys, struct disk_superblock *superblock);

/* Is `superblock` whole, of a version that this build knows, and made by this cluster? Ranges of its fields are the caller's to check.
 * CORRUPT: no magic, wrong size, checksum or seal; also one of ours of which only the version was altered.  UNKNOWN_VERSION: another build's.
 * FOREIGN: another cluster's. */
MUST_CHECK enum status seal_check_superblock(const struct seal_keys *keys, const struct disk_superblock *superblock);

/* Complete `vote`: magic, version, size and checksum (no secret is in it and nothing is believed because of it alone: not sealed).
 * The cluster id is the caller's and set before. */
void seal_vote(struct disk_vote *vote);

/* Is `vote` whole, of this build's version, and of this cluster?
 * CORRUPT: no magic, wrong size or checksum; also one of ours of which only the version was altered.  UNKNOWN_VERSION: another build's.
 * FOREIGN: another cluster's. */
MUST_CHECK enum status seal_check_vote(const struct disk_vote *vote, const uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES]);

#endif
