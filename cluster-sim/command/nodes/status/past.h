/* Uptime, failovers, memory use and the last backup, for `status`. Counters reset when a node
 * restarts; `events` has the earlier history. */
#ifndef EIDOLON_COMMAND_STATUS_PAST_H
#define EIDOLON_COMMAND_STATUS_PAST_H

#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"

struct cluster_status;

/* Times of day are in ms since 1970; 0: never, or not known. */
struct node_past {
    bool reported; /* the node has sent the line `past` */
    uint64_t up_since_ms;
    uint64_t takeovers;
    uint64_t takeover_ms; /* time of the last failover to this node */
    uint64_t takeover_waited_ms;
    unsigned takeover_from;
    uint64_t memory_used, memory_bytes; /* of the world */
    uint64_t memory_room;               /* the node's capacity for it; 0: not reported */
    uint64_t disk_bytes, free_bytes;    /* disk used (0: not reported); free in its page store */
    /* How many restore points are on no disk, and the oldest one's number. Counts only named ones
     * and undo points, which are taken before a rewind, upgrade or the like (docs/backup.md). */
    unsigned lost_points, oldest_lost;
    uint64_t oldest_point_ms; /* of the restore points that are not lost */
    unsigned cold_point;      /* the old world of an unfinished cold reboot; 0: none */
};

/* The node that became leader in the last known failover; 0: none. */
unsigned status_past_last(const struct cluster_status *status);

/* Get the time of the last backup recorded for `node`; set it to now. Local clusters use their
 * first node. */
uint64_t status_past_backup_ms(unsigned node);
void status_past_note_backup(unsigned node, bool is_file);
/* Were all its recorded backups, if any, single files? Releases up to 0.14.1 did not say. */
bool status_past_has_only_files(unsigned node);
/* Keep that time when the directory of node `from` is removed. */
void status_past_move_backup(unsigned from, unsigned to);

#endif
