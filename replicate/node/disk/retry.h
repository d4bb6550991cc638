/* A node whose disk has refused a write restarts by itself when that write succeeds, as it does
 * once a full host has space again. The restart recovers the log and the store as after a crash.
 *
 * A disk that keeps refusing causes no restart. If one fails again soon after each restart, the
 * pause before the next doubles; the restart reason carries the count to the next boot. */
#ifndef EIDOLON_REPLICATE_NODE_DISK_RETRY_H
#define EIDOLON_REPLICATE_NODE_DISK_RETRY_H

#include <stdint.h>

enum {
    DISK_RETRY_S = 2,
    DISK_RETRY_DOUBLINGS_MAX = 11, /* more than an hour */
    DISK_RETRY_STEADY_S = 600,     /* a disk that has worked for so long begins a new count */
};

struct node;

struct node_disk_retry {
    uint64_t due_ns;   /* 0: the disk has not failed */
    unsigned restarts; /* in a row, before this boot */
};

void node_disk_retry_tick(struct node *node);
uint64_t node_disk_retry_deadline_ns(const struct node *node);

#endif
