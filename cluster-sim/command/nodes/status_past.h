/* What `status` tells of a node's past and of the world's memory: since when it is up, how often it
 * took the world over, and the cluster's last backup. Counts begin anew with the node; `events` has
 * the rest. */
#ifndef EIDOLON_COMMAND_STATUS_PAST_H
#define EIDOLON_COMMAND_STATUS_PAST_H

#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"

struct cluster_status;

/* Times of day are in ms since 1970; 0: never, or not known. */
struct node_past {
    bool reported; /* by a release that does */
    uint64_t up_since_ms;
    uint64_t takeovers;
    uint64_t takeover_ms; /* the last one */
    uint64_t takeover_waited_ms;
    unsigned takeover_from;
    uint64_t memory_used, memory_bytes; /* of the world */
    uint64_t memory_room;               /* that the node has for it; 0: it does not tell */
    uint64_t disk_bytes, free_bytes;    /* that it uses, 0 if it does not tell; of its page store */
    unsigned lost_points, oldest_lost;  /* named and undo points on no disk; the first's number */
};

/* A line of a node's `status` (include/management.h); others are ignored. */
void status_past_take(struct node_past *past, const char *line);

/* The node that made the last takeover known of; 0: there was none. */
unsigned status_past_last(const struct cluster_status *status);

/* Print members of the node's object, and of the cluster's. */
void status_past_print_node(const struct node_past *past, bool answered);
void status_past_print(const struct cluster_status *status);

/* When the machine of `node` heard of a backup last. Note: now. On one machine that is node 1's. */
uint64_t status_past_backup_ms(unsigned node);
void status_past_note_backup(unsigned node);

#endif
