/* Parity for the log, so that one bad block in it does not cost a node its vote.
 *
 * The region is divided into DISK_PARITY_SEGMENTS segments. The consecutive batches that begin in
 * one segment are a *run*. Its parity is the XOR of their blocks, and has a fixed place on the
 * disk. It goes there with a round of the log: with a marker, when the run has ended, or
 * LOG_MARKER_MS after a batch that it lacks. So no commit waits for an additional flush.
 *
 * Parity is never trusted. A repair counts only if the batch then has its checksum and the missing
 * sequence, so stale or torn parity does no harm. For the files of the log alone. */
#ifndef EIDOLON_CONSENSUS_LOG_PARITY_H
#define EIDOLON_CONSENSUS_LOG_PARITY_H

#include "consensus/log.h"

enum { LOG_PARITY_WORDS = DISK_BLOCK_BYTES / sizeof(uint64_t) };

/* The on-disk parity record of one segment. */
struct log_run {
    uint64_t raft_id;
    uint64_t first_sequence, last_sequence;
    uint32_t first_block, blocks; /* in the region */
    uint8_t zeros[DISK_BLOCK_BYTES - 32];
    uint64_t parity[LOG_PARITY_WORDS];
};
static_assert(sizeof(struct log_run) == (size_t)DISK_PARITY_RUN_BLOCKS * DISK_BLOCK_BYTES,
              "run layout");

struct log_parity {
    struct log_run *open;    /* blocks 0: none */
    struct log_run *written; /* the buffer of `request` */
    bool is_ready;           /* `written` is to go with this round */
    uint64_t due_ns;         /* 0: the disk has the parity of all records */
    struct block_request request;
};

/* False: no memory. */
MUST_CHECK bool log_parity_create(struct log *log);
void log_parity_clear(struct log *log);
/* A round begins, so all earlier batches are durable. True: their parity goes with it. */
bool log_parity_begin_round(struct log *log, bool has_marker, uint64_t now_ns);
/* The next batch, with all its blocks, which was staged or recovered at `block` of the region. */
void log_parity_add(struct log *log, const struct log_batch *batch, uint32_t block);
/* This round's parity write, with `done` unset, or NULL. */
struct block_request *log_parity_take(struct log *log);

/* At boot: repair the batch `sequence` on the disk. Uses log->batches.
 * CORRUPT: no parity covers it, or its run has several bad blocks. IO_ERROR. */
MUST_CHECK enum status log_parity_repair(struct log *log, uint64_t sequence);

#endif
