/* The state behind kernel/cores/lending.h: lending.c is core 0's side, lending_core.c the others'.
 *
 *   from      to        by           function
 *   STOPPED   STARTING  core 0       start
 *   STARTING  STOPPED   core 0       ask_to_stop
 *   STARTING  RUNNING   that core    begin_run
 *   RUNNING   STOPPED   that core    end_run
 *
 * Invariants:
 *   1. A core is *active* from `start` until core 0 has seen it STOPPED. Its thread and root belong
 *      to it for that time, and to core 0 otherwise.
 *   2. The space of an active core is pinned, so it loses no right (kernel/memory/space.h).
 *   3. A thread is newer than its slot only while the slot's page is DIRTY. So saving cannot fail,
 *      and a computation causes epochs.
 *   4. While no core is active, core 0 keeps the node lock.
 *   5. No core starts while one is late. A late core's thread returns to the world, so the work
 *      that waited for it need not wait again. */
#ifndef EIDOLON_KERNEL_CORES_LENDING_PRIVATE_H
#define EIDOLON_KERNEL_CORES_LENDING_PRIVATE_H

#include "kernel/cores/hardware.h"
#include "kernel/cores/lending.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "replicate/node/node_cores.h"

enum {
    /* Core 0 spins so long for a stop. On a quiet host under emulation, 99 % take 64 us. */
    LENDING_STOP_SPIN_NS = 200 * 1000,
    /* Another core tries the node lock so long, and then leaves its trap to core 0. */
    LENDING_LOCK_SPIN_NS = 100 * 1000,
    /* Longer waits for a core are slow. Lending pauses to keep them to one part in so many of the
     * time, after a burst, and for a bounded time. */
    LENDING_SLOW_NS = 1000 * 1000,
    LENDING_SLOW_SHARE = 16,
    LENDING_SLOW_BURST_NS = 20 * 1000 * 1000,
    LENDING_PAUSE_NS_MAX = 1000 * 1000 * 1000,
};

/* For the members that are marked as atomic. */
#define LOAD(at) __atomic_load_n(at, __ATOMIC_SEQ_CST)
#define STORE(at, value) __atomic_store_n(at, value, __ATOMIC_SEQ_CST)
#define EXCHANGE(at, value) __atomic_exchange_n(at, value, __ATOMIC_SEQ_CST)
#define COMPARE_EXCHANGE(at, expected, value) \
    __atomic_compare_exchange_n(at, expected, value, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)

enum core_state { CORE_STOPPED, CORE_STARTING, CORE_RUNNING };
enum { NO_TRAP = TRAP_VECTOR_FIRST };

struct lent_core {
    struct core_context thread;
    struct user_registers view; /* the thread as kernel/user/programs.c needs it */
    struct user_exit trap;      /* not handled yet, unless its vector is NO_TRAP */
    uint64_t began_ns, ran_ns;
    uint32_t faults;
    uint64_t *root; /* a copy of `closed`, which may be reused while this core is idle */
    const uint64_t *closed;
    bool must_flush, has_reported_full;

    /* Core 0 only. */
    _Alignas(64) uint64_t slot; /* its address in the world; 0: the core is free */
    enum abi_return returned;
    bool is_unsaved, is_held;
    uint64_t started_ns;

    /* Atomic. */
    _Alignas(64) unsigned state;
    bool must_stop;
};

struct lending {
    struct machine_cores shared; /* first, so that its functions find the rest */
    const struct machine *machine;
    struct node *node;
    uint64_t (*physical)(const void *memory);
    uint32_t taken, active, late, returned; /* a bit for each core */
    uint64_t late_since_ns;
    uint64_t repaid_ns; /* when slow waits will be back within their share */

    /* Atomic. */
    _Alignas(64) bool is_locked;
    bool loop_wants_lock, loop_awaits_stop;

    struct lent_core cores[]; /* from core 1 on */
};

static inline struct lent_core *lending_core(struct lending *lending, unsigned number)
{
    return &lending->cores[number - 1];
}

static inline bool lending_try_lock(struct lending *lending)
{
    return !LOAD(&lending->is_locked) && !EXCHANGE(&lending->is_locked, true);
}

static inline void lending_unlock(struct lending *lending)
{
    __atomic_store_n(&lending->is_locked, false, __ATOMIC_RELEASE);
}

/* Handle the core's trap, under the node lock. Arguments and result as for programs_serve_lent. */
bool lending_serve(struct lending *lending, struct lent_core *core, bool only_grants);
/* After a page fault: the closed root may have got an entry. */
void lending_update_root(struct lent_core *core);

#endif
