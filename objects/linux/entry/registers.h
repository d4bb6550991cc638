/* The registers of a Linux program while the personality works for it, and the way in and out.
 *
 * A program's `syscall` instruction arrives at entry_call, an interruption by the kernel's
 * tick at entry_tick, a fault at entry_fault. Each switches to the running thread's
 * own stack, keeps all registers there and calls one of the three functions below; then the program
 * goes on with the registers as they stand. */
#ifndef OBJECTS_LINUX_ENTRY_REGISTERS_H
#define OBJECTS_LINUX_ENTRY_REGISTERS_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi.h"
#include "include/abi_defects.h"

#define FLAG_TRAP 0x100ull
#define FLAG_DIRECTION 0x400ull
#define FLAGS_OF_PROGRAMS 0x40dd5ull /* that a signal handler or a tracer may change */
#define FLAGS_ALWAYS 0x202ull

#define CALLS 512 /* numbers from here on are none of Linux's */

/* In the order in which entry.S pops them. */
struct registers {
    uint64_t r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi;
    uint64_t whole; /* 0: it goes on behind a call, where rcx and r11 may be anything */
    uint64_t rip, flags, rsp, reserved;
};

static_assert(offsetof(struct registers, rax) == offsetof(struct abi_program, rax) &&
                  offsetof(struct registers, rsp) == offsetof(struct abi_program, rsp),
              "the kernel can load them");

/* What the kernel tells of a tick, rcx and r11, and of a fault (include/abi.h). Who handles a fault
 * takes it first (fault_take): until then another one stops the world. */
extern uint64_t entry_tick_words[2];
extern struct abi_fault entry_fault_words;

extern const char entry_call, entry_tick, entry_fault;
/* Where a task is taken up whose call, or whose turn, is to go on in new code: rbx is its registers,
 * r12 one of the functions below, and rsp stands ENTRY_AREA_BYTES below the registers. */
extern const char entry_again;
#define ENTRY_AREA_BYTES 2784
extern const char world_code_first, world_code_end;
/* Around the load of kernel_probe. */
extern const char kernel_probe_first, kernel_probe_end;

/* The end of the stack that the next entry uses. */
extern uint64_t entry_stack;
/* Of the world's own memory in the near window: stacks behind it are programs'. */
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

/* Go on as a program with these registers, of a stack that is not needed any more. */
_Noreturn void entry_go(struct registers *registers);

/* Called by entry.S. */
void entry_on_call(struct registers *registers);
void entry_on_tick(struct registers *registers);
void entry_on_fault(struct registers *registers);
/* A fault of the personality itself, or the watchdog. */
void entry_on_own_fault(struct registers *registers);

#endif
