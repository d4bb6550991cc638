/* Process isolation: while a program runs, the page tables do not map the world's own memory
 * (include/abi/isolation.h).
 *
 * Each address space has open and closed upper tables (kernel/memory/space.h). A node switches
 * between them by one of two methods:
 *   - ABI_ISOLATION_ROOTS writes CR3. That is correct on every processor, and the only method
 *     for a space that overlaps (include/abi/overlap.h).
 *   - ABI_ISOLATION_FLUSH changes the first entry of the open root, and executes `invlpg`. Our QEMU
 *     then selects one of its two TLBs for ring 3 (TLB_OF_*). For another QEMU, closing invalidates
 *     ABI_FLUSH_PAGE, which empties the TLB of ring 3, but keeps the kernel's and the jump cache.
 *     Each is used only after isolation_choose has seen it work.
 *
 * Invariants:
 *   1. While `closed` is set, neither the tables nor the TLB in use map a page of the world's own memory.
 *   2. Outside of user_enter, every root has its usual entries.
 *
 * kernel/trap.S switches without leaving user_enter, so this file is also included by assembly. */
#ifndef EIDOLON_KERNEL_ISOLATION_H
#define EIDOLON_KERNEL_ISOLATION_H

/* Offsets in struct isolation_switch. */
#define SWITCH_CLOSED 0
#define SWITCH_FLUSHES 1
#define SWITCH_IS_FAST 2
#define SWITCH_HAS_TWO_TLBS 3
#define SWITCH_FIRST_ENTRY 8
#define SWITCH_TO_OPEN 16
#define SWITCH_TO_CLOSE 24
#define SWITCH_FAR 32
#define SWITCH_DIRECTORIES 40
#define SWITCH_OFFSET_MAX 48
#define SWITCH_CLOSING_ADDRESS 56

/* Values of `flushes`: which entries of the open root change. */
#define FLUSHES_NOT 0 /* none; CR3 does */
#define FLUSHES_NEAR 1
#define FLUSHES_FAR 2 /* those of the far window, too */

/* Addresses for `invlpg` (cluster-sim/qemu-*.patch). */
#define TLB_OF_PROGRAMS 0x4549444f00000000
#define TLB_OF_OWN_CODE 0x4549444f00000001

#ifndef __ASSEMBLER__

#include <stdbool.h>
#include <stdint.h>

#include "kernel/user/user.h"

/* What kernel/trap.S needs to open and close. */
struct isolation_switch {
    bool closed;                    /* a program runs */
    uint8_t flushes;                /* FLUSHES_* */
    bool is_fast;                   /* ABI_CALL_LEAVE may take its fast path */
    bool has_two_tlbs;              /* one of them is filled only while `closed` is set */
    volatile uint64_t *first_entry; /* of the open root */
    uint64_t to_open, to_close;     /* values for that entry if `flushes`, otherwise for CR3 */
    const uint64_t *far;            /* struct world_memory_map */
    const uint64_t *directories;
    uint64_t offset_max;      /* of a struct abi_program in the near window */
    uint64_t closing_address; /* for `invlpg`, if `flushes` */
    uint8_t flushes_if_possible;
    bool traps_leave; /* the loop must see each return to a program */
};

extern struct isolation_switch isolation_switch;

/* Set user_isolation. Once at boot, after world_memory_init_pool and before any page is added: it
 * runs ring 3 in the world's first pages, and removes them again. (isolation_choose.c) */
void isolation_choose(void);

/* Directly before user_enter: load the tables for `registers`, which are sanitized. `has_programs`:
 * the world speaks ABI 2 or later. */
void isolation_enter(const struct user_registers *registers, bool has_programs);
/* Directly after it. True: ring 3 came back from a program. */
bool isolation_leave(void);

#endif
#endif
