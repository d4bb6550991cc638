/* What the files of roster.h share. */
#ifndef EIDOLON_REPLICATE_NODE_ROSTER_PRIVATE_H
#define EIDOLON_REPLICATE_NODE_ROSTER_PRIVATE_H

#include "consensus/group_roster.h"
#include "crypto/roster.h"
#include "replicate/node/node_internal.h"
#include "replicate/roster/lineage.h"
#include "replicate/roster/roster_broadcast.h"
#include "replicate/roster/roster_disk.h"

struct lineage_state {
    struct lineage_record record; /* zeros: this node has no notices */
    uint64_t sent_ns, due_ns;     /* of the last broadcast, and the next */
    uint64_t check_due_ns;
    /* Until when a node of an earlier lineage counts as heard. Anybody can cause that. */
    uint64_t heard_until_ns[ROSTER_NODES_MAX + 1];
};

/* Aligned to a disk block. */
struct roster_state {
    /* Too large for the stack. Nothing in it lasts from one use to the next. */
    union {
        struct roster_disk disk;
        struct roster_secrets secrets[2];
        uint8_t entry[ROSTER_BYTES];
    } scratch;
    struct roster current;  /* zeros at generation 0 */
    struct roster incoming; /* from the disk, the log or a link */
    struct roster proposal; /* from the management port */
    struct roster_broadcast broadcast;
    struct lineage_state lineage;
    uint64_t peer_generations[MACHINE_PEERS_MAX + 1]; /* as told on the present links */
    uint64_t proposed_until_ns;                       /* 0: the proposal does not wait */
    uint64_t submitted_term, submitted_generation, submitted_checksum;
    uint64_t refusal_due_ns; /* of the next event about a refused roster */
    bool was_on_disk;
};

/* The header of NODE_MESSAGE_ROSTER. Its body is the roster. */
struct roster_message {
    uint64_t generation;
    uint8_t tag[SEAL_TAG_BYTES]; /* seal_members of the body */
};

/* Check, store, pass on and use a committed roster that is not in `scratch`. False: it is refused.
 * The node may have halted in either case. */
bool node_roster_adopt(struct node *node, const struct roster *roster);

/* Send the current roster on all lanes. A lane that cannot take it ends. */
void node_roster_send_all(struct node *node);

/* Leader: have the proposal submitted, unless it is. Otherwise BUSY or REFUSED, with a reason. */
MUST_CHECK enum status node_roster_propose(struct node *node, char reason[REASON_BYTES_MAX]);

/* --- lineage.c --- */

/* Before the store is opened. The node may be suspended afterwards. */
void node_lineage_load(struct node *node);
/* Handle any broadcast. The node may be suspended afterwards. */
void node_lineage_receive(struct node *node, const void *data, size_t bytes);
void node_lineage_tick(struct node *node);
uint64_t node_lineage_deadline_ns(const struct node *node);
void node_lineage_report(const struct node *node, const struct node_answer *answer);
bool node_is_suspended(const struct node *node);

#endif
