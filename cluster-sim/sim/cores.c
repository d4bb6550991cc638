/* The other cores of a node. Each is a coroutine that runs the real kernel/cores/lending_core.c.
 *
 * A core runs in events of its own, between two steps of the world, and while core 0 spins. It is
 * suspended in ring 3, before and after it, and while it waits for the node lock; never while it
 * holds that lock. A *late* core is descheduled at one of those places, for up to two seconds, and
 * may then execute more instructions before it takes its interrupt.
 *
 * No simulated time passes while core 0 spins. The timeouts are added up and bounded instead. */
#include <ucontext.h>

#include "cluster-sim/sim/sim.h"
#include "include/check.h"
#include "kernel/cores/lending.h"
#include "kernel/trap.h"
#include "replicate/node/node_cores.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

enum {
    STACK_BYTES = 4 * CORE_STACK_BYTES,
    BURST_MAX = 24,        /* instructions */
    KERNEL_NS_MAX = 30000, /* of a wake-up, or a suspension outside ring 3 */
    SPIN_ROUNDS = 8,
    SPIN_NS_MAX = 1000000, /* that core 0 may waste in one event */
    LATE_NS_LEAST = 250000,
    LATE_DOUBLINGS = 6,
    VERY_LATE_PERCENT = 4,
    VERY_LATE_MS_MAX = 2000,
};

struct core {
    struct sim_node *node;
    unsigned number;
    ucontext_t context;
    struct sim_mmu mmu;
    bool is_halted, is_in_ring_3, has_interrupt;
    uint64_t held_until_ns;
    uint64_t event; /* identifies the only one that is still valid */
};

struct sim_cores {
    struct lending *lending;
    bool is_emulated; /* then a core keeps its TLB while it is stopped */
    bool is_stuck;
    bool (*stop)(struct machine_cores *cores);
    uint64_t spun_ns, spun_in_event;
    struct core cores[SIM_CORES_MAX]; /* [0] is unused */
};

static struct core *self; /* NULL: core 0 */
static ucontext_t first_core;

/* --- Coroutines --- */

static void resume(struct core *core)
{
    const struct sim_node *node = core->node;
    if (core->is_halted || core->held_until_ns > node->sim->now_ns || node->sim->failed != 0) {
        return;
    }
    self = core;
    const int status = swapcontext(&first_core, &core->context);
    CHECK(status == 0);
    self = NULL;
}

static void suspend(void)
{
    const int status = swapcontext(&self->context, &first_core);
    CHECK(status == 0);
}

static void resume_unlocked(struct core *core)
{
    struct machine_cores *shared = core->node->machine.cores;
    shared->unlock(shared);
    resume(core);
    shared->lock(shared);
}

static void schedule(struct core *core, uint64_t delay_ns);

static void on_event(struct sim *sim, void *context, uint64_t event)
{
    struct sim_node *node = context;
    struct core *core = node->cores != NULL ? &node->cores->cores[event % SIM_CORES_MAX] : NULL;
    if (core == NULL || core->event != event) {
        return;
    }
    sim_running = node;
    if (core->held_until_ns > sim->now_ns) {
        schedule(core, core->held_until_ns - sim->now_ns);
    } else if (node->frozen_until_ns > sim->now_ns) {
        schedule(core, SIM_MS);
    } else if (sim_chance(sim, 85)) {
        resume_unlocked(core);
    } else {
        resume(core);
    }
}

static void schedule(struct core *core, uint64_t delay_ns)
{
    struct sim *sim = core->node->sim;
    core->event = sim->event_order * SIM_CORES_MAX + core->number;
    sim_at(sim, delay_ns, on_event, core->node, core->event);
}

static void pass_time(uint64_t ns_max)
{
    schedule(self, 1 + sim_below(self->node->sim, ns_max));
    suspend();
}

static void hold(struct core *core, uint64_t duration_ns)
{
    struct sim *sim = core->node->sim;
    core->held_until_ns = sim->now_ns + duration_ns;
    sim_note(sim, core->node->number, "FAULT core %u is held for %llu us", core->number,
             (unsigned long long)(duration_ns / 1000));
}

static void maybe_hold(struct core *core)
{
    struct sim *sim = core->node->sim;
    const bool steps_down = !core->node->node->leading; /* rare, and the hardest case */
    const unsigned one_of = sim->parallel.late_one_of * (core->is_halted ? 8 : 1);
    if (sim->healed || one_of == 0 || core->held_until_ns > sim->now_ns ||
        sim_below(sim, steps_down ? 2 : one_of) != 0) {
        return;
    }
    const uint64_t usual_ns = (uint64_t)LATE_NS_LEAST << sim_below(sim, LATE_DOUBLINGS);
    const bool is_very_late = sim_chance(sim, steps_down ? 50 : VERY_LATE_PERCENT);
    hold(core, sim_below(sim, is_very_late ? VERY_LATE_MS_MAX * SIM_MS : usual_ns));
}

static void maybe_pass_time(void)
{
    if (sim_chance(self->node->sim, 10)) {
        pass_time(KERNEL_NS_MAX);
    }
}

static void run_core(void)
{
    for (;;) {
        self->has_interrupt = false;
        if (!lending_step(self->node->cores->lending, self->number) && !self->has_interrupt) {
            self->is_halted = true;
            suspend();
        }
    }
}

/* --- kernel/cores/hardware.h --- */

unsigned core_count(void)
{
    return sim_running->core_count;
}

unsigned core_count_configured(void)
{
    return SIM_CORES_MAX;
}

unsigned core_self(void)
{
    return self != NULL ? self->number : 0;
}

bool core_runs_stale_code(void)
{
    return sim_running->cores != NULL && sim_running->cores->is_emulated;
}

uint64_t core_now_ns(void)
{
    return sim_node_time(sim_running);
}

void core_load_root(uint64_t root)
{
    self->mmu = (struct sim_mmu){.root = root};
}

/* False: the thread has trapped. */
static bool run_burst(struct core_context *context, struct user_exit *exit)
{
    struct sim_node *node = self->node;
    for (uint64_t left = sim_below(node->sim, BURST_MAX); left > 0; left--) {
        if (!sim_mmu_execute(node, &self->mmu, &context->program, context->fpu, exit)) {
            return false;
        }
    }
    *exit = (struct user_exit){.vector = TRAP_VECTOR_FIRST};
    return true;
}

struct user_exit core_run(struct core_context *context)
{
    struct user_exit exit = {.vector = TRAP_VECTOR_FIRST};
    maybe_pass_time();
    self->is_in_ring_3 = !self->has_interrupt;
    while (self->is_in_ring_3 && run_burst(context, &exit) && !self->has_interrupt) {
        pass_time(sim_thread_pace_ns(&context->program));
    }
    self->is_in_ring_3 = false;
    maybe_pass_time();
    return exit;
}

static void check_may_run(const struct core *core)
{
    const struct sim_node *node = core->node;
    const struct world *world = node->node->world;
    const bool is_paused = !world->hosting || world->paused;
    if (is_paused || world_outage_holds(&world->outage) || world_outage_is_pending(world)) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_CORES,
                 "CORES node %u: core %u runs a thread although the world %s", node->number,
                 core->number, is_paused ? "does not run here" : "has not handled an outage");
    }
}

void core_wake(unsigned number)
{
    if (number == 0) {
        sim_wake(sim_running, sim_below(sim_running->sim, KERNEL_NS_MAX));
        return;
    }
    struct core *core = &sim_running->cores->cores[number];
    CHECK(number < core_count());
    if (core->is_halted) {
        check_may_run(core);
    }
    maybe_hold(core);
    core->has_interrupt = true;
    core->is_halted = false;
    schedule(core, sim_below(sim_running->sim, KERNEL_NS_MAX));
}

static void count_timeout(struct sim_node *node, uint64_t timeout_ns)
{
    struct sim_cores *cores = node->cores;
    cores->spun_ns = timeout_ns + (cores->spun_in_event == node->sim->events ? cores->spun_ns : 0);
    cores->spun_in_event = node->sim->events;
    node->sim->parallel.late_stops++;
    if (cores->spun_ns > SPIN_NS_MAX) { /* the caller may never give up, so the run ends here */
        sim_crashed("CORES a late core blocks the event loop");
    }
}

bool core_spin_until(bool (*is_done)(void *context), void *context, uint64_t timeout_ns)
{
    if (self != NULL) {
        pass_time(timeout_ns);
        return is_done(context);
    }
    for (unsigned round = 0; round < SPIN_ROUNDS; round++) {
        if (is_done(context)) {
            return true;
        }
        for (unsigned number = 1; number < core_count(); number++) {
            resume(&sim_running->cores->cores[number]);
        }
    }
    count_timeout(sim_running, timeout_ns);
    return false;
}

/* --- Core 0 --- */

void sim_cores_poll(struct sim_node *node)
{
    if (node->cores == NULL || node->restart_asked) {
        return;
    }
    sim_running = node;
    lending_poll(node->cores->lending);
    sim_cores_note_situations(node);
    for (unsigned number = 1; number < node->core_count; number++) {
        const struct core *core = &node->cores->cores[number];
        if (core->is_in_ring_3 && !core->has_interrupt) {
            check_may_run(core);
        }
    }
}

void sim_cores_check_eviction(struct sim_node *node, uint32_t page)
{
    sim_cores_require_first(node, "evicts a page");
    for (unsigned number = 1; node->cores != NULL && number < node->core_count; number++) {
        const struct core *core = &node->cores->cores[number];
        if (core->is_in_ring_3 && sim_mmu_caches(&core->mmu, page)) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                     "NO-TEAR node %u: page %u is evicted while core %u runs with it in its TLB",
                     node->number, page, number);
        }
    }
}

void sim_cores_interleave(struct sim_node *node)
{
    sim_cores_poll(node);
    if (node->cores != NULL && sim_chance(node->sim, 2)) {
        resume_unlocked(&node->cores->cores[1 + sim_below(node->sim, node->core_count - 1)]);
    }
}

bool sim_cores_call(struct sim_node *node, uint64_t number, uint64_t argument, uint64_t *result)
{
    struct user_registers registers = {
        .rax = number, .rdi = argument, .isolated = 1, .foreign_handler = 1, .fault_handler = 1};
    sim_running = node;
    return lending_call(node->cores != NULL ? node->cores->lending : NULL, &registers, result);
}

void sim_cores_require_first(struct sim_node *node, const char *action)
{
    sim_running = node;
    if (self != NULL) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_CORES, "CORES node %u: core %u %s",
                 node->number, self->number, action);
    }
}

bool sim_cores_hold_one(struct sim_node *node, uint64_t duration_ns)
{
    for (unsigned number = 1; node->cores != NULL && number < node->core_count; number++) {
        if (node->cores->cores[number].is_in_ring_3) {
            hold(&node->cores->cores[number], duration_ns);
            node->cores->is_stuck = duration_ns >= CORES_RESTART_MS * SIM_MS;
            return true;
        }
    }
    return false;
}

bool sim_cores_are_stuck(const struct sim_node *node)
{
    return node->cores != NULL && node->cores->is_stuck;
}

/* --- Power --- */

/* Any event of any node may stop its cores, and the hardware's functions do not name the node. */
static bool select_and_stop(struct machine_cores *shared)
{
    struct sim_node *node = sim_running->sim->nodes;
    while (node->machine.cores != shared) {
        node++;
    }
    sim_running = node;
    return node->cores->stop(shared);
}

static void start_core(struct sim_node *node, unsigned number)
{
    struct core *core = &node->cores->cores[number];
    *core = (struct core){.node = node, .number = number, .is_halted = true};
    const int status = getcontext(&core->context);
    CHECK(status == 0);
    core->context.uc_stack =
        (stack_t){.ss_sp = node->machine.reserve(node, STACK_BYTES, 64), .ss_size = STACK_BYTES};
    makecontext(&core->context, run_core, 0);
}

void sim_cores_choose(struct sim_node *node)
{
    struct sim *sim = node->sim;
    node->core_count = 1;
    if (sim->parallel.thread_pages == 0) {
        return;
    }
    if (sim->parallel.all_have_cores || sim_chance(sim, 90)) {
        node->core_count = 2 + (unsigned)sim_below(sim, SIM_CORES_MAX - 1);
        sim_jobs_attach(node);
    }
    sim_note(sim, node->number, "has %u cores", node->core_count);
}

void sim_cores_attach(struct sim_node *node)
{
    if (node->core_count == 1) {
        return;
    }
    sim_running = node;
    node->cores = node->machine.reserve(node, sizeof *node->cores, 64);
    node->cores->is_emulated = sim_chance(node->sim, 75);
    node->cores->lending = lending_create(&node->machine, node->node, sim_physical);
    node->cores->stop = node->machine.cores->stop;
    node->machine.cores->stop = select_and_stop;
    for (unsigned number = 1; number < node->core_count; number++) {
        start_core(node, number);
    }
}

void sim_cores_drop(struct sim_node *node)
{
    node->cores = NULL;
    node->job_count = 0;
}
