/* Probes the liveness and latency of this node's disk.
 *
 * A probe writes and flushes one unused block. So nodes can compare their disks, and a dead disk is
 * found before it is needed. Stalls of the node itself do not count. replicate/node/disk/health.c
 * makes the comparison with peers.
 *
 * Probes wear the disk. So they come every DISK_WATCH_MS only while there is doubt: at the start,
 * after an error, while latencies change, and if the caller says so. Otherwise a read takes their
 * place, and one that is late or fails brings a probe at once. Only probes decide about health:
 * reads may wait behind others, or be answered from a cache.
 *
 * Bounds: one pending probe and one read, and the last DISK_WATCH_SAMPLES latencies. A hung disk
 * keeps those requests for ever, at no further cost. */
#ifndef EIDOLON_REPLICATE_DISK_WATCH_H
#define EIDOLON_REPLICATE_DISK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/awake.h"
#include "include/machine.h"

enum {
    /* With DISK_SILENT_MS, this bounds the time until failover from a dead disk. */
    DISK_WATCH_MS = 500,
    /* Between probes without any doubt: 1,440 flushes and 6 MB a day. */
    DISK_CALM_MS = 60000,
    /* A read is late after this long, which the node's own usual stalls do not reach. */
    DISK_READ_MS = 50,
    /* A write is late at this multiple of the fastest recent probe, but never below
     * DISK_SLOW_MS_MIN. So a disk that is always slow is not probed more often for that. */
    DISK_LATE_FACTOR = 4,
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
    uint8_t *block; /* and behind it the one that is read */
    struct block_request request, read;
    bool is_reading;
    bool has_doubt;          /* since the last probe began */
    uint64_t calm_until_ns;  /* machine time: a probe is due even without doubt */
    uint64_t read_due_ns;    /* machine time: the last read has not succeeded, and is late then */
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
/* Make the next request a probe. */
void disk_watch_doubt(struct disk_watch *watch);
/* After how long a write of this disk is late. */
uint64_t disk_watch_late_ns(const struct disk_watch *watch);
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
