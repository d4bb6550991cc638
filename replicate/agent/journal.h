/* The log and the events of a bare-metal node: two rings of text in RAM, mirrored on the disk.
 *
 * Readers never need the disk. New text is written in batches, with one flush each. A chunk's two
 * blocks are written in turn, so a torn write loses only text of its own batch. */
#ifndef EIDOLON_REPLICATE_AGENT_JOURNAL_H
#define EIDOLON_REPLICATE_AGENT_JOURNAL_H

#include "replicate/agent/state_format.h"

struct builtin_agent;

/* Positions count for ever. Text that the disk has lost reads as zeros. */
struct builtin_ring {
    char *text;
    uint64_t offset; /* in the state region */
    unsigned chunks;
    uint64_t end;
    uint64_t durable, written, batch_end; /* up to where it is flushed, written, to write */
    unsigned durable_copy, written_copy;  /* the block that has the text before that position */
};

struct builtin_journal {
    struct builtin_ring log, events;
    enum { JOURNAL_IDLE, JOURNAL_PREPARING, JOURNAL_PREPARED } state; /* of `io` */
    bool is_in_flight, has_failed;
    uint64_t due_ns; /* of the next batch; UINT64_MAX: nothing is new */
    struct block_request io;
    uint8_t *block;
};

/* Reserve the rings, and fill them from the disk. NO_MEMORY. */
MUST_CHECK enum status builtin_journal_load(struct builtin_agent *agent);

/* Submit at most one disk request. Returns when it is due again, or UINT64_MAX. */
uint64_t builtin_journal_poll(struct builtin_agent *agent);

/* Copy the next intact line at or after *position, with its newline and a NUL, and advance
 * *position past it. Returns its length; 0: there is none. */
enum { BUILTIN_LINE_BYTES = 512 };
size_t builtin_ring_read_line(const struct builtin_ring *ring, uint64_t *position,
                              char line[BUILTIN_LINE_BYTES]);

#endif
