/* Catch-up: moves a checkpoint to a node that is too far behind for the log, or blank.
 *
 * Owns the messages of types CATCHUP_MESSAGE_* on lane 1, the transfer in each direction, and the store's pin and the group's hold of the log that
 * a transfer needs. A *manifest* names a checkpoint: raft facts, world record, digest; the receiver compares maps, and pulls the pages it lacks.
 *
 * Promises: bytes moved are about the bytes that differ from the receiver's own checkpoint; a page is used only after its seal opened and its
 * hash is the giver's, the whole only if its hashes add up to its digest and the group has held the giver for the leader.
 * Until all of it is durable the receiver's group knows nothing of it (it keeps voting). A newer manifest restarts the pull and keeps the pages
 * that match. Bounded: CATCHUP_REQUESTS_MAX requests of CATCHUP_PAGES_MAX pages outstanding; a manifest or a pull that stands still is dropped
 * after CATCHUP_IDLE_MS; serving is paced by the commit latency (catchup_pace.h).
 * The list of moments comes with a checkpoint. Their images travel the same way, one at a time, from any node to one that asks; they give way to all else.
 * Called by replicate/node, from the event loop only. It calls the group, the store and peers, the node only by `installed` and `want_checkpoint`. */
#ifndef EIDOLON_REPLICATE_CATCHUP_H
#define EIDOLON_REPLICATE_CATCHUP_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/group.h"
#include "consensus/peers.h"
#include "include/machine.h"
#include "replicate/catchup/catchup_pace.h"
#include "replicate/store/store.h"
#include "replicate/store/store_restore_points.h"
#include "replicate/world/image/image.h"

struct catchup;

enum {
    CATCHUP_PAGES_MAX = 16,        /* pages of one request and its answer: a body of 64 KiB */
    CATCHUP_REQUESTS_MAX = 4,      /* outstanding: the link is never idle for a round trip */
    CATCHUP_REQUEST_MS = 1000,     /* a request without answer is made again */
    CATCHUP_IDLE_MS = 5000,        /* a pull that asks for nothing for so long has died: pin and hold are released */
};

struct catchup_config {
    const struct machine *machine;
    struct peers *peers;
    struct store *store;
    struct image *image;           /* the server gives from it what has not changed since the checkpoint */
    struct group *group;
    const struct seal_keys *keys;
    uint32_t world_pages_max;
    uint32_t world_number;
    unsigned self;                 /* node number */
    void *context;
    /* Receiver: everything of `snapshot` is durable (store_checkpoint is it) and the group has taken it: what the image holds is obsolete. Discard parts of
     * epochs and begin anew with store_rebase. Called from catchup_tick. */
    void (*installed)(void *context, const struct group_snapshot *snapshot);
    /* Receiver: the world has more memory than this node has for it. Called from catchup_tick. */
    void (*lacks_memory)(void *context);
    /* Receiver: the disk cannot hold the restore point `number` beside all that it has, or, if that
     * is 0, the leader's checkpoint. May be NULL. */
    void (*lacks_room)(void *context, uint32_t number);
    /* Giver: a page of the checkpoint can be given neither from the disk nor from memory; the next checkpoint has it anew. */
    void (*want_checkpoint)(void *context);
    /* Giver: what the world does meanwhile. NULL: nothing. */
    struct catchup_load (*load)(void *context);
};

/* Everything is borrowed for ever. NO_MEMORY. */
MUST_CHECK enum status catchup_create(struct catchup **out, const struct catchup_config *config);

/* -- leader -- */
/* The peer `raft_id` needs a snapshot (group_ops.send_snapshot). Repeated calls for a transfer that is under way do nothing. The current checkpoint is
 * pinned and the log behind it held until all transfers have ended. */
void catchup_send_snapshot(struct catchup *catchup, uint64_t raft_id);
/* store_checkpoint_begin said NO_SPACE: give the pin up. Transfers under way start again with the next checkpoint, keeping what they have. */
void catchup_yield_pin(struct catchup *catchup);
/* A peer needs one checkpoint after another, because the log outruns each transfer. The world should
 * change at most so many pages during this one, so that the next is smaller. Only `voters` count:
 * a spare never throttles the world. 0: no limit. */
uint64_t catchup_write_quota(const struct catchup *catchup, node_set voters);
/* This node no longer leads (group_ops.lost): serve nobody. */
void catchup_stop_serving(struct catchup *catchup);

/* -- moments -- */
/* Ask `peer` for the image of a moment; 0: as the leader, for its checkpoint. It may not answer: then ask again. */
void catchup_ask(struct catchup *catchup, unsigned peer, uint32_t moment);
/* The store or its pin is needed: no image is given any more, and one that is taken ends soon with what has come. */
void catchup_yield_moment(struct catchup *catchup);

/* -- events -- */
/* A message of a type CATCHUP_MESSAGE_FIRST..LAST on lane 1. Anything but OK ends the channel. */
MUST_CHECK enum status catchup_message(struct catchup *catchup, unsigned peer, const struct peers_message *message);
/* Lane 1 to `peer` ended. What was received stays for the next manifest. */
void catchup_down(struct catchup *catchup, unsigned peer);
void catchup_tick(struct catchup *catchup);
/* When catchup_tick is due next, machine time; UINT64_MAX: never. */
uint64_t catchup_deadline_ns(const struct catchup *catchup);

/* -- facts -- */
/* A pull is under way here: no checkpoint of our own can be made (store_checkpoint_begin is BUSY). */
bool catchup_receiving(const struct catchup *catchup);
/* ... and it is that of a checkpoint. */
bool catchup_receiving_checkpoint(const struct catchup *catchup);
struct catchup_facts {
    bool receiving;
    unsigned from;                 /* node */
    uint64_t epoch;                /* of the manifest */
    uint32_t serving;              /* transfers under way from here */
    uint64_t manifests_sent, pages_sent, pages_received, outlines_received, installs;
    uint32_t pages_done, pages_left; /* of the checkpoint that is coming; the latter is an estimate */
    uint64_t elapsed_ns;
    uint64_t moments;              /* whose whole images were taken */
    uint64_t yields;               /* fetches of images that either side ended for other work */
};
void catchup_facts(const struct catchup *catchup, struct catchup_facts *out);

#endif
