/* What lending and jobs need from the processor's cores. The simulator and tests have their own.
 *
 * Cores are numbered from 0, which runs the event loop, to core_count() - 1. Each other core runs
 *
 *     for (;;) if (!lending_core_step(core) && !jobs_core_step(core)) wait for core_wake;
 *
 * with interrupts off, on a stack of CORE_STACK_BYTES. It must not use drivers or the log; CHECK is
 * allowed. Any core may call the functions here, unless stated otherwise. */
#ifndef EIDOLON_KERNEL_CORES_HARDWARE_H
#define EIDOLON_KERNEL_CORES_HARDWARE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/cores.h"
#include "kernel/user/user.h"

enum { CORE_STACK_BYTES = 64 * 1024 };

/* A program's thread. core_run sanitizes the registers, so they may have any content. */
struct core_context {
    struct abi_program program;
    uint64_t fs_base, gs_base;
    uint32_t cpu; /* for rdpid */
    bool has_avx; /* the format of `fpu` is that of xsave; otherwise, of fxsave */
    _Alignas(64) uint8_t fpu[ABI_SLOT_FPU_BYTES];
};

/* Cores in use, including core 0. Constant from before the node is created. */
unsigned core_count(void);
/* The cluster's setting at this boot, at least core_count(). */
unsigned core_count_configured(void);
/* The caller's core. */
unsigned core_self(void);
/* For ABI_CORES_STALE_CODE. */
bool core_runs_stale_code(void);

/* Not on core 0. Use the page tables at the physical address `root`, and flush this core's TLB. The
 * core keeps using the kernel's half of them until the next call, even while idle. 0: the kernel's
 * own tables. */
void core_load_root(uint64_t root);

/* Not on core 0. Run the thread in ring 3 until it traps. The result's vector is one of:
 *   - TRAP_VECTOR_FIRST: core_wake, or no reason at all;
 *   - TRAP_VECTOR_DEBUG: a single step is complete;
 *   - TRAP_VECTOR_SYSCALL: rip is AT the two bytes of `syscall`, which has changed rcx and r11;
 *   - another exception: rip is at the instruction, also for int1, int3 and int $4. */
struct user_exit core_run(struct core_context *context);

/* Make `core` look again at what the caller has stored. Another core leaves core_run (or returns
 * at once from its next one) and calls its step functions; that takes an IPI only if it is halted
 * or in ring 3. Core 0 always gets an interrupt, like a device's. Never lost; a full barrier. */
void core_wake(unsigned core);

/* Spin until `is_done(context)`, for at most about `timeout_ns`. Returns its last result, and does
 * not call it again after true. */
bool core_spin_until(bool (*is_done)(void *context), void *context, uint64_t timeout_ns);

/* The node's monotonic clock, as machine->now_ns. */
uint64_t core_now_ns(void);

/* On core 0: what rdpid reports there. Cheap if it is unchanged. */
void core_set_cpu_number(uint32_t cpu);

/* --- Called by the other cores, from their first core_wake on. True: call again at once. --- */

bool jobs_core_step(unsigned core);
bool lending_core_step(unsigned core);

#endif
