/* The private memory of each core other than 0. For start.c, hardware.c and entry.S.
 *
 * An area has CORE_AREA_BYTES of addresses: a struct core_area, then the stacks, each above an
 * absent page. So the stack pointer identifies the core, even in an NMI. */
#ifndef EIDOLON_KERNEL_CORES_AREA_H
#define EIDOLON_KERNEL_CORES_AREA_H

#define CORE_AREA_BYTES 0x20000

/* Offsets in struct core_area. */
#define AREA_USER_RSP 0
#define AREA_KERNEL_RSP 12

#ifndef __ASSEMBLER__

#include "kernel/cores/hardware.h"
#include "kernel/trap.h"

struct core_area {
    uint64_t user_rsp; /* during the entry by `syscall` */
    struct trap_tables tables;
    uint32_t apic_id;
    unsigned number;

    /* At boot, the core answers each new `question` with its counter. */
    _Atomic unsigned question, answer;
    uint64_t counter, features;

    /* Only the core itself uses these. */
    uint32_t cpu; /* in TSC_AUX */
    bool has_avx;
    bool must_step; /* core_run has consumed a wake-up */

    /* The waker counts `wake_ups` and then reads `needs_interrupt`; the core does the reverse. All
     * four accesses are sequentially consistent, so at least one side sees the other. */
    _Atomic unsigned wake_ups;
    _Atomic bool needs_interrupt;
    _Atomic bool has_failed;
};

static_assert(offsetof(struct core_area, user_rsp) == AREA_USER_RSP, "entry.S");
static_assert(offsetof(struct core_area, tables.task_state.rsp) == AREA_KERNEL_RSP, "entry.S");

/* Constant after cores_start. */
struct started_cores {
    struct core_area *areas[ABI_CORES_MAX]; /* by number; core 0 has none */
    unsigned count, configured;
    unsigned wake_vector;
    uint32_t first_apic_id;
    bool is_emulated, has_tsc_aux;
};

extern struct started_cores core_set;

/* Not on core 0. */
static inline struct core_area *core_own_area(void)
{
    return (struct core_area *)((uintptr_t)__builtin_frame_address(0) &
                                -(uintptr_t)CORE_AREA_BYTES);
}

/* The main loop of a core that has started. */
_Noreturn void core_loop(void);

#endif
#endif
