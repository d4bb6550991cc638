#include "kernel/cores/hardware.h"

#include "drivers/apic.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/timer.h"
#include "include/check.h"
#include "kernel/cores/area.h"
#include "kernel/cores/context.h"
#include "kernel/memory/memory.h"

enum {
    IDLE_SPIN_NS = 200000, /* a thread that left for a system call is usually back by then */
    SPINS_PER_CLOCK = 64,  /* reading the clock contends with core 0 */
    SYSCALL_BYTES = 2,
    INT1_BYTES = 1,
    DR6_SINGLE_STEP = 1 << 14,
};

/* entry.S: load both, run ring 3 until it traps, and save both. */
void core_enter(struct trap_frame *frame, uint8_t *fpu, bool has_avx);

struct started_cores core_set = {.count = 1, .configured = 1};

unsigned core_count(void)
{
    return core_set.count;
}

unsigned core_count_configured(void)
{
    return core_set.configured;
}

unsigned core_self(void)
{
    return platform_is_core_0() ? 0 : core_own_area()->number;
}

bool core_runs_stale_code(void)
{
    return core_set.is_emulated;
}

uint64_t core_now_ns(void)
{
    return timer_now_ns();
}

/* --- Running a thread --- */

static void load_cpu_number(uint32_t *loaded, uint32_t cpu)
{
    if (*loaded != cpu && core_set.has_tsc_aux) {
        write_msr(MSR_TSC_AUX, cpu);
        *loaded = cpu;
    }
}

void core_set_cpu_number(uint32_t cpu)
{
    static uint32_t loaded = UINT32_MAX;
    CHECK(platform_is_core_0());
    load_cpu_number(&loaded, cpu);
}

void core_load_root(uint64_t root)
{
    CHECK(!platform_is_core_0());
    write_cr3(root != 0 ? root : memory_physical(memory_root_table()));
}

/* As on core 0, selectors that ring 3 has loaded are not kept. */
static void load_segments(const struct core_context *context)
{
    __asm__ volatile("mov %0, %%ds; mov %0, %%es; mov %0, %%fs; mov %0, %%gs\n\t"
                     "wrfsbase %1; wrgsbase %2"
                     :
                     : "r"(0), "r"(context->fs_base), "r"(context->gs_base));
}

static bool take_single_step(void)
{
    uint64_t status;
    __asm__ volatile("mov %%dr6, %0; mov %1, %%dr6" : "=&r"(status) : "r"((uint64_t)DR6_CLEAR));
    return (status & DR6_SINGLE_STEP) != 0;
}

static struct user_exit run_ring_3(struct core_context *context)
{
    if (context->program.rip >= ABI_PROGRAMS_END) { /* the world needs to know where it is */
        return (struct user_exit){.vector = TRAP_VECTOR_INVALID};
    }
    struct trap_frame frame = core_context_to_frame(context);
    load_segments(context);
    core_enter(&frame, context->fpu, context->has_avx);
    struct user_exit exit = {frame.vector, frame.error, 0};
    if (frame.vector == TRAP_VECTOR_PAGE_FAULT) {
        exit.address = read_cr2();
    } else if (frame.vector == TRAP_VECTOR_SYSCALL) {
        frame.rip -= SYSCALL_BYTES;
    } else if (frame.vector >= TRAP_VECTOR_FIRST) {
        trap_interrupt((unsigned)frame.vector);
        exit.vector = TRAP_VECTOR_FIRST;
    } else if (frame.vector == TRAP_VECTOR_DEBUG && !take_single_step()) {
        frame.rip -= INT1_BYTES;
        exit.vector = TRAP_VECTOR_INVALID;
    } else if (frame.vector == TRAP_VECTOR_DOUBLE_FAULT ||
               frame.vector == TRAP_VECTOR_MACHINE_CHECK) {
        trap_kernel(&frame);
    }
    core_context_from_frame(context, &frame);
    context->fs_base = read_fs_base();
    context->gs_base = read_gs_base();
    return exit;
}

static bool take_wake_up(struct core_area *area)
{
    if (area->wake_ups == 0) {
        return false;
    }
    area->wake_ups = 0;
    return true;
}

struct user_exit core_run(struct core_context *context)
{
    CHECK(!platform_is_core_0());
    struct core_area *area = core_own_area();
    if (area->has_avx != context->has_avx) {
        trap_allow_avx(context->has_avx);
        area->has_avx = context->has_avx;
    }
    load_cpu_number(&area->cpu, context->cpu);
    area->needs_interrupt = true;
    const struct user_exit exit =
        area->wake_ups != 0 ? (struct user_exit){.vector = TRAP_VECTOR_FIRST} : run_ring_3(context);
    area->needs_interrupt = false;
    if (exit.vector == TRAP_VECTOR_FIRST && take_wake_up(area)) {
        area->must_step = true;
    }
    return exit;
}

/* --- Waiting --- */

void core_wake(unsigned core)
{
    CHECK(core < core_set.count);
    struct core_area *area = core_set.areas[core];
    if (core == 0) {
        CHECK(core_set.count > 1);
        apic_send(core_set.first_apic_id, core_set.wake_vector);
    } else if (area->wake_ups++ == 0 && area->needs_interrupt) {
        apic_send(area->apic_id, core_set.wake_vector);
    }
}

bool core_spin_until(bool (*is_done)(void *context), void *context, uint64_t timeout_ns)
{
    for (uint64_t start_ns = 0;;) {
        for (unsigned i = 0; i < SPINS_PER_CLOCK; i++) {
            if (is_done(context)) {
                return true;
            }
            if (!core_set.is_emulated) { /* there it takes QEMU's global lock */
                __builtin_ia32_pause();
            }
        }
        const uint64_t now_ns = timer_now_ns();
        start_ns = start_ns != 0 ? start_ns : now_ns;
        if (now_ns - start_ns >= timeout_ns) {
            return is_done(context);
        }
    }
}

static bool is_woken(void *area)
{
    return ((struct core_area *)area)->wake_ups != 0;
}

static void halt_until_woken(struct core_area *area)
{
    area->needs_interrupt = true;
    while (area->wake_ups == 0) {
        processor_idle();
    }
    area->needs_interrupt = false;
}

void core_loop(void)
{
    struct core_area *area = core_own_area();
    halt_until_woken(area);
    for (;;) {
        (void)take_wake_up(area);
        area->must_step = false;
        if (!lending_core_step(area->number) && !jobs_core_step(area->number) && !area->must_step &&
            !core_spin_until(is_woken, area, IDLE_SPIN_NS)) {
            halt_until_woken(area);
        }
    }
}
