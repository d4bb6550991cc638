/* Probes the liveness and latency of this node's disk.
 *
 * Every DISK_WATCH_MS, even when idle, it writes and flushes one unused block. So nodes can compare
 * their disks, and a dead disk is found before it is needed. Stalls of the node itself do not
 * count. replicate/node/disk/health.c makes the comparison with peers.
 *
 * Bounds: one pending request, and the last DISK_WATCH_SAMPLES latencies. A hung disk keeps that
 * request for ever, at no further cost. */
#ifndef EIDOLON_REPLICATE_DISK_WATCH_H
#define EIDOLON_REPLICATE_DISK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/awake.h"
#include "include/machine.h"

enum {
    /* With DISK_SILENT_MS, this bounds the time until failover from a dead disk. Two small writes a
     * second are less than a gigabyte a day. */
    DISK_WATCH_MS = 500,
    /* After this long a disk counts as unresponsive. A flush on a busy host has taken 700 ms. */
    DISK_SILENT_MS = 1000,
    /* A disk is slow at this multiple of the peers' median latency, but never below the minimum. */
    DISK_SLOW_FACTOR = 100,
    DISK_SLOW_MS_MIN = 10,
    /* A disk that clients notice is named at a far lower multiple, and of the fastest peer's
     * latency, as most disks may be slow. Disks that share a busy host are slow alike. */
    DISK_LAG_FACTOR = 10,
    DISK_LAG_MS_MIN = 100,
    /* It counts as slow only if so many probes in a row were, which take over two seconds: the
     * node's own short stalls count as the disk's time. */
    DISK_WATCH_SAMPLES = 5,
};

/* Numbers are part of the protocol. */
enum disk_health { DISK_HEALTH_OK, DISK_HEALTH_SLOW, DISK_HEALTH_SILENT, DISK_HEALTH_REFUSING };

struct disk_watch {
    const struct machine *machine;
    uint8_t *block;
    struct block_request request;
    bool under_way, refused; /* refused: the last write or flush failed */
    bool answered;           /* not yet reported by disk_watch_tick */
    uint64_t next_ns;        /* machine time */
    struct awake awake;
    uint64_t begun_ns;  /* start of the pending probe, by `awake` */
    uint64_t waited_ns; /* its age; 0: none is pending */
    uint64_t samples[DISK_WATCH_SAMPLES];
    uint32_t count, at;
};

/* `machine` is borrowed for ever. NO_MEMORY: the block cannot be allocated. */
MUST_CHECK enum status disk_watch_create(struct disk_watch *watch, const struct machine *machine);
/* Cheap unless something is due. True: the health may have changed. */
bool disk_watch_tick(struct disk_watch *watch);
/* When disk_watch_tick is due next. */
uint64_t disk_watch_deadline_ns(const struct disk_watch *watch);

/* The median of the recent latencies, including the pending probe once it exceeds that. 0:
 * unknown. */
uint64_t disk_watch_median_ns(const struct disk_watch *watch);
/* `others_ns`: the median of the other nodes' disks; 0: not known, so that none is slow. */
enum disk_health disk_watch_health(const struct disk_watch *watch, uint64_t others_ns);
/* Does it lag behind the fastest other disk? 0: that is not known. If it `has_lagged`, the limits
 * are halved, so that the answer does not flap. */
bool disk_watch_lags(const struct disk_watch *watch, uint64_t fastest_ns, bool has_lagged);

#endif
