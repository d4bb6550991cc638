/* Follows a running cluster's log on the disk of one node, and delivers its committed deltas. It
 * does no I/O itself, so `backup --follow` and the simulator run the same code.
 *
 * PREFIX  The deltas of a *stream* are committed and consecutive. After a gap a new stream begins.
 * UNFELT  It only reads a disk and asks for `status`. No node keeps anything for it.
 * HONEST  The state that it has delivered has every commit from before `complete_ms`.
 *
 * An entry is committed if a node of its term has applied its index, and so is all that precedes it
 * in its log (Raft, section 5.4). Other entries wait, as a new leader may replace them. */
#ifndef EIDOLON_CLUSTER_SIM_TAIL_H
#define EIDOLON_CLUSTER_SIM_TAIL_H

#include "crypto/seal.h"
#include "replicate/world/image/delta.h"

/* From a node's `status`. */
struct tail_view {
    uint64_t term, applied_index, epoch, digest;
    bool is_current; /* it has a world, and is in step with a majority */
    uint64_t age_ms; /* if so: that epoch has every commit that is older */
};

struct tail_disk {
    const struct disk_superblock *superblock;
    const struct seal_keys *keys;
};

/* Each gets the tail's `context`. */
struct tail_ops {
    uint64_t (*now_ms)(void *context); /* monotonic */
    /* Choose a node, if possible another one. `disk` is borrowed until the next call. */
    bool (*open)(void *context, struct tail_disk *disk);
    /* That node's answer to a management line. NULL: there is none. */
    const char *(*ask)(void *context, const char *line);
    /* From its disk. IO_ERROR: a bad sector. Any other error: the disk cannot be reached. */
    enum status (*read)(void *context, uint64_t offset, void *buffer, size_t bytes);
    /* A stream begins with the state of the tail's `epoch`. */
    void (*begin)(void *context);
    /* The next delta, borrowed. False ends the stream. */
    bool (*take)(void *context, const struct delta *delta);
};

/* Set the first two fields, and zero the others. A process has one, as its buffers are static. */
struct tail {
    const struct tail_ops *ops;
    void *context;
    struct tail_view view;  /* the last one */
    bool has_stream;        /* the caller may clear it */
    uint64_t epoch, digest; /* delivered so far */
    uint64_t complete_ms;   /* by `now_ms`, modulo 2^64 */

    struct tail_disk disk;
    bool is_open;
    unsigned failures; /* disks that did not continue the stream */
    uint64_t progress_ms;
    uint64_t awaited_epoch, awaited_ms; /* the next `complete_ms`; epoch 0: none */
    struct tail_cursor {
        bool is_placed;
        uint64_t offset, sequence;   /* behind the last batch that was read, and its number */
        size_t taken, checked, used; /* bytes of the records that were read */
        uint64_t index;              /* of the last one taken */
        uint32_t part;               /* that continues the epoch under assembly; 0: none */
    } cursor;
};

/* `answer` may be NULL. */
struct tail_view tail_parse_view(const char *answer);

/* Ask the node once, and deliver what it has committed. Returns how many bytes of the log that was.
 * Call it at least each second. */
uint64_t tail_poll(struct tail *tail);

#endif
