/* A lent thread on its core, and the traps that need no help from the world. */
#include "kernel/cores/lending_private.h"

enum { SYSCALL_BYTES = 2, USER_ROOT_ENTRIES = 256 };

/* It needs no lock. */
static bool serve_clock(struct lending *lending, struct abi_program *program)
{
    const bool is_wall = program->rax == ABI_PROGRAM_WALL_CLOCK;
    uint64_t clock_ns;
    if ((!is_wall && program->rax != ABI_PROGRAM_CLOCK) ||
        !node_world_read_clock(lending->node, is_wall, &clock_ns)) {
        return false;
    }
    program->rax = clock_ns;
    program->rip += SYSCALL_BYTES;
    return true;
}

bool lending_serve(struct lending *lending, struct lent_core *core, bool only_grants)
{
    struct abi_program *program = &core->thread.program;
    struct user_registers *view = &core->view;
    if (core->trap.vector == TRAP_VECTOR_SYSCALL) {
        return serve_clock(lending, program);
    }
    view->rax = program->rax;
    view->rcx = program->rcx;
    view->rdx = program->rdx;
    view->rip = program->rip;
    const uint64_t before = node_cores_dirtied(lending->node);
    const bool is_served = programs_serve_lent(lending->node, view, &core->trap, only_grants);
    const uint64_t dirtied = node_cores_dirtied(lending->node) - before;
    core->faults += (uint32_t)dirtied;
    lending->shared.counts.dirtied += dirtied;
    program->rax = view->rax;
    program->rcx = view->rcx;
    program->rdx = view->rdx;
    program->rip = view->rip;
    return is_served;
}

void lending_update_root(struct lent_core *core)
{
    const uint64_t index = (core->trap.address >> 39) % USER_ROOT_ENTRIES;
    core->root[index] = core->closed[index];
}

struct lock_attempt {
    struct lending *lending;
    struct lent_core *core;
    bool has_lock;
};

/* The event loop goes first, so it waits for one trap at most. */
static bool attempt_has_ended(void *context)
{
    struct lock_attempt *attempt = context;
    attempt->has_lock =
        !LOAD(&attempt->lending->loop_wants_lock) && lending_try_lock(attempt->lending);
    return attempt->has_lock || LOAD(&attempt->core->must_stop);
}

static bool serve_under_lock(struct lending *lending, struct lent_core *core)
{
    struct lock_attempt attempt = {lending, core, false};
    if (!attempt_has_ended(&attempt)) {
        (void)core_spin_until(attempt_has_ended, &attempt, LENDING_LOCK_SPIN_NS);
    }
    if (!attempt.has_lock) {
        return false;
    }
    const bool is_served =
        node_cores_may_start(lending->node) && lending_serve(lending, core, true);
    const bool is_full = is_served && node_cores_epoch_is_full(lending->node);
    lending->shared.counts.served += is_served;
    lending_update_root(core);
    lending_unlock(lending);
    if (is_full && !core->has_reported_full) {
        core->has_reported_full = true;
        core_wake(0);
    }
    return is_served;
}

static bool serve_here(struct lending *lending, struct lent_core *core)
{
    switch (core->trap.vector) {
    case NO_TRAP:
        return true;
    case TRAP_VECTOR_SYSCALL:
        return serve_clock(lending, &core->thread.program);
    case TRAP_VECTOR_PAGE_FAULT:
    case TRAP_VECTOR_PROTECTION:
        return serve_under_lock(lending, core);
    default:
        return false;
    }
}

static bool begin_run(struct lending *lending, struct lent_core *core)
{
    unsigned expected = CORE_STARTING;
    if (!COMPARE_EXCHANGE(&core->state, &expected, CORE_RUNNING)) {
        return false;
    }
    if (core->must_flush) {
        core->must_flush = false;
        core_load_root(lending->physical(core->root));
    }
    core->began_ns = core_now_ns();
    return true;
}

static void end_run(struct lending *lending, struct lent_core *core)
{
    core->ran_ns += core_now_ns() - core->began_ns;
    /* A real processor may walk the tables speculatively, and they may be reused from now on. An
     * emulator does not, and its TLB is expensive to refill. */
    if (!core_runs_stale_code()) {
        core_load_root(0);
        core->must_flush = true;
    }
    STORE(&core->state, CORE_STOPPED);
    if (!LOAD(&lending->loop_awaits_stop)) {
        core_wake(0);
    }
}

bool lending_step(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    if (LOAD(&core->state) != CORE_RUNNING && !begin_run(lending, core)) {
        return false;
    }
    if (!LOAD(&core->must_stop)) {
        core->trap = core_run(&core->thread);
        if (serve_here(lending, core)) {
            core->trap.vector = NO_TRAP;
            return true;
        }
    }
    end_run(lending, core);
    return false;
}
