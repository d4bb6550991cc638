/* What replicate/ knows of threads on other cores (kernel/cores/lending.h, docs/design.md).
 *
 * Another core may handle a page fault of its thread, as one event under the *node lock*. Core 0
 * holds that lock except in ring 3, while halted, and where it calls `unlock`. */
#ifndef EIDOLON_MACHINE_CORES_H
#define EIDOLON_MACHINE_CORES_H

#include <stdbool.h>
#include <stdint.h>

#include "include/histogram.h"
#include "include/machine.h"

/* Since boot. */
struct machine_cores_counts {
    uint64_t lends, refusals; /* refused because of slow stops */
    uint64_t returns;
    uint64_t served, forwarded; /* traps handled by the thread's own core; by core 0 */
    uint64_t dirtied;           /* pages */
    uint64_t late_stops;
    struct histogram stops, lock_waits; /* of core 0 */
};

struct machine_cores {
    /* Ask all threads to stop. True: none runs until the end of this event. False: put the work
     * off; `is_late` is set. On another core it does nothing, and returns false. */
    bool (*stop)(struct machine_cores *cores);
    /* After `stop`: write the threads' registers to their slots, which are DIRTY. */
    void (*save)(struct machine_cores *cores);
    /* After `stop`: forget all threads. */
    void (*drop)(struct machine_cores *cores);
    /* Between these two, core 0 may touch only buffers that a page fault does not use. */
    void (*unlock)(struct machine_cores *cores);
    void (*lock)(struct machine_cores *cores);

    unsigned online;        /* including core 0 */
    unsigned lent;          /* threads */
    bool has_returned;      /* one of them awaits ABI_CALL_RECALL */
    bool is_late;           /* a core has yet to stop, and the world waits for it */
    uint64_t hold_ns;       /* set by tests: the next core that is asked to stop is this late */
    uint64_t held_until_ns; /* ... and may stop from then on */
    struct machine_cores_counts counts;
};

static inline bool machine_cores_stop(const struct machine *machine)
{
    return machine->cores == NULL || machine->cores->stop(machine->cores);
}

static inline bool machine_cores_are_late(const struct machine *machine)
{
    return machine->cores != NULL && machine->cores->is_late;
}

static inline bool machine_cores_have_threads(const struct machine *machine)
{
    return machine->cores != NULL && machine->cores->lent > 0;
}

#endif
