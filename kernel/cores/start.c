/* Intel SDM volume 3, "MP Initialization". Cores start one at a time, through kernel/boot/boot.S.
 *
 * An area is never offered to a second core. So one that answers late disturbs nobody: it finds
 * another's id in core_boot_ticket, or QUESTION_REFUSED in its own area, and halts. */
#include "kernel/cores/start.h"

#include <string.h>

#include "drivers/apic.h"
#include "drivers/madt.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/timer.h"
#include "include/check.h"
#include "include/disk/cpu_features.h"
#include "kernel/cores/area.h"
#include "kernel/cpu_faults.h"
#include "kernel/layout.h"
#include "kernel/log.h"
#include "kernel/memory/memory.h"
#include "kernel/memory/paging.h"

enum {
    NS_PER_US = 1000,
    INIT_US = 10000,
    STARTUP_US = 200,
    ANSWER_SPIN_US = 100,
    ANSWER_US_MAX = 5000000, /* an overloaded host may not run a virtual core for a long time */
    REPORT_US_MAX = 20000000,
    FAILURES_MAX = 3, /* bounds the time and RAM that a wrong table costs */

    COMPARE_US = 2000,
    COUNTER_SKEW_TICKS_MAX = 2000, /* about 1 us, for which timer_now_ns may stand still */
    QUESTION_FIRST = 1,
    QUESTION_LAST = 1000,
    QUESTION_ACCEPTED,
    QUESTION_REFUSED,
};

static_assert(CORE_AREAS_BASE == PLATFORM_OTHER_STACKS, "platform_is_core_0");
static_assert(sizeof(struct core_area) <= PAGE_BYTES, "the first page of an area");
static_assert(2 * PAGE_BYTES + TRAP_STACKS * (PAGE_BYTES + EMERGENCY_STACK_BYTES) +
                      CORE_STACK_BYTES <
                  CORE_AREA_BYTES,
              "an area holds its stacks");

/* Shared with kernel/boot/boot.S. */
extern const char core_trampoline[], core_trampoline_end[];
_Atomic uint64_t core_boot_ticket; /* a stack's top, plus the low byte of its core's APIC id */
uint64_t core_boot_root;
_Noreturn void core_main(void);

void core_syscall_entry(void);

/* What the others take over from core 0. */
static struct {
    const void *idt;
    uint64_t pat, cr4, features;
} model;

/* --- On the new core --- */

/* False: core 0 has refused this core. */
static bool answer_questions(struct core_area *area)
{
    for (;;) {
        const unsigned question = area->question;
        if (question > QUESTION_LAST) {
            return question == QUESTION_ACCEPTED;
        }
        if (question != area->answer) {
            area->counter = read_tsc();
            area->answer = question;
        }
    }
}

void core_main(void)
{
    struct core_area *area = core_own_area();
    trap_init_core(&area->tables, model.idt, core_syscall_entry);
    write_cr4(read_cr4() | CR4_PGE);
    /* CR4 now has the protections that this core supports. */
    area->features = read_cr4() == model.cr4 ? cpu_features_read() : ~model.features;
    if (user_lacks_for_programs() == NULL) {
        trap_allow_bases(true);
    }
    write_msr(MSR_PAT, model.pat);
    write_msr(MSR_KERNEL_GS_BASE, (uint64_t)area);
    cpu_faults_enable();
    if (!apic_start_core() || !answer_questions(area)) {
        processor_stop();
    }
    core_loop();
}

/* --- On core 0 --- */

static uint64_t after_us(uint64_t us)
{
    return timer_now_ns() + us * NS_PER_US;
}

static void sleep_us(uint64_t us)
{
    for (const uint64_t until_ns = after_us(us); timer_now_ns() < until_ns;) {
        timer_arm(until_ns);
        platform_idle();
    }
}

/* How many low bits of an APIC id distinguish the threads of one physical core. */
static unsigned thread_bits(void)
{
    enum { TOPOLOGY = 0xb, LEVEL_SMT = 1 };
    if ((cpu_features_word(TOPOLOGY, 0, CPU_ECX) >> 8 & 0xff) == LEVEL_SMT) {
        return cpu_features_word(TOPOLOGY, 0, CPU_EAX) & 31;
    }
    return (cpu_features_word(0x8000001e, 0, CPU_EBX) >> 8 & 0xff) != 0; /* AMD before Zen 2 */
}

static void list_cores(struct madt_cores *listed)
{
    struct acpi_table madt;
    if (!acpi_find_table("APIC", &madt)) {
        madt = (struct acpi_table){0};
    }
    madt_list_cores(&madt, apic_id(), thread_bits(), apic_is_x2apic(), listed);
}

/* Returns its top. */
static uint64_t add_stack(uint64_t guard_page, size_t bytes)
{
    memory_reserve_at(guard_page + PAGE_BYTES, bytes);
    return guard_page + PAGE_BYTES + bytes;
}

static struct core_area *offer_area(unsigned index, uint32_t id)
{
    const uint64_t base = CORE_AREAS_BASE + (uint64_t)index * CORE_AREA_BYTES;
    memory_reserve_at(base, PAGE_BYTES);
    struct core_area *area = (struct core_area *)base;
    area->apic_id = id;
    area->number = core_set.count;
    area->cpu = UINT32_MAX;
    uint64_t top = base + PAGE_BYTES;
    for (unsigned i = 0; i < TRAP_STACKS; i++) {
        top = add_stack(top, EMERGENCY_STACK_BYTES);
        area->tables.task_state.ist[i] = top;
    }
    core_boot_ticket = add_stack(top, CORE_STACK_BYTES) | (uint8_t)id;
    return area;
}

static void send_startup(uint32_t id, uint64_t trampoline)
{
    apic_send(id, APIC_INIT);
    sleep_us(processor_is_virtual() ? STARTUP_US : INIT_US);
    for (unsigned i = 0; i < 2; i++) {
        apic_send(id, APIC_STARTUP | (uint32_t)(trampoline / PAGE_BYTES));
        sleep_us(STARTUP_US);
    }
}

static bool has_answered(void *context)
{
    const struct core_area *area = context;
    return area->answer == area->question;
}

static bool ask(struct core_area *area, unsigned question)
{
    area->question = question;
    for (uint64_t us = 0; us < ANSWER_US_MAX;) {
        if (core_spin_until(has_answered, area, (uint64_t)ANSWER_SPIN_US * NS_PER_US)) {
            return true;
        }
        /* Sleeps are summed, as a pause of the whole machine is not this core's fault. */
        const uint64_t step_us = STARTUP_US + us / 8;
        sleep_us(step_us);
        us += step_us;
    }
    return has_answered(area);
}

/* Returns why the core is unusable, or NULL. Its counter has to lie between two readings of ours,
 * so delays make the comparison coarser, but never fail it. */
static const char *examine(struct core_area *area)
{
    if (!ask(area, QUESTION_FIRST)) {
        return "it does not answer";
    }
    if (area->features != model.features) {
        return "its features differ from core 0's";
    }
    const uint64_t until_ns = after_us(COMPARE_US);
    do {
        const uint64_t before = read_tsc();
        if (!ask(area, area->question + 1)) {
            return "it has stopped answering";
        }
        if ((int64_t)(before - area->counter) > COUNTER_SKEW_TICKS_MAX ||
            (int64_t)(area->counter - read_tsc()) > COUNTER_SKEW_TICKS_MAX) {
            return "its time stamp counter differs from core 0's";
        }
    } while (area->question < QUESTION_LAST && timer_now_ns() < until_ns);
    return NULL;
}

static void start_core(unsigned index, uint32_t id, uint64_t trampoline)
{
    struct core_area *area = offer_area(index, id);
    send_startup(id, trampoline);
    const char *refusal = examine(area);
    core_boot_ticket = 0;
    area->question = refusal == NULL ? QUESTION_ACCEPTED : QUESTION_REFUSED;
    if (refusal == NULL) {
        core_set.areas[core_set.count++] = area;
    } else {
        log_format(LOG_WARNING, "cores: the core with APIC id %u stays unused: %s", id, refusal);
    }
}

/* The interrupt itself ends the loop's halt or the world's turn. */
static void on_wake(void *context)
{
    (void)context;
}

static void start_listed(const struct madt_cores *listed)
{
    const uint64_t trampoline = memory_low_page();
    if (trampoline == 0) {
        log_line(LOG_WARNING, "cores: none can start, as the firmware leaves no RAM below 512 KiB");
        return;
    }
    memcpy(memory_direct(trampoline), core_trampoline,
           (uintptr_t)core_trampoline_end - (uintptr_t)core_trampoline);
    core_boot_root = memory_physical(memory_root_table());
    core_set.first_apic_id = apic_id();
    core_set.wake_vector = trap_claim_vector(on_wake, NULL);
    model.idt = trap_create_core_idt();
    model.pat = read_msr(MSR_PAT);
    model.cr4 = read_cr4();
    model.features = cpu_features_read();
    timer_share();
    for (unsigned i = 1; i < listed->count && core_set.count < core_set.configured &&
                         i - core_set.count < FAILURES_MAX;
         i++) {
        start_core(i, listed->ids[i], trampoline);
    }
}

void cores_start(unsigned configured)
{
    enum { RDTSCP = 1 << 27, RDPID = 1 << 22 };
    CHECK(configured >= 1);
    CHECK(configured <= ABI_CORES_MAX);
    core_set.configured = configured;
    /* With tcg-cpuid=off, QEMU's emulation is a hypervisor without a name. */
    core_set.is_emulated =
        processor_is_emulated() || (processor_is_virtual() && cpuid(0x40000000, 0).ebx == 0);
    core_set.has_tsc_aux = (cpu_features_word(CPU_LEAF_AMD, 0, CPU_EDX) & RDTSCP) != 0 ||
                           (cpu_features_word(7, 0, CPU_ECX) & RDPID) != 0;
    if (configured == 1) {
        return;
    }
    struct madt_cores listed;
    list_cores(&listed);
    if (listed.count > 1) {
        start_listed(&listed);
    }
    log_format(core_set.count < configured ? LOG_WARNING : LOG_INFO,
               "cores: %u of %u configured are online; ACPI lists %u%s", core_set.count, configured,
               listed.count, core_set.is_emulated ? "; they are emulated" : "");
}

unsigned cores_count_listed(void)
{
    struct madt_cores listed;
    list_cores(&listed);
    return listed.count;
}

void cores_stop(void)
{
    for (unsigned core = 1; core < core_set.count && platform_is_core_0(); core++) {
        if (!core_set.areas[core]->has_failed) {
            apic_send(core_set.areas[core]->apic_id, APIC_INIT);
        }
    }
}

/* Only an NMI reaches core 0 while it waits for this core. It may interrupt anything, so core 0
 * might hang; then this core resets the machine. */
void cores_report_failure(const bool *is_known)
{
    core_own_area()->has_failed = true;
    __asm__ volatile("wbinvd" : : : "memory"); /* a reset discards this core's caches */
    if (apic_start_core() && !__atomic_load_n(is_known, __ATOMIC_SEQ_CST)) {
        apic_send(core_set.first_apic_id, APIC_NMI);
    }
    for (const uint64_t until_ns = after_us(REPORT_US_MAX); timer_now_ns() < until_ns;) {
    }
    processor_reset();
}
