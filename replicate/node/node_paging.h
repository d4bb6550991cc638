/* The node's part of paging: background prefetch, the lists of warm pages, and the handling of
 * unreadable pages. Private to replicate/node. */
#ifndef EIDOLON_REPLICATE_NODE_PAGING_H
#define EIDOLON_REPLICATE_NODE_PAGING_H

#include "consensus/peers.h"
#include "replicate/limits.h"

struct node;

struct node_paging {
    /* The warm pages: on a leader the list last sent, else those to read from `warm_next` on. */
    uint32_t warm[WARM_PAGES_MAX];
    uint32_t warm_count, warm_next;
    bool wants_stored_list;
    bool is_asked; /* by a follower, since `told_ns` */
    uint64_t told_ns;
    uint64_t reported_sums[MACHINE_PEERS_MAX + 1]; /* of the list that a peer has; [0]: the store */

    uint32_t preload_next; /* page; UINT32_MAX: all were tried */
    uint64_t step_ns;      /* no background step before this */
    uint64_t step_reads;   /* the image's reads after the last one */
    bool step_waits;       /* for the disk */
    uint64_t last_index;   /* of the log, at the last step */
    uint64_t appended_ns;  /* when a step last found that changed */
    bool yields;           /* to commits, in this step */
};

/* The image has been loaded: read the warm pages, and then all others if they fit. */
void node_paging_start(struct node *node);
/* Not while the node is filling. */
void node_paging_tick(struct node *node);
uint64_t node_paging_deadline_ns(const struct node *node);
/* NODE_MESSAGE_WARM: no header; the body is page numbers of 32 bits. A follower sends an empty one
 * to ask for the list. INVALID. */
MUST_CHECK enum status node_paging_message(struct node *node, unsigned peer,
                                           const struct peers_message *message);
void node_paging_peer_down(struct node *node, unsigned peer);
/* Handle a required `page` whose read failed with CORRUPT or IO_ERROR. */
void node_paging_fail(struct node *node, uint32_t page, enum status status);
/* Withdraw this node from the cluster, as its frame pool is too small. */
void node_paging_lacks_frames(struct node *node);

#endif
