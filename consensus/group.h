/* One Raft group on this node: the raft library, its log on disk, term and vote, the messages, the members.
 *
 * Owns: the raft instance, the log region, the vote slots, the membership automaton (a blank or replaced node asks, the leader removes every
 * other id of that node number, adds the new one as standby, catches it up, promotes it, by itself), and the messages of types GROUP_MESSAGE_* on lane 0.
 * Does not own: the image, the page store, the transfer of pages (replicate/catchup): those hear of it through group_ops.
 *
 * Promises: what was reported persisted is flushed; term and vote are flushed before a message that depends on them leaves; messages go out before
 * the local flush is waited for; heartbeats never wait for the disk; while a flush is outstanding appends coalesce. Time given to the library
 * never goes back; each field of a peer's message is range-checked before raft_step. Nothing is recursive: callbacks below are called
 * from group_tick or an event function and must not call back into the group except where it says so.
 * Called by replicate/node, from the event loop only.
 *
 * Who binds what: the node owns struct peers; of struct peers_events (consensus/peers.h) it gives own_hello to group_own_hello, own_statement to
 * group_own_statement, accept to group_accept_hello, and up, down, refused and the messages of types GROUP_MESSAGE_* of lane 0 to group_peer_up, _down,
 * _refused and group_message. A blank disk and a disk whose superblock says `joining` make a group without configuration that waits to be admitted.
 * A new incarnation begins only after group_may_give_up: store_rejoin, then group_start again with the new superblock. */
#ifndef EIDOLON_CONSENSUS_GROUP_H
#define EIDOLON_CONSENSUS_GROUP_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/group_entry.h"
#include "consensus/limits.h"
#include "consensus/peers.h"
#include "crypto/seal.h"
#include "include/disk/boot_config.h"
#include "include/disk/format.h"
#include "include/machine.h"
#include "include/node_set.h"
#include "include/status.h"

struct group;

enum group_role { GROUP_FOLLOWER, GROUP_CANDIDATE, GROUP_LEADER, GROUP_JOINING };

struct group_ops {
    void *context;
    /* A committed entry of ours, in order, starting behind the checkpoint given at group_start or group_install; each index once, but that after `lost` the
     * first parts of an epoch that was committed only in part are offered again, with `own` false. Entry and body are
     * borrowed for the call. `own`: this node submitted it in its present leadership and holds its effect already. Return BUSY to have the same entry offered
     * again at a later group_tick (the image is still filling); anything else counts as taken. */
    enum status (*apply)(void *context, uint64_t index, uint64_t term, bool own, const struct group_entry *entry, const uint8_t *body);
    /* An incomplete run of parts before this point will never be completed (barrier of a new leader): discard what was assembled. */
    void (*discard_parts)(void *context);
    /* This node leads, its barrier is committed and everything before it was applied: it may resume the world. */
    void (*lead)(void *context, uint64_t term);
    /* This node no longer leads: undo everything that is not committed, now, before returning. Called before anything of the new leader is applied. */
    void (*lost)(void *context);
    /* The log passed its threshold: make a checkpoint when possible (asked again each tick until group_checkpoint_done). */
    void (*want_checkpoint)(void *context);
    /* Leader: the peer `raft_id` needs a snapshot (its next entry was cut). Start or continue the transfer of a manifest to it; the call is repeated while
     * it stays so. When the peer answers, replicate/catchup calls nothing here: the peer's own group sends the raft result. */
    void (*send_snapshot)(void *context, uint64_t raft_id);
    /* This incarnation must never vote again, `why` (borrowed) says why: await its repair (group_damaged_hello). The group has stopped by itself when
     * this is called; `lost` was called before if it led. Do not call group_start from inside. */
    void (*dismissed)(void *context, const char *why);
    /* The disk has lost something that this incarnation had promised to keep, `damage` (borrowed) says what: await its repair (group_damaged_hello). The group
     * has stopped by itself when this is called; `lost` was called before if it led. Do not call group_start from inside. */
    void (*damaged)(void *context, const char *damage);
};

struct group_config {
    const struct machine *machine;
    const struct boot_config *boot;
    struct peers *peers;
    const struct seal_keys *keys;
    struct group_ops ops;
};

/* What catch-up's manifest carries of raft's InstallSnapshot, and what the receiver hands to its own group when everything is durable. */
struct group_snapshot {
    uint64_t leader_id;     /* raft id */
    uint64_t term;          /* leader's term when it sent it */
    uint64_t last_index, last_term;
    uint64_t configuration_index;
    uint32_t member_count;
    uint32_t reserved;
    struct disk_member members[DISK_MEMBERS_MAX];
};

/* Reserve everything. machine, boot, peers and keys are borrowed for ever; `peers` may be created afterwards (group_set_peers), as each needs the other.
 * NO_MEMORY: the machine has not that much. */
MUST_CHECK enum status group_create(struct group **out, const struct group_config *config);
void group_set_peers(struct group *group, struct peers *peers);
/* Read vote slots and log (synchronous), then raise and flush the boot number: the group runs, and speaks, when that has completed (a later group_tick).
 * `superblock` (geometry, checkpoint, members, incarnation) is borrowed for the call. May be called again, for a new life after store_adopt.
 * BUSY: disk requests of the former life are still under way; call again later.  CORRUPT: a record that was durable is bad, `reason` says which; this
 * incarnation has ended, the caller awaits its repair.  STALE: the same after ops.dismissed.
 * IO_ERROR: the disk failed.  INVALID: the superblock's numbers cannot be. */
MUST_CHECK enum status group_start(struct group *group, const struct disk_superblock *superblock, char reason[REASON_BYTES_MAX]);
/* Only the reading of group_start, with the same results. A disk that is damaged elsewhere then knows which commits its repair must keep. */
MUST_CHECK enum status group_inspect(struct group *group, const struct disk_superblock *superblock, char reason[REASON_BYTES_MAX]);

/* -- events -- */
void group_tick(struct group *group);               /* due timers, completions that were delivered, applying in bounded steps */
/* What was submitted since goes to the disk now, not with the next group_tick. */
void group_write(struct group *group);
uint64_t group_deadline_ns(const struct group *group); /* when group_tick is due next; 0: at once */
/* The image that applying needs is still read from the disk, or is there (as at first): as long as it is missing this node leaves elections to others for a
 * while, takes no leadership that is handed over, and tells the leader so. */
void group_image_missing(struct group *group, bool missing);
/* The next entry cannot be applied without another node's help, until group_image_missing is called. As with a missing image; but this node stands for
 * election in the end, as its log may be the longest, and hands it on (group_give_way). */
void group_stuck(struct group *group);
/* Another node would be a better leader: this one leaves elections to others for a while, unless
 * their logs are too short to win. */
void group_stand_late(struct group *group, bool stands_late);
/* What a flush and a round trip take in this cluster, as measured; 0: unknown. A vote and a
 * transfer of the leadership get that much more time. Failure detection does not. */
void group_expect_delays(struct group *group, uint64_t flush_ns, uint64_t round_trip_ns);
/* Are all nodes dedicated (consensus/timers.h)? Call it before each group_tick. */
void group_set_dedicated(struct group *group, bool is_dedicated);
/* After what silence this node stands as a follower; whether late heartbeats have lengthened that. */
struct group_timeout {
    uint32_t ms;
    bool is_late;
};
struct group_timeout group_timeout(const struct group *group);
/* This node must not run the world: as with a missing image, but it may last. If it is elected all the same, the caller hands the leadership on. */
void group_cannot_lead(struct group *group, bool cannot);
/* Who last offered this node the leadership, and when. `from` 0: nobody has. */
struct group_handover {
    unsigned from;
    uint64_t at_ns;
};
struct group_handover group_last_handover(const struct group *group);
void group_own_hello(struct group *group, unsigned peer, struct peers_hello *hello);
/* What follows either hello: the standing of this disk (consensus/standing.h). Borrowed. */
struct peers_span group_own_statement(const struct group *group);
/* The hello of a node whose disk is damaged or dismissed, and whose group is stopped or never started. It shows an id that exists nowhere, and is never accepted: a leader
 * with a majority that does without this node refuses it with PEERS_REASON_REPAIR, everyone else with NOT_NOW. */
void group_damaged_hello(uint64_t raft_id, struct peers_hello *hello);
/* OK, or REFUSED with a reason: the peer shows an older disk than we have evidence of, its id was removed, its numbers cannot be, the two logs have
 * forked, or we have not started yet. Both lanes. A superseded copy is dismissed here. */
MUST_CHECK enum status group_accept_hello(struct group *group, unsigned peer, const struct peers_greeting *greeting, enum peers_reason *reason);
void group_peer_up(struct group *group, unsigned peer, const struct peers_greeting *greeting); /* lane 0 */
void group_peer_down(struct group *group, unsigned peer);                                  /* lane 0 */
void group_peer_refused(struct group *group, unsigned peer, const struct peers_greeting *greeting, enum peers_reason reason); /* any lane */
/* The peer of `greeting` has answered PEERS_REASON_REPAIR: may this disk be erased? `is_lossy`: the cluster then lacks what this node committed alone. */
bool group_may_give_up(struct group *group, const struct peers_greeting *greeting, bool *is_lossy);
/* The peers that were last seen with commits which exclude those of this node. */
node_set group_diverged(const struct group *group);
/* A message of a GROUP_MESSAGE_* type. INVALID: a field is out of its range.  CORRUPT: a sealed body does not verify.
 * REFUSED: its leader lacks a commit of this node. All end the channel. */
MUST_CHECK enum status group_message(struct group *group, unsigned peer, const struct peers_message *message);

/* -- leader -- */
/* Append one entry of ours; entry (complete, with tag and check) and body are copied. *index is its Raft index. NOT_LEADER: ops.lead was not called, or
 * ops.lost was. FULL: log memory, log region or LOG_ENTRIES_MAX is exhausted: wait for
 * commits or a checkpoint. BUSY: a transfer or a change is under way that refuses submissions: try again later. */
MUST_CHECK enum status group_submit(struct group *group, const struct group_entry *entry, const uint8_t *body, uint64_t *index);
/* Can `entries` entries of `bytes` body bytes in all be submitted from now on, whatever comes in between?
 * None then waits for a checkpoint. Parts of a large epoch may get FULL until earlier ones are
 * written and applied. */
bool group_room(const struct group *group, uint32_t entries, size_t bytes);
/* Hand leadership to `node`. The caller has stopped the world and everything is committed. Ends by ops.lost, or by group_transferring() turning false.
 * NOT_LEADER.  BUSY: a transfer is under way.  NOT_FOUND: the node is this one, or no voter. */
MUST_CHECK enum status group_transfer(struct group *group, unsigned node);
/* The same by a leader that cannot apply what is committed, so that ops.lead has not come. */
MUST_CHECK enum status group_give_way(struct group *group, unsigned node);
bool group_transferring(const struct group *group);

/* -- checkpoint and catch-up -- */
/* Is more than three quarters of the log in use, or half of the entries that a start may have to apply? Submissions soon have to wait for a checkpoint. */
bool group_log_nearly_full(const struct group *group);
/* To apply what lies behind the last checkpoint would take so long that the next one is due; false:
 * it would not. */
void group_checkpoint_due(struct group *group, bool due);
/* An entry that was answered with BUSY is offered again at the next group_tick, however soon. */
void group_offer_again(struct group *group);
/* From ops.apply: an entry behind the checkpoint, up to the one that is offered. *body is borrowed
 * until the next call, and the body that ops.apply got is no longer valid. EMPTY: it is none of
 * ours. BUSY: return that; the disk has not answered, or has failed. */
MUST_CHECK enum status group_read_again(struct group *group, uint64_t index,
                                        struct group_entry *entry, const uint8_t **body);
/* A checkpoint up to `index` is durable: take the library's snapshot and cut the log behind it, keeping what a transfer under way (hold) needs. */
void group_checkpoint_done(struct group *group, uint64_t index, uint64_t term);
/* A checkpoint up to `index` travels (pinned): keep what who takes it will need, the entry itself, for its term, and all that follow, as far as the log
 * still has them and within the bound of its region. 0: release. */
void group_hold_log(struct group *group, uint64_t index);
/* When an entry of the log came to this node, machine time; 0: not in this life. */
uint64_t group_appended_ns(const struct group *group, uint64_t index);
/* Index, term and configuration as of the last applied entry, for a checkpoint now. */
void group_applied(const struct group *group, uint64_t *index, uint64_t *term, uint64_t *configuration_index, struct disk_member *members, uint32_t *count);
/* False for a moment after `lost`: the last applied entry may be a part of an epoch that was undone, and is no place for a checkpoint. */
bool group_applied_whole(const struct group *group);
/* This follower has nothing to do, and all other voters are up, so commits rarely wait for it. */
bool group_can_pause(const struct group *group);
/* Leader: fields for a manifest of the checkpoint at (index, term, configuration). */
void group_snapshot_describe(const struct group *group, struct group_snapshot *out);
/* Do this node's commits exclude an entry of `term` at `index`? A checkpoint that ends with it is of another log. */
bool group_contradicts(const struct group *group, uint64_t index, uint64_t term);
/* Follower or joiner: everything of `snapshot` is durable in the page store and is now what the image is filled from. Restart the library behind it: what
 * the log has beyond is kept and applied from there, also what had been applied already. STALE: the log does not reach that far back any more.
 * INVALID: its numbers cannot be.  REFUSED: this node leads.  CORRUPT: what the log has beyond cannot be read back, or group_contradicts; ops.damaged, or
 * ops.dismissed, follows.  IO_ERROR: this node stands aside. */
MUST_CHECK enum status group_install(struct group *group, const struct group_snapshot *snapshot);

/* -- facts -- */
struct group_facts {
    enum group_role role;
    uint64_t raft_id, incarnation, boot_number;
    uint64_t term, commit_index, applied_index, last_index;
    uint64_t leader_id;       /* 0: unknown */
    bool voter;
    bool started;             /* false: the boot number is not durable yet, or the incarnation has ended */
    bool disk_failed;         /* a write of the log or the vote failed: this node stands aside until it is started again */
    bool majority;            /* leader: a majority was heard within the election timeout; else: a leader was */
    uint64_t log_bytes, log_bytes_max;
    uint64_t log_written_bytes, vote_written_bytes; /* handed to the disk since boot */
    uint64_t detections, detection_ns; /* how often this node stood for election; how long nothing was heard of a leader the last time */
    uint64_t held_ups, held_up_ns;     /* how often the node itself was held up, and for how long in all: no silence of others (consensus/awake.h) */
    /* How long ago the first entry came that is committed, as far as is known here, and not applied;
     * and the first that the disk does not have yet. 0: there is none. */
    uint64_t behind_ns, unwritten_ns;
    /* Of the entries that the log had when this node started: applied, and all. 0, 0: it is over. */
    uint64_t recovered, recovered_max;
    uint64_t replay_entries;           /* behind the last checkpoint: what the next start finds in the log */
};
void group_facts(const struct group *group, struct group_facts *out);
/* Those facts alone, for each round of the loop. */
bool group_disk_failed(const struct group *group);
uint64_t group_unwritten_ns(const struct group *group);
/* Has this node applied every commit from before some time? That is at most `age_ns` + `margin_ns`
 * ago. The margin allows for a leader that does not know yet that it is deposed. */
bool group_is_current(const struct group *group, uint64_t *age_ns, uint64_t *margin_ns);
struct group_member_facts {
    uint64_t raft_id;         /* 0: no id of this node number is in the configuration */
    uint32_t role;            /* enum disk_role */
    uint64_t match_index;     /* leader only */
    bool image_there;         /* leader only: and not far behind; it said so since its link came up */
    uint64_t behind_ns;       /* leader only: how long ago the first entry came that its disk lacks; 0: it has all; UINT64_MAX: not known */
    uint64_t heard_ns;        /* machine time; of the own node: now; 0: never */
    bool link;                /* of the own node: false */
};
void group_member(const struct group *group, unsigned node, struct group_member_facts *out);
void group_check(const struct group *group);

#endif
