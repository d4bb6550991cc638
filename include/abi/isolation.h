/* The world ABI, version 2: how a world keeps programs from its own memory (process isolation).
 *
 * While a program runs that ABI_CALL_LEAVE has started, the processor's page tables do not map the
 * world's own memory. They map it again when one of the world's handlers begins.
 *
 * Also included by assembly. */
#ifndef EIDOLON_ABI_ISOLATION_H
#define EIDOLON_ABI_ISOLATION_H

/* rdi: address of a struct abi_program. Ring 3 continues as a program with these registers, and any
 * access to the world's own memory is a fault of that program.
 * Returns only on failure: -ABI_EFAULT: there are no registers at rdi.
 * rdi = 0: returns 1, as the node can hide the world's memory.
 *
 * After ABI_CALL_ISOLATE there is a fast path: rsi is ABI_FLUSH_PAGE, and the instruction before
 * the call reads a byte there. A failure then also destroys rsi, rdx, r8 and r9. */
#define ABI_CALL_LEAVE 18

/* rdi = 1: the world starts programs only by ABI_CALL_LEAVE, and never its own code. So whatever
 * runs after that call is a program, wherever it jumps, and so is all code outside the world's own.
 * rdi = 0, the default: registers that point to the world's own code and stack are its own.
 * Returns the node's ABI_ISOLATION_*; -ABI_EINVAL: another value. */
#define ABI_CALL_ISOLATE 20

#define ABI_ISOLATION_ROOTS 1 /* two sets of page tables, and a write of CR3 each way */
#define ABI_ISOLATION_FLUSH 2 /* one entry is changed; QEMU's TLB is switched or flushed */
#define ABI_ISOLATION_UNSAFE \
    3 /* as ROOTS, but the emulator lets ring 3 reach the kernel's memory */

/* A read-only large page that only the world's own code can read; its content means nothing. Once
 * QEMU's TLB of ring 3 has held it, `invlpg` of it empties that TLB and no other. */
#define ABI_FLUSH_PAGE 0xfffe00000

/* Two numbers that are no system calls of Linux. With them a program's `syscall` instruction does
 * not lead to the world's handler, but is ABI_CALL_CLOCK or ABI_CALL_WALL_CLOCK. */
#define ABI_PROGRAM_CLOCK 0x45490002
#define ABI_PROGRAM_WALL_CLOCK 0x45490003

#endif
