/* The log's mark: how far the log was durable, and committed. It stands far from the log, so that
 * damage to the newest batches cannot pass for a torn write.
 *
 * A mark goes with a round of the log, when parity does, and names only what earlier rounds have
 * flushed. So it needs no flush of its own, and is true whichever writes of its round survive. Two
 * blocks alternate, so a torn mark leaves the one before it. An old mark stays true, and a disk
 * may have none. For the files of the log alone. */
#ifndef EIDOLON_CONSENSUS_LOG_MARK_H
#define EIDOLON_CONSENSUS_LOG_MARK_H

#include "consensus/log.h"

enum { LOG_MARK_BLOCK_FIRST = 52, LOG_MARK_BLOCKS = 2 };

struct log_marking {
    struct log_mark newest; /* read or submitted; zeros: there is none */
    uint8_t *block;         /* the buffer of `request` */
    struct block_request request;
};

static inline uint64_t log_mark_offset(uint64_t number)
{
    return (LOG_MARK_BLOCK_FIRST + number % LOG_MARK_BLOCKS) * DISK_BLOCK_BYTES;
}
uint64_t log_mark_checksum(const struct log_mark *mark);

/* Does the log hold durable entries, or know of their commit, beyond what its mark says? */
bool log_mark_is_behind(const struct log *log);
/* Submit the next mark, as a write of this round. False: the device's queue is full. */
bool log_mark_submit(struct log *log, void (*done)(struct block_request *, enum status));

/* At boot: read this incarnation's newest mark. A block that cannot be read holds none. */
void log_mark_read(struct log *log);
/* Are entries lost, if the batches end with `sequence`? Not if the checkpoint supersedes them. */
bool log_mark_is_beyond(const struct log *log, uint64_t sequence);

#endif
