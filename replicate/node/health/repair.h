/* Repairs of damaged blocks, and the scrub that finds them in cold data. A part of struct node.
 *
 * A node looks for what its store wants in its own memory and images, and then asks its peers. It
 * takes one page or outline at a time, and whoever needs that block waits. It keeps voting and
 * serving peers meanwhile. A block is *lost* when nobody has it, and reading it again has not
 * helped.
 *
 * The peers may have a newer version, or be away. A node whose world needs such a block gives its
 * disk up and rejoins (node_await_repair), but only once the others can do without it.
 *
 * A lost block stays as it is, since the disk may yet return it. A world that cannot do without it
 * waits (node_blocked.h). */
#ifndef EIDOLON_REPLICATE_REPAIR_H
#define EIDOLON_REPLICATE_REPAIR_H

#include "consensus/peers.h"
#include "replicate/store/store_repair.h"

struct node;
struct node_answer;

enum {
    REPAIR_HAS_DAMAGE = 1u << 0, /* the sender may have to rejoin itself */
    REPAIR_HAS_NONE = 1u << 1, /* it has no intact version of that block, and its log brings none */
    /* Bit 2 is retired. */
};

/* The header of NODE_MESSAGE_REPAIR, and of its answer, whose body is the sealed page or outline,
 * or empty. */
struct repair_message {
    uint32_t page;
    uint32_t check; /* of a page; the level of an outline */
    uint64_t hash;  /* 0: an outline */
    /* Request for an outline: of the asker's checkpoint. Answer: the sender has applied so far, or
     * for an outline, has a checkpoint of it. */
    uint64_t epoch;
    union {
        uint8_t nonce[SEAL_NONCE_BYTES];      /* with a body */
        uint8_t summary[STORE_SUMMARY_BYTES]; /* request for an outline */
    };
    union {
        uint8_t tag[SEAL_TAG_BYTES]; /* with a body */
        uint32_t flags;              /* without one; 0 in a request */
    };
};
static_assert(sizeof(struct repair_message) == 64, "no padding");

struct repair {
    struct store_damage damage; /* under repair; slot 0: none */
    uint64_t since_ns, ask_ns;
    uint64_t epoch;  /* of the checkpoint then */
    uint32_t cursor; /* of the search here; UINT32_MAX: it is over */
    unsigned giver;  /* the node that supplied `content`; 0: none yet */
    /* A bit for each peer: it should have the block, and does not; then the flags above. */
    uint32_t denied, have_none, have_damage;
    bool has_doubts;    /* a page was given up before all peers replied */
    bool gives_way;     /* the world needs a lost page, which another node may have */
    bool is_applying;   /* the present read is for a committed delta */
    uint64_t retry_ns;  /* while it cannot give its disk up: when it asks again */
    unsigned successor; /* to which it last tried to pass its leadership */
    uint32_t rebuilt;   /* map nodes that have been reported */
    uint64_t repaired, lost, returned;
    struct repair_request {
        bool is_open;
        uint32_t cursor;
        struct repair_message message;
    } requests[MACHINE_PEERS_MAX + 1];
    bool scrubs_fast, scrub_waits;
    uint64_t scrubbed_ns, scrub_pause_ns;
    uint8_t content[STORE_BLOCK_BYTES], answer[STORE_BLOCK_BYTES];
};

/* The store's source, but BUSY while a block is being repaired. */
struct page_source repair_source(struct node *node);
void repair_tick(struct node *node);
uint64_t repair_deadline_ns(const struct node *node);
/* The second lane to a peer is up: it may have what was lost. */
void repair_peer_up(struct node *node);
/* The number is free now, or has another holder. */
void repair_forget_peer(struct node *node, unsigned peer);
/* Handle a peer's repair request or reply. Fails with INVALID or CORRUPT. */
MUST_CHECK enum status repair_message(struct node *node, unsigned peer,
                                      const struct peers_message *message);
/* Begin a pass of the scrub at full speed, unless one is under way. */
void repair_scrub_now(struct node *node);
/* The line `store` of the status (include/agent/management.h). */
void repair_say_status(const struct node *node, const struct node_answer *answer);

#endif
