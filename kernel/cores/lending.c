/* Core 0's side of lending: the calls, and starting and stopping the other cores. */
#include <string.h>

#include "include/abi/paging.h"
#include "include/check.h"
#include "kernel/cores/lending_private.h"
#include "kernel/memory/world_memory.h"

/* `set` is read once. */
#define FOR_EACH_CORE(number, set)       \
    for (uint32_t left_ = (set), number; \
         left_ != 0 && ((number) = (uint32_t)__builtin_ctz(left_), true); left_ &= left_ - 1)

static struct lending *lending_of(struct machine_cores *shared)
{
    return (void *)shared;
}

/* --- Back-off --- */

static const uint64_t credit_ns = (uint64_t)LENDING_SLOW_BURST_NS * LENDING_SLOW_SHARE;

/* Returns how long the wait took. */
static uint64_t charge_wait(struct lending *lending, uint64_t since_ns)
{
    const uint64_t now_ns = core_now_ns(), took_ns = now_ns - since_ns;
    if (took_ns > LENDING_SLOW_NS) {
        const uint64_t from_ns = lending->repaid_ns > now_ns ? lending->repaid_ns : now_ns;
        const uint64_t due_ns = from_ns + took_ns * LENDING_SLOW_SHARE;
        const uint64_t latest_ns = now_ns + credit_ns + LENDING_PAUSE_NS_MAX;
        lending->repaid_ns = due_ns < latest_ns ? due_ns : latest_ns;
    }
    return took_ns;
}

static bool backs_off(const struct lending *lending, uint64_t now_ns)
{
    return lending->repaid_ns > now_ns + credit_ns;
}

/* --- The node lock --- */

static void unlock(struct machine_cores *shared)
{
    if (lending_of(shared)->active != 0) {
        lending_unlock(lending_of(shared));
    }
}

static bool gets_lock(void *lending)
{
    return lending_try_lock(lending);
}

/* The only wait that stops the loop. It counts tries, as the clock also runs in a paused VM. */
static void lock(struct machine_cores *shared)
{
    struct lending *lending = lending_of(shared);
    if (lending->active == 0 || lending_try_lock(lending)) {
        return;
    }
    const uint64_t since_ns = core_now_ns();
    STORE(&lending->loop_wants_lock, true);
    for (unsigned ms = 0; !core_spin_until(gets_lock, lending, 1000000); ms++) {
        if (ms == CORES_RESTART_MS) {
            lending->machine->restart(lending->machine->context,
                                      "a processor core hangs in a page fault");
            break;
        }
    }
    STORE(&lending->loop_wants_lock, false);
    histogram_add(&shared->counts.lock_waits, charge_wait(lending, since_ns));
}

/* --- Slots --- */

/* False: the world waits for the page, or for room. */
static bool make_dirty(struct lending *lending, uint64_t slot)
{
    const uint32_t page = (uint32_t)(abi_place_of(slot) / ABI_PAGE_BYTES);
    if (world_memory_writable(page)) {
        return true;
    }
    const uint64_t before = node_cores_dirtied(lending->node);
    const enum node_touch outcome = node_world_touch(lending->node, page, true, false);
    lending->shared.counts.dirtied += node_cores_dirtied(lending->node) - before;
    return outcome == NODE_TOUCH_READY;
}

static struct abi_slot *dirty_slot(struct lending *lending, uint64_t address)
{
    struct abi_slot *slot = node_cores_dirty_bytes(lending->node, address);
    CHECK(slot != NULL);
    return slot;
}

static void load(struct lent_core *core, const struct abi_slot *slot)
{
    core->thread.program = slot->program;
    core->thread.fs_base = slot->fs_base;
    core->thread.gs_base = slot->gs_base;
    memcpy(core->thread.fpu, slot->fpu, sizeof slot->fpu);
    core->trap.vector = NO_TRAP;
    core->returned = ABI_RETURN_NONE;
    core->ran_ns = core->faults = 0;
}

static void save(struct lending *lending, struct lent_core *core)
{
    if (!core->is_unsaved) {
        return;
    }
    struct abi_slot *slot = dirty_slot(lending, core->slot);
    slot->program = core->thread.program;
    slot->fs_base = core->thread.fs_base;
    slot->gs_base = core->thread.gs_base;
    slot->ran_ns += core->ran_ns;
    slot->faults += core->faults;
    slot->returned = (uint16_t)core->returned;
    memcpy(slot->fpu, core->thread.fpu, sizeof slot->fpu);
    core->ran_ns = core->faults = 0;
    core->is_unsaved = false;
}

static void give_back(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    CHECK(core->is_unsaved);
    core->returned =
        core->trap.vector == TRAP_VECTOR_DEBUG ? ABI_RETURN_STEPPED : ABI_RETURN_REPEAT;
    save(lending, core);
    lending->returned |= 1u << number;
    lending->shared.has_returned = true;
    lending->shared.counts.returns++;
}

static void release(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    CHECK((lending->active >> number & 1) == 0);
    core->slot = 0;
    core->is_unsaved = false;
    lending->taken &= ~(1u << number);
    lending->returned &= ~(1u << number);
    lending->shared.has_returned = lending->returned != 0;
    lending->shared.lent--;
}

/* --- Stopping --- */

static void ask_to_stop(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    unsigned expected = CORE_STARTING;
    if (lending->shared.hold_ns != 0) {
        core->is_held = true;
        lending->shared.held_until_ns = core_now_ns() + lending->shared.hold_ns;
        lending->shared.hold_ns = 0;
    }
    if (core->is_held && core_now_ns() < lending->shared.held_until_ns) {
        return;
    }
    core->is_held = false;
    if (COMPARE_EXCHANGE(&core->state, &expected, CORE_STOPPED)) {
        (void)charge_wait(lending, core->started_ns); /* the thread has waited in vain */
    } else if (expected == CORE_RUNNING && !EXCHANGE(&core->must_stop, true)) {
        core_wake(number);
    }
}

/* Take over the threads of all cores that have stopped. */
static void collect(struct lending *lending)
{
    FOR_EACH_CORE (number, lending->active) {
        struct lent_core *core = lending_core(lending, number);
        if (LOAD(&core->state) != CORE_STOPPED || core->is_held) {
            continue;
        }
        lending->active &= ~(1u << number);
        spaces_unpin(world_memory_spaces(), core->view.space, number);
        /* A single step does not recur, so no freeze may come before its report. */
        if ((lending->late >> number & 1) != 0 || core->trap.vector == TRAP_VECTOR_DEBUG) {
            give_back(lending, number);
        }
    }
    lending->late &= lending->active;
    if (lending->shared.is_late && lending->late == 0) {
        lending->shared.is_late = false;
        histogram_add(&lending->shared.counts.stops, charge_wait(lending, lending->late_since_ns));
    }
}

struct core_set {
    struct lending *lending;
    uint32_t members;
};

static bool have_stopped(void *context)
{
    const struct core_set *set = context;
    FOR_EACH_CORE (number, set->members) {
        if (LOAD(&lending_core(set->lending, number)->state) != CORE_STOPPED) {
            return false;
        }
    }
    return true;
}

/* As machine_cores.stop, for a set of cores. */
static bool stop_cores(void *context, uint32_t cores)
{
    struct lending *lending = context;
    cores &= lending->active;
    if (cores == 0 || core_self() != 0) {
        return cores == 0;
    }
    const uint64_t since_ns = core_now_ns();
    const bool was_late = lending->shared.is_late;
    STORE(&lending->loop_awaits_stop, true);
    FOR_EACH_CORE (number, cores) {
        ask_to_stop(lending, number);
    }
    if (!was_late) {
        (void)core_spin_until(have_stopped, &(struct core_set){lending, cores},
                              LENDING_STOP_SPIN_NS);
    }
    STORE(&lending->loop_awaits_stop, false); /* before the last look, or a wake-up is lost */
    collect(lending);
    cores &= lending->active;
    lending->late |= cores;
    if (cores != 0 && !lending->shared.is_late) {
        lending->shared.is_late = true;
        lending->shared.counts.late_stops++;
        lending->late_since_ns = since_ns;
    } else if (!was_late) {
        histogram_add(&lending->shared.counts.stops, charge_wait(lending, since_ns));
    }
    return cores == 0;
}

static bool stop_all(struct machine_cores *shared)
{
    return stop_cores(lending_of(shared), UINT32_MAX);
}

static void save_all(struct machine_cores *shared)
{
    struct lending *lending = lending_of(shared);
    CHECK(lending->active == 0);
    FOR_EACH_CORE (number, lending->taken) {
        save(lending, lending_core(lending, number));
    }
}

static void drop_all(struct machine_cores *shared)
{
    FOR_EACH_CORE (number, lending_of(shared)->taken) {
        release(lending_of(shared), number);
    }
}

/* --- Starting --- */

static uint32_t ready_cores(const struct lending *lending)
{
    return lending->taken & ~lending->active & ~lending->returned;
}

/* It may stop other cores, or make the world wait. */
static void prepare(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    if (!node_cores_may_start(lending->node) || !make_dirty(lending, core->slot)) {
        return;
    }
    core->is_unsaved = true;
    if (core->trap.vector == NO_TRAP) {
        return;
    }
    if (lending_serve(lending, core, false)) {
        lending->shared.counts.forwarded++;
        core->trap.vector = NO_TRAP;
    } else {
        give_back(lending, number);
    }
}

static void start(struct lending *lending, unsigned number)
{
    struct lent_core *core = lending_core(lending, number);
    struct space_pin pin = {.core = number, .stop = stop_cores, .context = lending};
    CHECK(core->is_unsaved);
    core->started_ns = core_now_ns();
    if (backs_off(lending, core->started_ns) ||
        !spaces_pin(world_memory_spaces(), core->view.space, &pin)) {
        give_back(lending, number);
        return;
    }
    if (pin.is_stale || pin.closed != core->closed) {
        /* The kernel's half stays the same, so the idle core may use it meanwhile. */
        memcpy(core->root, pin.closed, core->closed == NULL ? ABI_PAGE_BYTES : ABI_PAGE_BYTES / 2);
        core->closed = pin.closed;
        core->must_flush = true;
    }
    lending_update_root(core);
    lending->active |= 1u << number;
    core->trap.vector = NO_TRAP; /* one that came after `prepare` recurs */
    core->has_reported_full = false;
    STORE(&core->must_stop, false);
    STORE(&core->state, CORE_STARTING);
    core_wake(number);
}

void lending_poll(struct lending *lending)
{
    if (lending->taken == 0) {
        return;
    }
    collect(lending);
    if (!node_cores_may_run(lending->node)) {
        (void)stop_cores(lending, lending->active);
        return;
    }
    if (!stop_cores(lending, lending->late)) {
        return;
    }
    FOR_EACH_CORE (number, ready_cores(lending)) {
        prepare(lending, number);
    }
    if (ready_cores(lending) != 0 && node_cores_may_start(lending->node)) {
        FOR_EACH_CORE (number, ready_cores(lending)) {
            if (lending_core(lending, number)->is_unsaved) {
                start(lending, number);
            }
        }
    }
}

/* --- Calls --- */

/* 0: it is not lent. */
static unsigned core_of(struct lending *lending, uint64_t slot)
{
    FOR_EACH_CORE (number, lending->taken) {
        if (lending_core(lending, number)->slot == slot) {
            return number;
        }
    }
    return 0;
}

/* A core that last ran in `space` may still have it in its TLB. One is free. */
static unsigned choose_core(struct lending *lending, uint64_t space)
{
    const uint32_t free = ((1u << lending->shared.online) - 2) & ~lending->taken;
    FOR_EACH_CORE (number, free) {
        if (lending_core(lending, number)->view.space == space) {
            return number;
        }
    }
    return (unsigned)__builtin_ctz(free);
}

static bool is_in_heap(const struct node *node, uint64_t address, uint64_t alignment)
{
    const uint64_t page = abi_place_of(address) / ABI_PAGE_BYTES;
    uint32_t first, end;
    node_world_heap(node, &first, &end);
    return address % alignment == 0 && page >= first && page < end &&
           node_world_allows(node, address, true, false);
}

static int64_t check_lend(struct lending *lending, const struct user_registers *registers)
{
    if (registers->isolated == 0 || !is_in_heap(lending->node, registers->rdi, ABI_SLOT_BYTES) ||
        core_of(lending, registers->rdi) != 0) {
        return -ABI_EINVAL;
    }
    if (lending->shared.lent + 1 == lending->shared.online || !node_cores_may_run(lending->node)) {
        return -ABI_EAGAIN;
    }
    if (backs_off(lending, core_now_ns())) {
        lending->shared.counts.refusals++;
        return -ABI_EAGAIN;
    }
    return 0;
}

/* A running thread may have the slot mapped, so what is checked is read once. */
static int64_t take_thread(struct lending *lending, const struct user_registers *registers)
{
    struct abi_slot *slot = dirty_slot(lending, registers->rdi);
    const uint64_t space = __atomic_load_n(&slot->space, __ATOMIC_RELAXED);
    const uint16_t cpu = __atomic_load_n(&slot->cpu, __ATOMIC_RELAXED);
    if (!is_in_heap(lending->node, space, ABI_PAGE_BYTES) || cpu >= ABI_CORES_MAX) {
        return -ABI_EINVAL;
    }
    const unsigned number = choose_core(lending, space);
    struct lent_core *core = lending_core(lending, number);
    load(core, slot);
    slot->returned = ABI_RETURN_NONE;
    core->thread.has_avx = node_world_abi(lending->node) >= ABI_VERSION_AVX;
    core->view.cpu_number = core->thread.cpu = cpu;
    core->view.space = space;
    core->view.foreign_handler = registers->foreign_handler;
    core->view.fault_handler = registers->fault_handler;
    core->slot = registers->rdi;
    lending->taken |= 1u << number;
    lending->shared.lent++;
    lending->shared.counts.lends++;
    return 0;
}

static bool lend(struct lending *lending, const struct user_registers *registers, uint64_t *result)
{
    const int64_t refusal = lending != NULL ? check_lend(lending, registers) : -ABI_EAGAIN;
    if (refusal == 0 && !make_dirty(lending, registers->rdi)) {
        return false;
    }
    *result = (uint64_t)(refusal != 0 ? refusal : take_thread(lending, registers));
    return true;
}

static bool recall(struct lending *lending, uint64_t slot)
{
    const unsigned number = lending != NULL ? core_of(lending, slot) : 0;
    if (number == 0) {
        return true;
    }
    if (!stop_cores(lending, 1u << number)) {
        return false;
    }
    save(lending, lending_core(lending, number));
    release(lending, number);
    return true;
}

static uint64_t query(uint64_t what)
{
    switch (what) {
    case ABI_CORES_CONFIGURED:
        return core_count_configured();
    case ABI_CORES_STALE_CODE:
        return core_runs_stale_code();
    case ABI_CORES_RUNNING:
        return core_count();
    default:
        return (uint64_t)-ABI_EINVAL;
    }
}

bool lending_call(struct lending *lending, struct user_registers *registers, uint64_t *result)
{
    *result = 0;
    switch (registers->rax) {
    case ABI_CALL_LEND:
        return lend(lending, registers, result);
    case ABI_CALL_RECALL:
        return recall(lending, registers->rdi);
    case ABI_CALL_CORES:
        *result = query(registers->rdi);
        return true;
    default:
        CHECK(registers->rax == ABI_CALL_CPU_NUMBER);
        if (registers->rdi < ABI_CORES_MAX) {
            registers->cpu_number = registers->rdi;
        } else {
            *result = (uint64_t)-ABI_EINVAL;
        }
        return true;
    }
}

/* --- Boot --- */

struct lending *lending_create(struct machine *machine, struct node *node,
                               uint64_t (*physical)(const void *memory))
{
    const size_t others = core_count() - 1;
    CHECK(others > 0 && others < ABI_CORES_MAX);
    struct lending *lending =
        machine->reserve(machine->context, sizeof *lending + others * sizeof *lending->cores, 64);
    uint64_t *roots = machine->reserve(machine->context, others * ABI_PAGE_BYTES, ABI_PAGE_BYTES);
    if (lending == NULL || roots == NULL) {
        return NULL;
    }
    lending->shared = (struct machine_cores){
        .stop = stop_all,
        .save = save_all,
        .drop = drop_all,
        .unlock = unlock,
        .lock = lock,
        .online = core_count(),
    };
    lending->machine = machine;
    lending->node = node;
    lending->physical = physical;
    STORE(&lending->is_locked, true);
    for (size_t i = 0; i < others; i++) {
        lending->cores[i].root = roots + i * ABI_PAGE_BYTES / sizeof *roots;
        lending->cores[i].view.keys = USER_KEYS_CLOSED;
        lending->cores[i].view.isolated = 1;
    }
    machine->cores = &lending->shared;
    return lending;
}
