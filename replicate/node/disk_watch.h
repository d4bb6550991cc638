/* Does this node's disk answer, and how fast?
 *
 * Owns one small write with its flush, to a block that nobody reads, made every DISK_WATCH_MS whether
 * the node works or not: so nodes can compare, and a disk that died while all was quiet is found
 * before somebody needs it. Time in which the node itself was held up does not count as the disk's.
 * Judges nothing by itself but what needs no comparison: replicate/node/node_disk_health.c has the
 * others' reports.
 *
 * Bounds: one request under way; the last DISK_WATCH_SAMPLES durations. A disk that never answers
 * keeps the request for ever, and costs nothing more. */
#ifndef EIDOLON_REPLICATE_DISK_WATCH_H
#define EIDOLON_REPLICATE_DISK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/awake.h"
#include "include/machine.h"

enum {
    /* With DISK_SILENT_MS: what a user waits for at most before the world leaves a dead disk. Two
     * small writes a second are less than a gigabyte a day. */
    DISK_WATCH_MS = 500,
    /* A disk that takes so long for a block does not answer. A flush of a busy host's disk was seen
     * to take 700 ms. */
    DISK_SILENT_MS = 1000,
    /* Times the median of the other nodes' disks: a slow disk. Below the second bound it slows
     * nobody down, however fast the others are. */
    DISK_SLOW_FACTOR = 100,
    DISK_SLOW_MS_MIN = 10,
    /* Of the last second; one that waits counts too. */
    DISK_WATCH_SAMPLES = 3,
};

/* Numbers are part of the protocol. */
enum disk_health { DISK_HEALTH_OK, DISK_HEALTH_SLOW, DISK_HEALTH_SILENT, DISK_HEALTH_REFUSING };

struct disk_watch {
    const struct machine *machine;
    uint8_t *block;
    struct block_request request;
    bool under_way, refused; /* refused: the last write or flush failed */
    bool answered;           /* and disk_watch_tick has not told */
    uint64_t next_ns;        /* machine time */
    struct awake awake;
    uint64_t begun_ns;  /* by `awake`: the request under way */
    uint64_t waited_ns; /* for it; 0: none is */
    uint64_t samples[DISK_WATCH_SAMPLES];
    uint32_t count, at;
};

/* NO_MEMORY: the machine has not that much. `machine` is borrowed for ever. */
MUST_CHECK enum status disk_watch_create(struct disk_watch *watch, const struct machine *machine);
/* Cheap unless something is due. True: there is something new to judge. */
bool disk_watch_tick(struct disk_watch *watch);
/* When disk_watch_tick is due next. */
uint64_t disk_watch_deadline_ns(const struct disk_watch *watch);

/* What the disk takes now: the median of the last samples, of which one that waits is one as soon as
 * it is longer than that. 0: not known yet. */
uint64_t disk_watch_median_ns(const struct disk_watch *watch);
/* `others_ns`: the median of the other nodes' disks; 0: not known, so that none is slow. */
enum disk_health disk_watch_health(const struct disk_watch *watch, uint64_t others_ns);

#endif
