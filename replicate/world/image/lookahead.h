/* Other cores work ahead of the event loop on a series of batches (docs/design.md).
 *
 * The loop goes through the batches in order. It uses a job's result if it is ready, and otherwise
 * does the work itself, as with one core. So it never waits, and may abandon a series at any time.
 *
 * A job's buffer is not reused while it runs, however late. But its input may change under it: the
 * job must survive that, and its owner must then ignore the result. */
#ifndef EIDOLON_REPLICATE_LOOKAHEAD_H
#define EIDOLON_REPLICATE_LOOKAHEAD_H

#include "include/machine.h"

/* With one core there is none: all functions accept NULL. */
struct lookahead;

struct lookahead_kind {
    size_t job_bytes;     /* of a struct whose first member is a struct machine_job */
    uint32_t batches_min; /* a shorter series is not worth waking a core */
    /* In the loop: fill in the job's input. False: the batch needs no job. */
    bool (*prepare)(void *owner, struct machine_job *job, uint32_t batch);
    void (*run)(struct machine_job *job);
};

/* `kind` and `owner` are borrowed for ever. NO_MEMORY. */
MUST_CHECK enum status lookahead_create(const struct machine *machine,
                                        const struct lookahead_kind *kind, void *owner,
                                        struct lookahead **out);
/* A new series. No result of an earlier one will be returned. */
void lookahead_begin(struct lookahead *ahead, uint32_t batches);
/* The finished job of `batch`, or NULL. It is valid until another batch is asked for, which must be
 * a later one. Only on core 0. It may take as long as LOOKAHEAD_HELPS_MAX jobs. */
const void *lookahead_get(struct lookahead *ahead, uint32_t batch);
/* How many of the returned jobs ran on other cores. */
uint64_t lookahead_count(const struct lookahead *ahead);

#endif
