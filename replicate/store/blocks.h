/* Block I/O on a page store's slots. Private to the store.
 *
 * A read is keyed by slot and authentication tag, so a lookup never matches a read that began for
 * an earlier use of the slot. */
#ifndef EIDOLON_REPLICATE_BLOCKS_H
#define EIDOLON_REPLICATE_BLOCKS_H

#include "replicate/store/store.h"

/* --- block_reads.c --- */

struct store_read {
    struct block_request request;
    struct store *store;
    uint8_t *buffer;
    uint32_t blocks_max;
    uint32_t first_slot;
    uint32_t unread; /* a bit for each block that nobody has taken yet */
    uint64_t tags[STORE_READ_BLOCKS];
    enum status status; /* BUSY: under way */
    uint64_t ended_ns;  /* when it ended */
};

/* A hint begins a read, but leaves its block or its error to the next caller. */
enum read_need { READ_NOW, READ_HINT };

MUST_CHECK bool reads_create(struct store *store);
bool reads_have(struct store *store, const struct disk_block_reference *reference);
/* The sealed block of run[0], borrowed until the next read. The other `count` - 1 are in the slots
 * behind it, and may come with it. BUSY, IO_ERROR. CORRUPT: there is no such slot. */
MUST_CHECK enum status reads_get(struct store *store, const struct disk_block_reference *run,
                                 uint32_t count, enum read_need need, const uint8_t **sealed);
/* One block, verified and decrypted. */
MUST_CHECK enum status reads_open(struct store *store, const struct seal_context *context,
                                  const struct disk_block_reference *reference, void *plain);
/* The same at boot: never BUSY. */
MUST_CHECK enum status reads_open_waiting(struct store *store, const struct seal_context *context,
                                          const struct disk_block_reference *reference,
                                          void *plain);
/* Discard buffered reads of a slot that was rewritten. */
void reads_forget(struct store *store, const struct disk_block_reference *reference);
void reads_forget_all(struct store *store);

/* --- block_writes.c --- */

enum batch_state { BATCH_FREE, BATCH_FILLING, BATCH_READY, BATCH_IN_FLIGHT };

/* Consecutive slots that one request writes. */
struct store_batch {
    struct block_request request;
    struct store *store;
    uint8_t *buffer; /* STORE_BATCH_BLOCKS blocks */
    enum batch_state state;
    uint32_t first_slot, used;
};

struct writes {
    struct store_batch batches[STORE_REQUESTS_MAX];
    struct store_batch *filling;
    uint32_t under_way;
    bool failed;
    uint32_t *fresh; /* the slots that this commit has taken */
    uint32_t fresh_count, fresh_max;
    uint64_t life; /* random, for each opening of the store */
    uint32_t era;  /* counts its commits */
};

MUST_CHECK bool writes_create(struct store *store, uint32_t fresh_max);
/* A commit begins. */
void writes_begin(struct store *store);
bool writes_have_room(struct store *store);
/* The buffer of a free slot, to be filled at once. There must be room. */
uint8_t *writes_take(struct store *store, enum seal_kind kind, uint32_t *slot);
/* A fresh nonce for a block of this commit. */
void writes_draw_nonce(const struct store *store, uint8_t out[SEAL_NONCE_BYTES]);
/* Seal a block into a free slot. False: no room now. */
MUST_CHECK bool writes_seal(struct store *store, const struct seal_context *context,
                            const void *plain, struct disk_block_reference *out);
/* The era in which a block was sealed; 0: before the store was opened, or by another node. No block
 * of a map is newer than its root. */
uint32_t writes_birth(const struct store *store, const uint8_t nonce[SEAL_NONCE_BYTES]);
/* Hand full batches to the machine; with writes_end also the last one. */
void writes_submit(struct store *store);
void writes_end(struct store *store);
/* Abort the commit and free its slots. No other may begin while writes are pending. */
void writes_undo(struct store *store);

#endif
