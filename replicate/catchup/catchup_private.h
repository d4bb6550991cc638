/* Inside of replicate/catchup: the messages, and what its files share.
 *
 *   server                           client
 *   MANIFEST, OFFER            ->
 *                              <-    WANT_OUTLINE (up to CATCHUP_OUTLINES_MAX unanswered)
 *   OUTLINE                    ->
 *                              <-    WANT (up to CATCHUP_REQUESTS_MAX unanswered; with no pages: still here)
 *   PAGES                      ->
 *                              <-    ENDED
 *   GONE                       ->    (this manifest is not served any more)
 *
 * LIST comes before the MANIFEST of a checkpoint that has moments. ASK goes to the server, which answers with MOMENT in
 * the place of MANIFEST. It serves one peer at a time, in turn. If it needs its store, it sends
 * GONE with the outcome YIELDED; before MOMENT, the id is 0.
 *
 * Headers are authenticated by the channel. The bodies of PAGES are sealed pages, each verified against its tag and the manifest's hash.
 * Little-endian, no padding; a message of another length than its type's ends the channel. */
#ifndef EIDOLON_REPLICATE_CATCHUP_PRIVATE_H
#define EIDOLON_REPLICATE_CATCHUP_PRIVATE_H

#include <assert.h>

#include "consensus/message_types.h"
#include "replicate/catchup/catchup.h"

/* The gaps are retired numbers. */
enum catchup_type {
    CATCHUP_MANIFEST = CATCHUP_MESSAGE_FIRST,
    CATCHUP_WANT = CATCHUP_MESSAGE_FIRST + 3,
    CATCHUP_PAGES,
    CATCHUP_ENDED,
    CATCHUP_GONE,
    CATCHUP_LIST = CATCHUP_MESSAGE_FIRST + 8,
    CATCHUP_ASK,
    CATCHUP_MOMENT,
    CATCHUP_OFFER,
    CATCHUP_WANT_OUTLINE,
    CATCHUP_OUTLINE,
};
static_assert(CATCHUP_OUTLINE <= (int)CATCHUP_MESSAGE_LAST, "types stay in their range");

enum {
    CATCHUP_OUTLINES_MAX = 24,      /* asked for and not used yet: more than the store hints at */
    CATCHUP_MANIFEST_STEP = 4,      /* messages of a manifest at once */
    CATCHUP_FREE_TRANSFERS = 2,     /* in a row, before writers get a quota */
    CATCHUP_QUOTA_PAGES_PER_S = 256, /* that they get in any case: a slow peer does not stop them */
    CATCHUP_KEEPALIVE_MS = 1000,
    CATCHUP_RETRY_MS = 1,           /* when a queue had no room */
    CATCHUP_AGAIN_MS = 500,         /* a peer that has ended well is offered nothing for so long: its group must answer the leader's first; nor one that
                                     * could not be given a page: a new checkpoint must come first */
    CATCHUP_LINGER_MS = 10000,      /* the log is held so much longer, until the peer has begun to read it */
};

struct catchup_manifest {
    uint64_t id;                    /* of this transfer */
    struct group_snapshot snapshot;
    uint64_t epoch;
    uint64_t digest;
    uint32_t pages_max;
    uint32_t reserved;              /* 0 */
    struct world_record record;
};

struct catchup_list {
    uint64_t id;                    /* of the manifest that follows */
    struct moment_list list;
};

struct catchup_ask {
    uint32_t moment;                /* 0: the checkpoint */
    uint32_t reserved;
};

/* MOMENT is a manifest whose snapshot is zeros, with the moment's number in `reserved`. */

struct catchup_offer {
    uint64_t id;
    uint32_t pages;                 /* that are not zeros */
    uint32_t reserved;
};

struct catchup_want_outline {
    uint64_t id;
    uint32_t level, index;
};

struct catchup_outline {
    uint64_t id;
    struct store_outline outline;
};

struct catchup_want {
    uint64_t id;
    uint32_t request;               /* 0..CATCHUP_REQUESTS_MAX-1, comes back with the answer */
    uint32_t count;
    uint32_t pages[CATCHUP_PAGES_MAX];
};

struct catchup_page {
    uint32_t page;
    uint32_t is_lost; /* as in struct sealed_page */
    uint64_t hash;
    uint8_t nonce[24];
    uint8_t tag[16];
};

struct catchup_pages {
    uint64_t id;
    uint32_t request;
    uint32_t count;
    struct catchup_page pages[CATCHUP_PAGES_MAX];
};

enum catchup_outcome {
    CATCHUP_DONE = 1,
    CATCHUP_STALE = 2,
    CATCHUP_FAILED = 3,
    CATCHUP_YIELDED = 4,
};

/* ENDED; GONE, with 0 or YIELDED. */
struct catchup_note {
    uint64_t id;
    uint32_t outcome;
    uint32_t reserved;
};

static_assert(sizeof(struct catchup_manifest) <= PEERS_HEADER_BYTES_MAX, "a manifest is one header");
static_assert(sizeof(struct catchup_manifest) % 8 == 0, "no tail padding");
static_assert(sizeof(struct catchup_list) <= PEERS_HEADER_BYTES_MAX, "a list is one header");
static_assert(sizeof(struct catchup_pages) <= PEERS_HEADER_BYTES_MAX, "descriptions of pages are one header");
static_assert(CATCHUP_PAGES_MAX * (int)STORE_BLOCK_BYTES <= (int)PEERS_BODY_BYTES_MAX, "pages are one body");

/* What this node gives to one peer. */
enum transfer_phase {
    TRANSFER_NONE,
    TRANSFER_LIST,
    TRANSFER_MANIFEST,
    TRANSFER_OFFER,
    TRANSFER_SERVING,
};
struct transfer {
    uint64_t asked_for;             /* raft id that the group wants served; 0: none. The group is asked for nothing from inside its own call. */
    enum transfer_phase phase;
    uint64_t raft_id;
    uint64_t id;
    uint64_t ended_ns;              /* when the last transfer to raft_id ended well, or for want of a page; 0: never */
    struct group_snapshot snapshot;
    uint32_t done_before;           /* transfers in a row that this peer has completed */
    uint64_t begun_ns, done_ns, pages_sent;
    uint64_t heard_ns;
    struct catchup_want wants[CATCHUP_REQUESTS_MAX]; /* oldest first */
    uint32_t want_count;
    struct catchup_want_outline outlines[CATCHUP_OUTLINES_MAX];
    uint32_t outline_count;
};

/* A manifest on its way in. */
struct incoming {
    bool active, complete;
    uint32_t pages;                 /* of the offer */
    unsigned from;
    uint64_t heard_ns;
    struct catchup_manifest manifest;
    struct moment_list list;        /* of a checkpoint */
};

struct request {
    bool outstanding;
    uint64_t deadline_ns;
    uint32_t count;
    uint32_t pages[CATCHUP_PAGES_MAX];
};

struct asked_outline {
    struct catchup_want_outline want; /* level 0: none */
    bool has_come;
    uint64_t again_ns;
    struct store_outline outline;
};

/* What this node takes. */
enum pull_phase { PULL_NONE, PULL_PAGES, PULL_DURABLE };
struct pull {
    enum pull_phase phase;
    unsigned from;                  /* 0: the link or the transfer has ended */
    uint64_t id;
    struct group_snapshot snapshot;
    uint64_t epoch;
    uint32_t moment;                /* 0: it is a checkpoint */
    bool giver_led;                 /* the group has held the giver for the leader of the snapshot's term */
    bool commits;                   /* the store may write the superblock */
    bool is_cut_short;              /* what has come is made durable, for the next manifest */
    uint64_t begun_ns;
    uint32_t received;
    uint32_t cursor;
    struct request requests[CATCHUP_REQUESTS_MAX];
    uint64_t progress_ns;
    uint64_t keepalive_ns;          /* when the next one is due */
};

struct catchup {
    struct catchup_config config;
    struct transfer transfers[MACHINE_PEERS_MAX + 1];
    uint64_t hold_until_ns;         /* 0: the log is not held */
    uint64_t serve_ns;              /* when serving goes on */
    bool serve_waits;               /* for the disk or a link, whose event brings a tick */
    struct catchup_pace pace;
    unsigned assembling;            /* peer whose oldest want is being read; 0: none */
    unsigned served;                /* peer that was answered last */
    struct catchup_pages answer;
    uint8_t *answer_body;
    struct sealed_page *page;       /* scratch */

    uint32_t queued_moments[MACHINE_PEERS_MAX + 1]; /* that each peer waits for; 0: none */
    unsigned last_asker;
    unsigned asker;                 /* for whom the image of a moment is loaded; 0: nobody */
    uint32_t given_moment;          /* that one, or the one that is pinned; 0: the pin is a checkpoint's */
    uint64_t asker_until_ns;
    struct catchup_list list_message;

    struct catchup_list list;       /* the last one that came */
    struct incoming incoming;
    struct asked_outline asked[CATCHUP_OUTLINES_MAX];
    struct pull pull;
    struct catchup_facts facts;
};

uint64_t catchup_now_ns(const struct catchup *catchup);
void catchup_log(const struct catchup *catchup, enum log_level level, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* True: sent. */
bool catchup_send(struct catchup *catchup, unsigned peer, enum catchup_type type, const void *header, size_t bytes, const void *body,
                  size_t body_bytes);
bool catchup_send_note(struct catchup *catchup, unsigned peer, enum catchup_type type, uint64_t id, enum catchup_outcome outcome);

/* -- catchup_server.c -- */
void server_tick(struct catchup *catchup);
uint64_t server_deadline_ns(const struct catchup *catchup);
void server_down(struct catchup *catchup, unsigned peer);
MUST_CHECK enum status server_want(struct catchup *catchup, unsigned peer, const struct peers_message *message);
MUST_CHECK enum status server_ended(struct catchup *catchup, unsigned peer, const struct peers_message *message);
MUST_CHECK enum status server_ask(struct catchup *catchup, unsigned peer, const struct peers_message *message);
void server_yield_moment(struct catchup *catchup);
/* `peer` asks for something of the transfer `id`. False: that is over, and the peer is told. */
bool server_hears(struct catchup *catchup, unsigned peer, uint64_t id);

/* -- catchup_outlines.c -- */
/* For the pull that begins next. */
struct store_outlines outlines_of_peer(struct catchup *catchup, uint32_t pages);
MUST_CHECK enum status outlines_want(struct catchup *catchup, unsigned peer,
                                     const struct peers_message *message);
MUST_CHECK enum status outlines_answer(struct catchup *catchup, unsigned peer,
                                       const struct peers_message *message);
/* Send some of those that `peer` wants. INVALID: there is no such node. CORRUPT, IO_ERROR. */
MUST_CHECK enum status outlines_serve(struct catchup *catchup, unsigned peer);

/* -- catchup_client.c -- */
void client_tick(struct catchup *catchup);
uint64_t client_deadline_ns(const struct catchup *catchup);
void client_down(struct catchup *catchup, unsigned peer);
MUST_CHECK enum status client_manifest(struct catchup *catchup, unsigned peer, const struct peers_message *message);
MUST_CHECK enum status client_list(struct catchup *catchup, const struct peers_message *message);
MUST_CHECK enum status client_moment(struct catchup *catchup, unsigned peer, const struct peers_message *message);
void client_yield_moment(struct catchup *catchup);
MUST_CHECK enum status client_offer(struct catchup *catchup, unsigned peer, const struct peers_message *message);
MUST_CHECK enum status client_pages(struct catchup *catchup, unsigned peer, const struct peers_message *message);
MUST_CHECK enum status client_gone(struct catchup *catchup, unsigned peer, const struct peers_message *message);

#endif
