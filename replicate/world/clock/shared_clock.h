/* The world's clocks as other cores read them, without the node lock.
 *
 * Core 0 is the only writer. Both sides read the machine's clock inside the sequence count, and
 * that clock is monotonic across cores. So an old rate is never applied to a time after its change,
 * and no reading is earlier than one that preceded it on any core. A freeze records the clocks
 * after the cores have stopped, which extends that to failovers. */
#ifndef EIDOLON_REPLICATE_SHARED_CLOCK_H
#define EIDOLON_REPLICATE_SHARED_CLOCK_H

#include "include/machine.h"
#include "replicate/world/clock/world_clock.h"

/* These two enclose each change while threads may be lent. Returns the time of the change. */
static inline uint64_t shared_clock_begin_change(_Atomic unsigned *sequence,
                                                 const struct machine *machine)
{
    ++*sequence;
    return machine->now_ns(machine->context);
}

static inline void shared_clock_end_change(_Atomic unsigned *sequence)
{
    ++*sequence;
}

/* False: it is being changed. */
static inline bool shared_clock_read(const _Atomic unsigned *sequence,
                                     const volatile struct world_clock *clock,
                                     const struct machine *machine, bool wall, uint64_t *ns)
{
    const unsigned before = *sequence;
    const struct world_clock copy = *clock;
    const uint64_t now_ns = machine->now_ns(machine->context);
    __atomic_thread_fence(__ATOMIC_ACQUIRE);
    if (before % 2 != 0 || *sequence != before) {
        return false;
    }
    *ns = wall ? world_clock_wall_at(&copy, now_ns) : world_clock_at(&copy, now_ns);
    return true;
}

#endif
