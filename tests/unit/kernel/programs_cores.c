#include "tests/unit/kernel/programs_cores.h"

#include <string.h>

#include "include/check.h"
#include "kernel/trap.h"
#include "replicate/node/node_cores.h"

struct fake_cores fake_cores;

static _Alignas(4096) uint8_t arena[32 * 1024];
static size_t arena_used;
static unsigned self;
static struct user_exit next_trap;

static void *reserve(void *context, size_t bytes, size_t alignment)
{
    (void)context;
    const size_t offset = (arena_used + alignment - 1) / alignment * alignment;
    arena_used = offset + bytes;
    CHECK(arena_used <= sizeof arena);
    return memset(arena + offset, 0, bytes);
}

static uint64_t physical(const void *memory)
{
    return (uint64_t)memory;
}

void programs_cores_begin(void)
{
    arena_used = 0;
    fake_cores = (struct fake_cores){.machine.reserve = reserve, .now_ns = 1};
    fake_cores.lending = lending_create(&fake_cores.machine, NULL, physical);
}

void programs_cores_end(void)
{
    struct machine_cores *cores = fake_cores.machine.cores;
    (void)cores->stop(cores);
    for (unsigned core = 1; core < FAKE_CORES; core++) {
        (void)programs_cores_step(core, (struct user_exit){.vector = TRAP_VECTOR_FIRST}, true);
    }
    (void)cores->stop(cores);
    cores->drop(cores);
}

bool programs_cores_step(unsigned core, struct user_exit trap, bool has_lock)
{
    struct machine_cores *cores = fake_cores.machine.cores;
    if (!has_lock) {
        cores->unlock(cores);
    }
    self = core;
    next_trap = trap;
    const bool goes_on = lending_step(fake_cores.lending, core);
    self = 0;
    if (!has_lock) {
        cores->lock(cores);
    }
    return goes_on;
}

/* --- The hardware --- */

unsigned core_count(void)
{
    return FAKE_CORES;
}

unsigned core_count_configured(void)
{
    return FAKE_CORES + 1;
}

unsigned core_self(void)
{
    return self;
}

bool core_runs_stale_code(void)
{
    return !fake_cores.is_real;
}

uint64_t core_now_ns(void)
{
    return fake_cores.now_ns;
}

void core_load_root(uint64_t root)
{
    fake_cores.roots[self] = (const uint64_t *)root;
    fake_cores.flushes[self]++;
}

struct user_exit core_run(struct core_context *context)
{
    CHECK(fake_cores.roots[self] != NULL);
    context->program.rbx++;
    fake_cores.now_ns += 1000;
    return next_trap;
}

void core_wake(unsigned core)
{
    fake_cores.wakes[core]++;
}

bool core_spin_until(bool (*is_done)(void *context), void *context, uint64_t timeout_ns)
{
    for (unsigned core = 1; self == 0 && core < FAKE_CORES; core++) {
        if ((fake_cores.late >> core & 1) == 0) {
            (void)programs_cores_step(core, (struct user_exit){.vector = TRAP_VECTOR_FIRST}, true);
        }
    }
    const bool has_ended = is_done(context);
    fake_cores.now_ns += has_ended ? 0 : timeout_ns;
    return has_ended;
}

/* --- The node --- */

bool node_cores_may_run(const struct node *node)
{
    (void)node;
    return !fake_cores.is_paused;
}

bool node_cores_may_start(const struct node *node)
{
    return node_cores_may_run(node) && node_world_runnable(node) &&
           !machine_cores_are_late(&fake_cores.machine);
}

bool node_world_read_clock(const struct node *node, bool wall, uint64_t *ns)
{
    (void)node, (void)wall;
    *ns = fake_cores.now_ns;
    return true;
}
