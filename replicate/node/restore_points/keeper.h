/* The restore point manager (`keeper` in identifiers; a `moment` is a restore point). Part of
 * struct node (replicate/node/node_internal.h), called from the event loop only.
 *
 * Owns the list as of the last applied entry, the peers' reports of their disks, and on the leader
 * the one pending request.
 *
 * Guarantees: all nodes create a restore point at the same log index, as a checkpoint that a busy
 * world cannot abort. All rewind at the same index, to the same digest (ONE-STORY); a node without
 * the image installs the leader's checkpoint. The leader submits a rewind only while a majority has
 * the image (DURABLE), and after reading it. Without restore points nothing is sent or written. */
#ifndef EIDOLON_REPLICATE_KEEPER_H
#define EIDOLON_REPLICATE_KEEPER_H

#include "consensus/group_entry.h"
#include "consensus/peers.h"
#include "replicate/node/node.h"
#include "replicate/node/restore_points/crash.h"
#include "replicate/store/store_restore_points.h"

/* NODE_MESSAGE_MOMENTS: what the sender's disk has. */
struct keeper_report {
    uint64_t reserved; /* sent as 0, and ignored */
    /* Of the images, then zeros. They ascend, but a leader lists the target of a rewind last, and
     * twice if there is room. The damaged images follow the first zero; the newest is left out if
     * there is no room. */
    uint32_t numbers[MOMENTS_MAX];
};

/* An image that this disk lacks, and a peer that has it. */
struct keeper_offer {
    unsigned peer;
    uint32_t moment;
};

struct keeper_fetch {
    uint32_t urgent;           /* the target of a rewind, if this disk lacks it; else 0 */
    uint32_t asks;             /* requests since the last one that brought pages */
    uint64_t brought;          /* pages and images until then */
    uint64_t ask_ns;           /* when the next offer is tried */
    struct keeper_offer offer; /* the last one that was tried */
    uint64_t yields;           /* as catchup_facts had them then */
    uint64_t resume_ns;        /* when it may be tried again, if it has yielded */
};

/* The progress of applying a rewind entry, which is retried until it is done. */
enum keeper_back {
    BACK_NONE,
    BACK_READING, /* the image is loaded and verified */
    BACK_WRITING, /* it becomes the checkpoint */
    BACK_LACKING, /* the disk does not have it */
};

enum request_kind {
    REQUEST_NONE,
    REQUEST_KEEP,
    REQUEST_DROP,
    REQUEST_TRIM,
    REQUEST_REWIND,
    REQUEST_RETAIN, /* set the retention, and apply it */
};
/* Table in leader.c. */
enum rewind_step { REWIND_CHECK, REWIND_KEEP, REWIND_KEPT };

struct keeper_request {
    enum request_kind kind;
    enum rewind_step step;
    uint64_t token;       /* identifies the client's request; 0: none */
    uint64_t asked_ns;    /* when it was last requested */
    struct moment moment; /* KEEP: kind and name */
    uint32_t number;      /* REWIND; DROP, where 0 is all without a name */
    uint32_t present;     /* REWIND_KEPT: the restore point of the current state */
    bool may_discard;     /* the present, if it cannot be read (node_blocked.h) */
    bool has_room;        /* for the present; checked in this step */
    struct retention retention;
};

/* A hold on a restore point that a client is reading from disk. */
struct keeper_reader {
    uint64_t token;
    uint64_t until_ns;
    uint32_t number;
};

struct keeper {
    struct moment_list list;
    uint64_t list_index;     /* of the entry that brought it; 0: it came with a checkpoint */
    uint64_t empty_since_ns; /* machine time */
    uint64_t short_ms;       /* as the list's, of this disk alone */
    struct moment_list draft;
    uint8_t sealed[sizeof(struct moment_list)];

    uint32_t keeping;  /* the restore point whose checkpoint is running; 0: none */
    uint32_t unkept;   /* the last one that this node failed to store */
    uint32_t verified; /* the one that this leader has just verified */
    bool waits;        /* an entry is waiting for the store */
    enum keeper_back back;
    uint64_t rescue_ns; /* BACK_LACKING: when it asks again */
    unsigned rescuer;

    struct keeper_request request;
    bool submitted;    /* this leader's entry is not applied yet */
    bool holds;        /* freezes and checkpoints wait for it */
    uint64_t every_ms; /* how long ten minutes of the schedule last; 0: ten minutes */
    uint64_t look_ns, expiry_ns;
    uint64_t newest_since_ns; /* since when this node has known the newest restore point */
    uint64_t failed_token;
    enum status failure;
    const char *failure_reason;

    bool speaks; /* restore points were seen since boot */
    uint64_t stamp;
    uint32_t targets[MACHINE_PEERS_MAX + 1]; /* of a rewind on each node, this one too; 0: none */
    struct keeper_report own, reports[MACHINE_PEERS_MAX + 1];
    bool told[MACHINE_PEERS_MAX + 1], heard[MACHINE_PEERS_MAX + 1];
    struct keeper_fetch fetch;
    struct keeper_crash crash;

    struct keeper_reader readers[MOMENTS_READERS_MAX];
    uint32_t lost[MOMENTS_MAX]; /* those reported as lost, then zeros */
};

/* -- apply.c: every node -- */
/* This node cannot apply the next entry: ask for a checkpoint behind it, if that is due. */
void keeper_ask_for_rescue(struct node *node);
/* Reload the list from the checkpoint, when the image is reloaded. */
void keeper_restart(struct node *node);
/* Apply a committed entry of MOMENT_LIST_WORLD. BUSY: retry. CORRUPT: decryption failed. INVALID,
 * UNKNOWN_VERSION: it cannot be applied. */
MUST_CHECK enum status keeper_apply(struct node *node, uint64_t index, uint64_t term,
                                    const struct group_entry *entry, const uint8_t *body);
/* Must any other committed entry wait, as it would make the running checkpoint fail? */
bool keeper_delays(const struct node *node, const struct group_entry *entry);
/* Whether the restore points' disk usage is still unknown after a change of the list. */
bool keeper_counts(const struct node *node);
/* Whether other checkpoints must wait. */
bool keeper_needs_store(const struct node *node);
/* Whether a client or an entry waits for the running checkpoint. */
bool keeper_hurries(const struct node *node);
/* Before the world's tick. */
void keeper_tick(struct node *node);
uint64_t keeper_deadline_ns(const struct node *node);

/* -- leader.c -- */
/* Start or poll a request. OK: accepted or already done; see the list. BUSY: another is pending.
 * Otherwise it is refused, or has failed since the last call, and *reason says why. */
MUST_CHECK enum status keeper_ask(struct node *node, const struct keeper_request *request,
                                  const char **reason);
/* This disk has no room to fetch the restore point. A rewind that waits for it here fails. */
void keeper_target_lacks_room(struct node *node, uint32_t number);
/* The time between scheduled restore points. */
uint64_t keeper_every_ms(const struct keeper *keeper);
void keeper_leader_tick(struct node *node);
/* End the request, on loss of leadership or at a rewind. */
void keeper_host_end(struct node *node);

/* -- room.c -- */
struct restore_point_uses keeper_uses(const struct node *node);
/* Protect `number` for MOMENTS_HOLD_MS, for the reader `token`; 0 ends its hold. If the table is
 * full, the least recently refreshed hold ends. */
void keeper_hold(struct node *node, uint64_t token, uint32_t number);
unsigned keeper_readers(const struct node *node, uint32_t number);
/* Can the present be kept as a restore point of `kind` at the cost of scheduled ones alone?
 * BUSY: call again soon. NO_SPACE. */
MUST_CHECK enum status keeper_find_room(struct node *node, enum moment_kind kind);
/* Remove from `list` the scheduled ones that are lost, and the oldest until the rest fits. */
void keeper_trim(const struct node *node, struct moment_list *list);
/* This disk is full: free slots, if need be by dropping one image of rank `last` or lower, with an
 * event. False: there is none. */
bool keeper_sacrifice(struct node *node, enum moment_rank last);
/* Drop an unreadable image for which checkpoints wait (store_survey_awaits), if a peer has it, the
 * owner has dropped it, or this node could no longer follow the log. */
void keeper_release_survey(struct node *node);
/* Have all nodes reported that they lack it? */
bool keeper_is_lost(const struct node *node, const struct moment *moment);
/* An event for each named or undo point that has become lost. For the leader. */
void keeper_report_losses(struct node *node);
/* The event "restore point NUMBER (NAME) `what`". */
void keeper_event(const struct node *node, const struct moment *moment, const char *what);

/* -- peers.c -- */
/* Is the image on the disk of node `number`, which is this one or linked to it? */
bool keeper_node_holds(const struct node *node, unsigned number, uint32_t moment);
/* Does this node or a linked one keep an image of it that it cannot read? */
bool keeper_is_damaged(const struct node *node, uint32_t point);
unsigned keeper_holders(const struct node *node, uint32_t moment);
bool keeper_most_hold(const struct node *node, uint32_t point); /* of the voters */
/* Has node `number` every image that this node or a linked one has? */
bool keeper_node_holds_all(const struct node *node, unsigned number);
void keeper_peers_tick(struct node *node);
/* The link to `peer` has begun or ended. */
void keeper_peer_changed(struct node *node, unsigned peer);
/* Handle NODE_MESSAGE_MOMENTS. INVALID: wrong size. */
MUST_CHECK enum status keeper_message(struct node *node, unsigned peer,
                                      const struct peers_message *message);

/* -- fetch.c -- */
/* Ask a peer for an image that this disk lacks, if that is due. */
void keeper_fetch_tick(struct node *node);
/* The fetch of the restore point has ended for lack of room on this disk. */
void keeper_fetch_lacks_room(struct node *node, uint32_t number);
/* A peer has other images now, so earlier failures do not delay the next request. */
void keeper_fetch_offers_changed(struct node *node);

/* -- management.c -- */
struct node_answer;
/* The line `history` of the status. */
void keeper_say_status(const struct node *node, const struct node_answer *answer);
/* Answer a line that begins with the word `moments` or `rewind`. `text` is overwritten. */
void keeper_command(struct node *node, const struct node_answer *answer, char *text);

#endif
