/* Ring 3: loading the world's registers, running it, and saving them when it comes back.
 *
 * The saved block is plain memory without addresses of this node: it is part of the world record, goes to disks and peers, and may
 * be written by anyone who controls one. Everything that the processor would refuse to load, or that would give ring 3 a right,
 * is made harmless at each entry. */
#ifndef EIDOLON_KERNEL_USER_H
#define EIDOLON_KERNEL_USER_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The world's registers. A format on disk and on the wire, as a part of struct world_record. */
struct user_registers {
    uint64_t rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp;
    uint64_t r8, r9, r10, r11, r12, r13, r14, r15;
    uint64_t rip, rflags;
    /* From ABI 2 on; in others they mean nothing. */
    uint64_t fs_base, gs_base;
    uint64_t foreign_handler, own_first, own_end;          /* ABI_CALL_FOREIGN */
    uint64_t tick_handler, tick_ns, tick_at, tick_used_ns; /* ABI_CALL_TICK; what was computed since */
    uint64_t fault_handler, fault_at;                      /* ABI_CALL_FAULT */
    uint64_t space;                                        /* ABI_CALL_SPACE */
    uint64_t keys;                /* USER_KEYS_CLOSED: a program runs that ABI_CALL_LEAVE started */
    uint64_t isolated;            /* ABI_CALL_ISOLATE */
    uint64_t watch_at, watch_ns;  /* ABI_CALL_WATCH */
    uint64_t watch_seen, watch_used_ns; /* the last `progress`; what was computed since */
    uint64_t cpu_features;        /* replicate/node/node_features.h */
    uint64_t cpu_number;          /* ABI_CALL_CPU_NUMBER */
    /* ABI_VERSION_AVX: the upper halves of ymm0 to ymm12. Those of the other three are the last 48
     * bytes of `fpu`, which fxsave leaves to software. */
    uint8_t ymm_high[13][16];
    uint8_t fpu[512];             /* as fxsave64 leaves it */
};

static_assert(offsetof(struct user_registers, fs_base) == 144, "kernel/user/user.S");
static_assert(offsetof(struct user_registers, ymm_high) == 304, "kernel/user/ymm.inc");
static_assert(offsetof(struct user_registers, space) == 232, "stored worlds have it there");
static_assert(offsetof(struct user_registers, keys) == 240, "stored worlds have it there");
static_assert(offsetof(struct user_registers, watch_used_ns) == 280, "as world_record.h has it");
static_assert(offsetof(struct user_registers, fpu) == 512, "fxsave needs 16-byte alignment");
static_assert(sizeof(struct user_registers) == 1024, "the block of the world record");

/* Kernels up to release 0.3.2 load `keys` into PKRU, where this value denies the world's own pages. */
enum { USER_KEYS_CLOSED = 12 };

/* Why ring 3 came back. */
struct user_exit {
    uint64_t vector;              /* TRAP_VECTOR_SYSCALL, an exception, or an interrupt that user_run has already handled */
    uint64_t error;               /* the exception's error code */
    uint64_t address;             /* page fault: the address */
};

/* Bits of the error code of a page fault. */
enum { FAULT_PRESENT = 1, FAULT_WRITE = 2, FAULT_USER = 4, FAULT_RESERVED = 8, FAULT_FETCH = 16 };

static inline bool user_is_canonical(uint64_t address)
{
    return (uint64_t)((int64_t)(address << 16) >> 16) == address;
}

/* What this processor lacks to run programs beside a world's own code, of fsgsbase, smep and smap: without the last two the
 * kernel would not be safe on tables that a program has a part in. Words with commas between them; NULL: nothing. */
const char *user_lacks_for_programs(void);
/* Whether it has all that x86-64-v3 adds. */
bool user_has_cpu_v3(void);

/* Load `registers` (borrowed; 16-byte aligned) of a world that speaks `abi`, run ring 3 until it traps, save them back.
 * Interrupts are handled before it returns. The caller sees to the world's pages. */
struct user_exit user_run(struct user_registers *registers, uint32_t abi);

/* user_run releases their node lock while ring 3 runs. NULL: the node has one core. */
extern struct machine_cores *user_cores;

/* --- user_state.c --- */

/* This node's method: ABI_ISOLATION_ROOTS, unless isolation_choose has found a faster one. */
extern unsigned user_isolation;

bool user_is_in_own_code(const struct user_registers *registers);
/* Does a program run? With ABI_CALL_ISOLATE `keys` alone tells. Without it, so does an instruction
 * pointer outside the world's own code. */
bool user_is_foreign(const struct user_registers *registers);
/* It goes on at `handler`, which finds in rcx and r11 where it was; rcx is 0 for a program that has
 * strayed into the world's own code, and cannot go on there. */
void user_divert(struct user_registers *registers, uint64_t handler);

/* Put the sentence for an exception of the world into `reason` (FAULT_REASON_BYTES_MAX). */
void user_describe_fault(const struct user_registers *registers, const struct user_exit *exit, char *reason);

#endif
