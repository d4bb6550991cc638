/* A position in a node's log that survives its rotation, and a power cut that takes its end.
 *
 * Offsets alone cannot show either. So each read overlaps the previous one, and the cursor searches
 * for its place if the text differs. */
#ifndef EIDOLON_COMMAND_NODES_LOG_CURSOR_H
#define EIDOLON_COMMAND_NODES_LOG_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "include/agent/agent.h"

struct log_piece {
    uint64_t next; /* the offset after it; on bare metal it also skips lost text */
    size_t bytes;  /* 0: the log ends here */
    const char *failure;
    char text[AGENT_LOG_PIECE_BYTES];
};

/* Reads from the log, or from its `older` generation, which is empty if there is none. Any outcome
 * but OK sets `failure`, and is not reported. */
typedef enum outcome log_read(unsigned node, bool older, uint64_t from, struct log_piece *piece);

enum { LOG_SEEN_BYTES = 32 << 10 }; /* more than a node logs between two flushes */

/* Set `read` and `node`; the rest begins as zeros. */
struct log_cursor {
    log_read *read;
    unsigned node;
    bool has_gap; /* text may be missing; the caller resets it */
    bool in_older;
    uint64_t position;
    size_t seen_bytes;
    char seen[LOG_SEEN_BYTES]; /* what precedes `position` */
    struct log_piece piece;
};

/* Moves a new cursor before the last `lines`. Outcomes are those of `read`. */
MUST_CHECK enum outcome log_cursor_seek_tail(struct log_cursor *cursor, uint64_t lines);
/* Puts the next text, if there is any, into `piece`. After a failure it may be called again. */
MUST_CHECK enum outcome log_cursor_next(struct log_cursor *cursor);

#endif
