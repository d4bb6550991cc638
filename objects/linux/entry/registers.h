/* Saved user registers (Linux's pt_regs), and entry to and exit from the Linux layer.
 *
 * `syscall` arrives at entry_call, a timer tick at entry_tick, a fault at entry_fault. Each saves
 * the registers on the thread's own stack, calls entry_on_..., and restores them. */
#ifndef OBJECTS_LINUX_ENTRY_REGISTERS_H
#define OBJECTS_LINUX_ENTRY_REGISTERS_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/abi.h"
#include "include/abi/defects.h"

#define FLAG_TRAP 0x100ull
#define FLAG_DIRECTION 0x400ull
#define FLAGS_OF_PROGRAMS 0x40dd5ull /* bits that a signal handler or a tracer may change */
#define FLAGS_ALWAYS 0x202ull

#define CALLS 512 /* above every system call number */

/* In the order in which entry.S pops them. */
struct registers {
    uint64_t r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi;
    uint64_t whole; /* 0: returning from a system call, which may clobber rcx and r11 */
    uint64_t rip, flags, rsp, reserved;
};

static_assert(offsetof(struct registers, rax) == offsetof(struct abi_program, rax) &&
                  offsetof(struct registers, rsp) == offsetof(struct abi_program, rsp),
              "the kernel can load them");

/* The kernel stores rcx and r11 at a tick, and the details of a fault (include/abi/abi.h). A fault
 * handler calls fault_take first: until then, a second fault stops the world. */
extern uint64_t entry_tick_words[2];
extern struct abi_fault entry_fault_words;

extern const char entry_call, entry_tick, entry_fault;
/* Resumes a task after a live update: rbx points to its registers, r12 to one of the functions
 * below, and rsp is ENTRY_AREA_BYTES below the registers. */
extern const char entry_again;
#define ENTRY_AREA_BYTES 2784
extern const char world_code_first, world_code_end;
/* These labels enclose the load instruction of kernel_probe. */
extern const char kernel_probe_first, kernel_probe_end;

/* The end of the stack that the next entry uses. */
extern uint64_t entry_stack;
/* The end of the world's own memory in the near window. Stacks above it are programs'. */
extern uint64_t entry_memory_end;
/* Bytes of xsave's area; 0: the processor, or its kernel, has only fxsave's registers. */
extern uint64_t entry_xsave;
/* How programs are resumed (isolation.h): ENTRY_RETURNS_*. */
extern uint64_t entry_keys;
#define ENTRY_RETURNS_DIRECTLY 0
#define ENTRY_RETURNS_BY_KERNEL 1 /* by ABI_CALL_LEAVE */
#define ENTRY_RETURNS_ISOLATED 2  /* ... on its fast path */
/* Shared with the kernel. */
extern volatile struct abi_watch entry_watch;
/* While it differs from the count in struct abi_undo, system calls ask the hook `undone`. */
extern uint64_t entry_undos_seen;

static inline bool entry_was_undone(void)
{
    return entry_undos_seen != *(const volatile uint64_t *)ABI_UNDO_ADDRESS;
}

/* At each system call, each fault and each round of the scheduler. Any of them may give another
 * thread work, so ticks are needed again. */
static inline void entry_note_progress(void)
{
    entry_watch.progress++;
    entry_watch.quiet_until_ns = 0;
}

/* Enters user mode with these registers, abandoning the current stack. */
_Noreturn void entry_go(struct registers *registers);

/* Called by entry.S. */
void entry_on_call(struct registers *registers);
void entry_on_tick(struct registers *registers);
void entry_on_fault(struct registers *registers);
/* A fault in the Linux layer itself, or the watchdog. */
void entry_on_own_fault(struct registers *registers);
/* Raises SIGTRAP for a single step that the current task has completed on another core. */
void entry_raise_step(struct registers *registers);
/* Handles the fault of a task that has jumped beyond PROGRAM_END there, as to the vsyscall page. It
 * cannot repeat that on core 0. Otherwise it does nothing. */
void entry_handle_far_jump(struct registers *registers);

#endif
