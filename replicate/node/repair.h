/* Repairs of damaged pages, and the scrub that finds them in cold data. A part of struct node.
 *
 * A node looks for the content in its own memory and images, and then asks its peers. It takes one
 * page at a time, and whoever needs that page waits. A page is *lost* when nobody has it. A damaged
 * map differs from disk to disk, so the node then gives its disk up (node_await_repair). */
#ifndef EIDOLON_REPLICATE_REPAIR_H
#define EIDOLON_REPLICATE_REPAIR_H

#include "consensus/peers.h"
#include "replicate/store/store_repair.h"

struct node;
struct node_answer;

/* The header of NODE_MESSAGE_REPAIR, and of its answer, whose body is the sealed page or empty. */
struct repair_message {
    uint32_t page, check;
    uint64_t hash;
    uint64_t epoch; /* answer: the sender has applied so far */
    uint8_t nonce[SEAL_NONCE_BYTES];
    uint8_t tag[SEAL_TAG_BYTES];
};
static_assert(sizeof(struct repair_message) == 64, "no padding");

struct repair {
    struct store_damage damage; /* at hand; slot 0: none */
    uint64_t since_ns, ask_ns;
    uint64_t epoch;  /* of the checkpoint then */
    uint32_t cursor; /* of the search here; UINT32_MAX: it is over */
    unsigned giver;  /* the node from which `content` is; 0: none yet */
    uint32_t denied; /* a bit for each peer that should have the page, and does not */
    bool has_doubts; /* a page was given up without the word of all peers */
    bool gives_way;  /* the world needs a lost page, which another node may have */
    uint64_t repaired, lost;
    struct repair_request {
        bool is_open;
        uint32_t cursor;
        struct repair_message message;
    } requests[MACHINE_PEERS_MAX + 1];
    bool scrubs_fast, scrub_waits;
    uint64_t scrubbed_ns, scrub_pause_ns;
    uint8_t content[STORE_BLOCK_BYTES], answer[STORE_BLOCK_BYTES];
};

/* The store's source, but BUSY while a page is being repaired. */
struct page_source repair_source(struct node *node);
void repair_tick(struct node *node);
uint64_t repair_deadline_ns(const struct node *node);
/* The second lane to a peer is up: it may have what was lost. */
void repair_peer_up(struct node *node);
/* INVALID, CORRUPT. */
MUST_CHECK enum status repair_message(struct node *node, unsigned peer,
                                      const struct peers_message *message);
/* Begin a pass of the scrub at full speed, unless one is under way. */
void repair_scrub_now(struct node *node);
/* The line `store` of the status (include/management.h). */
void repair_say_status(const struct node *node, const struct node_answer *answer);

#endif
