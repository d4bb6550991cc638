/* The keeper: what a node does for the moments of its cluster. Part of struct node
 * (replicate/node/node_internal.h), called from the event loop only.
 *
 * Owns the list as of the last applied entry, what peers have told of their disks, and on the host
 * the one request that is under way.
 *
 * Promises: all nodes keep a moment at the same place of the log, as a checkpoint, which is not given
 * up for a busy world. All go back at the same place, to the same digest (ONE-STORY); one that lacks
 * the image takes its leader's checkpoint. The host asks for that only while most nodes have the image
 * (DURABLE), and when it has read it. Without moments nothing is sent or written. */
#ifndef EIDOLON_REPLICATE_KEEPER_H
#define EIDOLON_REPLICATE_KEEPER_H

#include "consensus/group_entry.h"
#include "consensus/peers.h"
#include "replicate/node/keeper_crash.h"
#include "replicate/node/node.h"
#include "replicate/store/store_moments.h"

/* NODE_MESSAGE_MOMENTS: what the sender's disk has. */
struct keeper_report {
    uint64_t plain_index; /* up to here it has no trace of moments (format 2); 0: it has some */
    /* Of the images, then zeros. They ascend, but a leader lists the target of a rewind last, and
     * twice if there is room. Older releases read them as a set. */
    uint32_t numbers[MOMENTS_MAX];
};

/* An image that this disk lacks, and a peer that has it. */
struct keeper_offer {
    unsigned peer;
    uint32_t moment;
};

struct keeper_fetch {
    uint32_t urgent;           /* the target of a rewind, if this disk lacks it; else 0 */
    uint32_t asks;             /* since the last one that brought pages */
    uint64_t brought;          /* pages and images until then */
    uint64_t ask_ns;           /* when the next offer is tried */
    struct keeper_offer offer; /* the last one that was tried */
    uint64_t yields;           /* as catchup_facts had them then */
    uint64_t resume_ns;        /* when it may be tried again, if it has yielded */
};

/* Of the entry that takes the world back, while it is offered again and again. */
enum keeper_back {
    BACK_NONE,
    BACK_READING, /* the image is loaded and verified */
    BACK_WRITING, /* it becomes the checkpoint */
    BACK_LACKING, /* the disk does not have it */
};

enum request_kind { REQUEST_NONE, REQUEST_KEEP, REQUEST_DROP, REQUEST_TRIM, REQUEST_REWIND };
/* Table in keeper_host.c. */
enum rewind_step { REWIND_CHECK, REWIND_KEEP, REWIND_KEPT };

struct keeper_request {
    enum request_kind kind;
    enum rewind_step step;
    uint64_t token;       /* 0: nobody asked, or it needs none */
    uint64_t asked_ns;    /* last */
    struct moment moment; /* KEEP: kind and name */
    uint32_t number;      /* REWIND; DROP, where 0 is all without a name */
    uint32_t present;     /* REWIND_KEPT: its moment */
    bool has_room;        /* for the present; checked in this step */
};

/* Somebody reads a restore point on the disks. */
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

    uint32_t keeping;  /* the checkpoint under way is this moment's; 0: nobody's */
    uint32_t unkept;   /* the last one that this node failed to keep */
    uint32_t verified; /* this host has just read that one */
    bool waits;        /* an entry, for the store */
    enum keeper_back back;
    uint64_t rescue_ns; /* BACK_LACKING: when it asks again */
    unsigned rescuer;

    struct keeper_request request;
    bool submitted; /* an entry of this host is not applied yet */
    bool holds;     /* freezes and checkpoints wait for it */
    uint64_t every_ms, look_ns;
    uint64_t failed_token;
    enum status failure;
    const char *failure_reason;

    bool speaks; /* moments were heard of in this life */
    uint64_t stamp;
    uint32_t targets[MACHINE_PEERS_MAX + 1]; /* of a rewind on each node, this one too; 0: none */
    struct keeper_report own, reports[MACHINE_PEERS_MAX + 1];
    bool told[MACHINE_PEERS_MAX + 1], heard[MACHINE_PEERS_MAX + 1];
    struct keeper_fetch fetch;
    struct keeper_crash crash;

    struct keeper_reader readers[MOMENTS_READERS_MAX];
    uint32_t lost[MOMENTS_MAX]; /* those that an event has called lost, then zeros */
};

/* -- keeper_apply.c: every node -- */
/* The image is read anew from the checkpoint: so is the list. */
void keeper_restart(struct node *node);
/* A committed entry of MOMENT_LIST_WORLD. BUSY: offer it again. CORRUPT: it does not open. INVALID,
 * UNKNOWN_VERSION: it cannot be applied. */
MUST_CHECK enum status keeper_apply(struct node *node, uint64_t index, uint64_t term,
                                    const struct group_entry *entry, const uint8_t *body);
/* Must any other committed entry wait, as it would make the running checkpoint fail? */
bool keeper_delays(const struct node *node, const struct group_entry *entry);
/* What the moments take is not known yet: the list has changed lately. */
bool keeper_counts(const struct node *node);
/* No other checkpoint may begin now. */
bool keeper_needs_store(const struct node *node);
/* Somebody waits for the checkpoint under way. */
bool keeper_hurries(const struct node *node);
/* Before the world's tick. */
void keeper_tick(struct node *node);
uint64_t keeper_deadline_ns(const struct node *node);

/* -- keeper_host.c -- */
/* Ask for something, or again. OK: it is taken or done already, as the list tells. BUSY: another one
 * is under way. Otherwise it is refused, or has failed since it was asked for: *reason says why. */
MUST_CHECK enum status keeper_ask(struct node *node, const struct keeper_request *request,
                                  const char **reason);
void keeper_host_tick(struct node *node);
/* This node no longer leads, or the world goes back: the request is over. */
void keeper_host_end(struct node *node);

/* -- keeper_room.c -- */
struct moment_uses keeper_uses(const struct node *node);
/* Protect `number` for MOMENTS_HOLD_MS, for the reader `token`; 0 ends its hold. If all places are
 * taken, the hold that was renewed longest ago ends. */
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
/* Have all nodes reported that they lack it? */
bool keeper_is_lost(const struct node *node, const struct moment *moment);
/* An event for each named or undo point that has become lost. For the leader. */
void keeper_report_losses(struct node *node);
/* The event "restore point NUMBER (NAME) `what`". */
void keeper_event(const struct node *node, const struct moment *moment, const char *what);

/* -- keeper_peers.c -- */
/* Is the image on the disk of node `number`, which is this one or linked to it? */
bool keeper_node_holds(const struct node *node, unsigned number, uint32_t moment);
unsigned keeper_holders(const struct node *node, uint32_t moment);
/* Could an older release use this node's disk? And those of all nodes? */
bool keeper_disk_plain(const struct node *node);
bool keeper_all_plain(const struct node *node);
/* A linked node that knows no moments; 0: there is none. */
unsigned keeper_older_node(const struct node *node);
void keeper_peers_tick(struct node *node);
/* The link to `peer` has begun or ended. */
void keeper_peer_changed(struct node *node, unsigned peer);
/* INVALID. */
MUST_CHECK enum status keeper_message(struct node *node, unsigned peer,
                                      const struct peers_message *message);

/* -- keeper_fetch.c -- */
/* Ask a peer for an image that this disk lacks, if that is due. */
void keeper_fetch_tick(struct node *node);
/* A peer has other images now, so earlier failures do not delay the next request. */
void keeper_fetch_offers_changed(struct node *node);

/* -- keeper_management.c -- */
struct node_answer;
/* The line `history` of the status. */
void keeper_say_status(const struct node *node, const struct node_answer *answer);
/* Answer a line that begins with the word `moments` or `rewind`. `text` is overwritten. */
void keeper_command(struct node *node, const struct node_answer *answer, char *text);

#endif
