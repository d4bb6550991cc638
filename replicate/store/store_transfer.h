/* Images that leave or enter a page store: for peers, backups and new clusters.
 *
 * Two stores compare their maps from the root down, by *outlines*, so the cost follows what differs.
 * An image enters in rounds of bounded size. Each round is durable as a *part*, which the next
 * install builds on, also after a restart. BUSY always means: call again soon. */
#ifndef EIDOLON_REPLICATE_STORE_TRANSFER_H
#define EIDOLON_REPLICATE_STORE_TRANSFER_H

#include "replicate/store/store.h"
#include "replicate/store/store_format.h"

/* A map node without its slots. A format on the wire. Every image has STORE_LEVELS_MAX levels here. */
struct store_outline {
    uint32_t level, index;
    uint64_t present; /* a bit for each child */
    union {
        struct page_sums pages[STORE_FANOUT];                 /* level 1 */
        uint8_t summaries[STORE_FANOUT][STORE_SUMMARY_BYTES]; /* zeros: not known */
    };
};

struct store_outlines {
    void *context;
    /* OK or BUSY. With `out` NULL it is a hint that this one will be needed. */
    enum status (*get)(void *context, uint32_t level, uint32_t index, struct store_outline *out);
    uint32_t pages; /* of the image: for progress, and in place of a count if a node is lost */
};

/* --- Sending. Reads return BUSY, or CORRUPT or IO_ERROR if this disk is bad. --- */

/* Keep the slots of the current checkpoint. There is one pin, which the next one replaces. O(1). */
void store_pin(struct store *store);
void store_unpin(struct store *store);
const struct checkpoint *store_pinned(const struct store *store); /* NULL: none */
/* Could unpinning free a slot? Not while the pinned image is the current checkpoint. */
bool store_pin_takes_room(const struct store *store);
/* How many of its pages are not zeros. */
uint32_t store_pinned_pages(const struct store *store);
/* Its pages; all are zeros without a pin. `clear` is NULL. */
struct page_source store_pinned_source(struct store *store);
/* INVALID: no map has such a node. */
MUST_CHECK enum status store_pinned_outline(struct store *store, uint32_t level, uint32_t index,
                                            struct store_outline *out);
/* A verified page as it is stored; `ahead` as in struct page_source. NOT_FOUND: it is zeros. */
MUST_CHECK enum status store_pinned_page(struct store *store, uint32_t page, uint32_t ahead,
                                         struct sealed_page *out);

/* --- Receiving from a peer --- */

/* Begin an install. `outlines` is copied, and used until the install ends or is cut short.
 * BUSY: the store is not idle, or first looks for leaked slots. INVALID: a field is out of range.
 * UNSUPPORTED: the world is larger than this node's. IO_ERROR: the disk failed before. */
MUST_CHECK enum status store_install_begin(struct store *store, const struct checkpoint *checkpoint,
                                           const struct store_outlines *outlines);
/* A bounded amount of work. OK: there is more. EMPTY: it has ended, and store_checkpoint is the new
 * one unless it was cut short. Otherwise it has ended with the old checkpoint. INVALID: the pages do
 * not add up to the digest. NO_SPACE, IO_ERROR, CORRUPT: this disk. */
MUST_CHECK enum status store_install_step(struct store *store);
/* Up to `max` pages that the steps have found missing, from page *cursor on, in ascending order. */
uint32_t store_install_missing(struct store *store, uint32_t *cursor, uint32_t *pages,
                               uint32_t max);
/* CORRUPT: it does not verify. STALE: it was not asked for. FULL: try again after a completion. */
MUST_CHECK enum status store_install_page(struct store *store, const struct sealed_page *page);
/* 0 only when all is compared and here; the next step then begins to replace the checkpoint. Until
 * all is compared, it is an estimate. */
uint32_t store_install_left(const struct store *store);
/* How many more pages the write queue takes at most. */
uint32_t store_install_room(const struct store *store);
/* Does it wait for the peer, rather than for this disk? */
bool store_install_waits(const struct store *store);
/* An outline has come: store_deadline_ns is due. */
void store_install_wake(struct store *store);
/* Drop an unfinished install's data, to make room for a checkpoint. False: there is none. */
bool store_drop_part(struct store *store);
/* Take no more: the next steps make what has come durable as a part. False: too late, or no install
 * is under way. */
bool store_install_cut_short(struct store *store);

/* --- Importing plain pages, into a synchronous store that is idle --- */

/* `page` gets `content` (NULL or zeros: it is absent), on top of the checkpoint and of earlier
 * calls. Ascending order is the fastest. BUSY: not taken; complete the machine's requests and call
 * again. INVALID: no such page. NO_SPACE, IO_ERROR, CORRUPT: the import has ended. */
MUST_CHECK enum status store_import_page(struct store *store, uint32_t page,
                                         const uint8_t *content);
/* That image becomes the checkpoint. OK: it is durable. INVALID: the pages do not add up to its
 * digest. Others as above. */
MUST_CHECK enum status store_import_end(struct store *store, const struct checkpoint *checkpoint);

#endif
