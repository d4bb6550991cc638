/* What the files of replicate/node share. Nobody else includes this. */
#ifndef EIDOLON_REPLICATE_NODE_INTERNAL_H
#define EIDOLON_REPLICATE_NODE_INTERNAL_H

#include "consensus/group.h"
#include "consensus/peers.h"
#include "consensus/release_hello.h"
#include "crypto/identity.h"
#include "crypto/seal.h"
#include "replicate/catchup/catchup.h"
#include "replicate/limits.h"
#include "replicate/node/disk/watch.h"
#include "replicate/node/restore_points/access.h"
#include "replicate/node/restore_points/keeper.h"
#include "replicate/node/node.h"
#include "replicate/node/node_agreement.h"
#include "replicate/node/health/node_arp.h"
#include "replicate/node/health/node_blocked.h"
#include "replicate/node/health/node_conditions.h"
#include "replicate/node/node_cores.h"
#include "replicate/node/disk/retry.h"
#include "replicate/node/node_features.h"
#include "replicate/node/health/node_health.h"
#include "replicate/node/health/node_links.h"
#include "replicate/node/node_locks.h"
#include "replicate/node/node_members.h"
#include "replicate/node/health/node_memory.h"
#include "replicate/node/clock/node_outage.h"
#include "replicate/node/node_paging.h"
#include "replicate/node/node_placement.h"
#include "replicate/node/node_site.h"
#include "replicate/node/node_soundness.h"
#include "replicate/node/roster/roster.h"
#include "replicate/node/clock/node_wall_clock.h"
#include "replicate/node/health/repair.h"
#include "replicate/store/store.h"
#include "replicate/world/clock/clocks.h"
#include "replicate/world/world_cores.h"
#include "replicate/world/world_paging.h"
#include "replicate/world/epoch/world_slices.h"

/* A planned move, as the node that hosted sees it (table in node_move.c). */
enum move_state { MOVE_IDLE, MOVE_APPROACHING, MOVE_DRAINING, MOVE_TRANSFERRING, MOVE_AWAY, MOVE_DONE, MOVE_FAILED };

struct move {
    enum move_state state;
    unsigned target;
    uint64_t started_ns;
    uint64_t paused_ns;               /* when the world was stopped for the present try */
    uint64_t stopped_ns;              /* how long the world stood still, once DONE */
    unsigned successor;               /* the node that has resumed the world; 0: none yet */
    bool resumed_early;               /* the target said that it resumed the world; this node still led */
    char reason[120];
};

/* The measurement that the management port asked for (node_probe.c). */
enum probe_kind {
    PROBE_ENTRY,
    PROBE_FLUSH,
    PROBE_FAULT,
    PROBE_COPY,
    PROBE_COMPARE,
    PROBE_HASH,
    PROBE_SEAL,
    PROBE_OPEN,
    PROBE_MEMCPY,
    PROBE_MEMCMP,
    PROBE_CLOCK,
    PROBE_ECHO,
    PROBE_STREAM,
    PROBE_WRITE,
    PROBE_BULK,
    PROBE_READ,
    PROBE_GAP,
    PROBE_KINDS,
};
enum probe_state { PROBE_NONE, PROBE_RUNNING, PROBE_DONE, PROBE_FAILED };

struct probe {
    enum probe_state state;
    enum probe_kind kind;
    uint32_t samples;                 /* wanted */
    uint64_t number;                  /* of the echo under way; 0: none */
    uint64_t last_number;             /* never used again, so that a late answer is nobody's */
    unsigned peer;
    uint32_t sent;                    /* messages of the stream under way */
    uint32_t outstanding;             /* writes and flushes under way at the disk */
    bool failed;                      /* one of them */
    uint64_t read_offset;
    uint64_t began_ns;
    uint64_t checksum;                /* so that no compiler leaves the work out */
    struct histogram times;
    struct block_request requests[NODE_PROBE_REQUESTS];
    uint8_t nonce[SEAL_NONCE_BYTES]; /* reused, as the result goes nowhere */
    uint8_t tag[16];                  /* of the sealed page that is opened */
    uint8_t *pages;                   /* PROBE_PAGES; reserved at creation */
};

/* What a node tells of its disk, and what is known of a peer's. */
struct node_disk_message {
    uint32_t health, reserved;
    uint64_t median_ns;
};
struct node_disk_report {
    uint64_t at_ns;                   /* 0: never */
    enum disk_health health;
    uint64_t median_ns;
};

/* What this node knows of time (node_clock.c). */
struct node_clock {
    struct clocks clocks;
    struct node_wall_clock wall;
    struct clock_span hardware;       /* real time by the hardware clock, over our machine time */
    struct clock_span server;         /* the same by the time server */
    uint64_t server_heard_ns;         /* machine time; 0: never */
    uint8_t server_address[4];
    uint16_t server_port;             /* 0: there is none */
    enum machine_time_refusal server_refusal; /* what it said last */
    uint64_t read_due_ns, tell_due_ns;
    bool hosts;                       /* this node did, at the last tick */
    unsigned followed;                /* the last leader whose clocks it took, or itself; 0: none */
    bool agreed;                      /* in this life most nodes were heard */
    uint32_t tells;                   /* of this node's clocks in their turn, before that */
};

/* What was told of, and what was not yet (node_events.c). */
struct node_events {
    uint64_t looked_ns;
    uint64_t started_ms;                 /* time of day */
    unsigned leader;                     /* who ran the world last; 0: not known */
    uint64_t detections;                 /* of silent leaders, when that was so */
    uint64_t leaderless_since_ns;        /* 0: a leader is known */
    bool lost[MACHINE_PEERS_MAX + 1];    /* by node number */
    bool joining[MACHINE_PEERS_MAX + 1]; /* without a vote yet */
    node_set replaced;                   /* group_replaced_voters */
    bool is_new[MACHINE_PEERS_MAX + 1];  /* added since this node started */
    bool majority_seen, alone;
    uint64_t majority_ns;                /* when one was heard last */
    bool world_stopped;
    uint32_t takeovers;                  /* by this node, in this life; the last one: */
    unsigned takeover_from;
    uint64_t takeover_ms;                /* time of day */
    uint64_t takeover_waited_ms;
};

struct node {
    const struct machine *machine;
    const struct boot_config *boot;
    struct seal_keys keys;
    struct identity identity;
    struct store *store;
    struct world *world;
    struct peers *peers;
    struct group *group;
    struct catchup *catchup;
    uint64_t started_ns;
    struct release_hello release;     /* what this node tells of itself */
    uint32_t last_capabilities[MACHINE_PEERS_MAX + 1]; /* of each peer; 0: not met in this boot */

    enum store_disk disk;
    char disk_reason[320];
    uint64_t damaged_id;              /* what the hello shows while the corrupt disk awaits its repair; 0: it does not */
    char last_words[NODE_LAST_WORDS_BYTES];
    const struct boot_first *first;   /* NULL: this is no first start */
    uint64_t leaving_ns;              /* since when; 0: it stays */
    uint64_t leave_asked_ns;          /* when somebody wanted it last */

    bool filling;                     /* the image is not yet the checkpoint's */
    bool rebased;                     /* ... only its fixed pages are lacking */
    struct checkpoint loading;        /* ... of this one; an install may end meanwhile */
    bool fill_waits;                  /* for the disk */
    uint64_t filling_since_ns;
    bool leading;                     /* the group says: lead; the world resumes when the image is filled */
    bool restarting;                  /* machine->restart was called: nothing is done any more */

    /* The epoch being assembled from its parts (standby). */
    uint64_t assembly_epoch;
    uint32_t assembly_parts, assembly_next;
    size_t assembly_bytes;
    bool assembly_reads;              /* it is complete, and its pages are being read */
    uint64_t assembly_open_ns;        /* spent opening its parts' seals */
    struct histogram open_times;      /* the same, of epochs that were applied */
    struct checkpoint assembly_start; /* only what the group says of it: the last entry before its first part */
    uint64_t slices_index;            /* it is applied in slices: the next entry to read; else 0 */
    struct world_slices slices;

    uint64_t keep_until_ns;           /* the checkpoint that somebody reads on the disk; 0: nobody does */
    bool checkpoint_wanted;
    uint64_t checkpoint_work_ns;      /* epochs_work_ns when the last one began */
    uint64_t checkpoint_retry_ns;

    struct node_roster roster;
    node_set members;                 /* of that */
    struct node_locks locks;
    struct node_paging paging;
    struct keeper keeper;
    struct node_access access;
    struct repair repair;
    struct node_blocked blocked;
    struct move move;
    struct probe probe;

    struct disk_watch disk_watch;
    enum disk_health disk_health;
    struct node_disk_report disk_reports[MACHINE_PEERS_MAX + 1];
    uint64_t disk_told_ns; /* when it was told last */

    struct node_arp arp;
    struct node_links links;
    struct node_placement placement;
    struct node_site site;
    struct node_soundness soundness;
    struct node_features features;
    struct node_clock clock;
    struct node_outage outage;
    struct node_cores cores;
    struct node_events events;
    struct node_conditions conditions;
    struct node_health health;
    struct node_disk_retry disk_retry;
    struct node_memory memory;
    struct node_agreement agreement;
};

void node_log(const struct node *node, enum log_level level, const char *format, ...) __attribute__((format(printf, 3, 4)));
void node_restart(struct node *node, const char *why);
/* False: it is restarting, has halted, or cannot use its disk. */
bool node_takes_part(const struct node *node);
uint64_t node_now_ns(const struct node *node);
/* The number of the node that leads the group, as far as is known here; 0: none. */
unsigned node_leader(const struct node *node);
/* node_peers.c */
struct peers_events node_peers_events(struct node *node);
/* The capabilities that every node of the cluster has now; none while a voter is away (consensus/release_hello.h). */
uint32_t node_capabilities(const struct node *node);
/* Those of one peer; none while it is not linked. */
uint32_t node_peer_capabilities(const struct node *node, unsigned peer);
/* Write with AEGIS unless this node or a connected peer lacks AES-NI. Call it when the disk is open,
 * and when a peer has connected. */
void node_choose_cipher(struct node *node);
/* node_disk.c */
#define NODE_WRITE_FAILED "a write failed, as on a full host: the node restarts when it succeeds"
void node_open_disk(struct node *node);
/* The disk is damaged, `damage` says where: take no part and leave it as it is, until a leader says that a majority does without this node. */
void node_await_repair(struct node *node, const char *damage);
/* The same for an intact disk. */
void node_await_rejoin(struct node *node, const char *why);
bool node_awaits_repair(const struct node *node);
/* That leader has a majority without this node. If it has all that the disk holds, erase the disk and restart. */
void node_repair(struct node *node, const struct peers_greeting *leader);
/* Raises and clears CONDITION_DIVERGED. */
void node_divergence_tick(struct node *node);
/* Take no part any more until this node is started again, and leave the disk as it is: `format` says why. */
void node_lacks_memory(struct node *node);
void node_stand_aside(struct node *node, enum store_disk disk, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The same without an event, whatever the state was. The caller sets `disk_reason`. */
void node_withdraw(struct node *node, enum store_disk disk);
/* The image is what the checkpoint says: its frames are dropped, and its fixed pages read. */
void node_begin_filling(struct node *node);
void node_fill_step(struct node *node);
/* node_checkpoint.c */
void node_want_checkpoint(void *node); /* group_ops, catchup_config */
/* Begin one of the last committed epoch, with `moments`. `checkpoint` says where in the log, and is completed. As store_checkpoint_begin. */
MUST_CHECK enum status node_checkpoint_begin(struct node *node, struct checkpoint *checkpoint, const struct moment_list *moments);
/* A checkpoint found no room: give up the least valuable thing, but no restore point above rank
 * `last`. False: there is nothing to give up. */
bool node_make_room(struct node *node, enum moment_rank last);
/* Will the world soon have to wait for one? */
bool node_checkpoint_is_urgent(const struct node *node);
void node_checkpoint_tick(struct node *node);
/* node_management.c: lines of an answer. */
struct node_answer {
    node_answer_fn *line;
    void *context;
};
void node_say(const struct node_answer *answer, const char *format, ...) __attribute__((format(printf, 2, 3)));
void node_fail(const struct node_answer *answer, enum status status, const char *reason);
const char *node_member_word(const struct group_member_facts *member);
void node_fail_not_host(const struct node *node, const struct node_answer *answer);
/* node_keep.c */
/* Keep a checkpoint of `epoch` or later for NODE_KEEP_MS. *kept: its epoch; 0: it is not there yet. BUSY: catch-up needs the store. */
MUST_CHECK enum status node_keep_checkpoint(struct node *node, uint64_t epoch, uint64_t *kept);
void node_keep_nothing(struct node *node);
void node_keep_tick(struct node *node);
/* node_clock.c */
void node_clock_init(struct node *node);
void node_clock_tick(struct node *node);
/* Ask this time server from now on; port 0: none. False: this machine can ask nobody. */
bool node_clock_use_server(struct node *node, const uint8_t address[4], uint16_t port);
/* Where this node has its real time from. */
enum clock_source node_clock_source(const struct node *node);
/* As world_ops.first_time. */
bool node_clock_first_time(struct node *node, uint64_t *wall_ns);
/* The world learns what real time is now. */
void node_clock_steer(struct node *node);
/* This node's own time of day, whatever others say; 0: it has none. */
uint64_t node_clock_own_ns(const struct node *node);
/* The same by its hardware clock alone. */
uint64_t node_clock_hardware_ns(const struct node *node);
void node_clock_tell_all(struct node *node);
void node_clock_peer_up(struct node *node, unsigned peer);
void node_clock_peer_down(struct node *node, unsigned peer);
/* INVALID. */
MUST_CHECK enum status node_clock_message(struct node *node, unsigned peer,
                                          const struct peers_message *message);
uint64_t node_clock_deadline_ns(const struct node *node);
/* node_events.c */
/* Tell a person what happened: a marked line of the log (include/event.h). Returns the time of day
 * that it has, in ms. */
uint64_t node_event(const struct node *node, enum log_level level, const char *kind,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));
void node_events_start(struct node *node);
/* The world runs here from now on. */
void node_events_resumed(struct node *node);
void node_events_tick(struct node *node);
/* node_apply.c: the group's callbacks. */
struct group_ops node_group_ops(struct node *node);
/* node_move.c */
int64_t node_move_request(struct node *node, uint64_t target);
/* Why the roster keeps the world from node `target`, which is any number. NULL: it does not. */
const char *node_move_refusal(const struct node *node, uint64_t target);
void node_move_tick(struct node *node);
void node_move_lost(struct node *node);
void node_move_resumed(struct node *node, unsigned peer);
/* RESUMED or FRAME. INVALID: it has the wrong size. */
MUST_CHECK enum status node_move_message(struct node *node, unsigned peer, const struct peers_message *message);
/* Has the world just moved away, so that its frames are passed on? */
bool node_move_takes_frames(const struct node *node);
uint64_t node_move_deadline_ns(const struct node *node);
/* disk/health.c */
const char *node_disk_health_word(enum disk_health health);
/* Has `peer` reported on its disk lately? */
bool node_disk_reported(const struct node *node, unsigned peer);
/* The median of what the other nodes' disks take; 0: not known. */
uint64_t node_disk_others_ns(const struct node *node);
/* Has `peer` told lately that its disk is not well? */
bool node_disk_unwell(const struct node *node, unsigned peer);
void node_disk_health_tick(struct node *node);
uint64_t node_disk_health_deadline_ns(const struct node *node);
/* INVALID. */
MUST_CHECK enum status node_disk_message(struct node *node, unsigned peer, const struct peers_message *message);
/* node_probe.c */
MUST_CHECK enum status node_probe_create(struct node *node);
/* UNSUPPORTED: this machine cannot measure that. NOT_FOUND: no such probe. INVALID: the number of samples. BUSY: one is under way. */
MUST_CHECK enum status node_probe_begin(struct node *node, const char *name, uint64_t samples);
void node_probe_tick(struct node *node);
uint64_t node_probe_deadline_ns(const struct node *node);
void node_probe_peer_down(struct node *node, unsigned peer);
/* A peer asks for its number back, or sends ours. INVALID. */
MUST_CHECK enum status node_probe_message(struct node *node, unsigned peer, const struct peers_message *message);
const char *node_probe_name(enum probe_kind kind);
uint32_t node_probe_batch(enum probe_kind kind);

#endif
