/* The world ABI, version 2: threads of programs on a node's other cores (docs/system.md).
 *
 * The world's own code runs on core 0 alone. It may *lend* a thread to another core, by a slot in
 * its memory. That core delivers no events: it stops the thread before any instruction that needs
 * the world's own code, and the thread repeats that instruction on core 0.
 *
 * Each freeze writes the registers into the slot. After a resume nothing is lent. */
#ifndef EIDOLON_ABI_CORES_H
#define EIDOLON_ABI_CORES_H

#include <assert.h>
#include <stdint.h>

#include "include/abi/abi.h"
#include "include/abi/isolation.h"

#define ABI_CORES_MAX 16 /* including core 0 */
#define ABI_SLOT_BYTES 2048
#define ABI_SLOT_FPU_BYTES 832

enum abi_return {
    ABI_RETURN_NONE,
    ABI_RETURN_REPEAT,  /* the next instruction has to run on core 0 */
    ABI_RETURN_STEPPED, /* the thread set the trap flag, and has completed a single step */
};

/* The world does not write to a slot between ABI_CALL_LEND and ABI_CALL_RECALL. */
struct abi_slot {
    struct abi_program program;
    uint64_t fs_base, gs_base;
    uint64_t space;                  /* as for ABI_CALL_SPACE */
    uint64_t ran_ns;                 /* the kernel adds the thread's processor time */
    uint32_t faults;                 /* and its write faults, which ABI_CALL_BACKLOG omits */
    uint16_t cpu;                    /* for rdtscp and rdpid */
    uint16_t returned;               /* enum abi_return; ends ABI_CALL_WAIT, and causes a tick */
    uint8_t fpu[ABI_SLOT_FPU_BYTES]; /* in the standard format of xsave */
};

static_assert(sizeof(struct abi_slot) <= ABI_SLOT_BYTES, "a slot is within one page");

/* rdi: a slot in the heap, aligned to ABI_SLOT_BYTES. Returns 0. -ABI_EAGAIN: no core is free, or
 * cores have recently been slow to stop. -ABI_EINVAL: a bad slot, or no ABI_CALL_ISOLATE. */
#define ABI_CALL_LEND 48
/* rdi: a slot. The world waits until the core has stopped. Whatever the result, the thread does not
 * run, and the slot has its registers. */
#define ABI_CALL_RECALL 49
/* rdi: enum abi_cores_query. The results may change at a resume. */
#define ABI_CALL_CORES 50
/* rdi: what rdtscp and rdpid report on core 0, below ABI_CORES_MAX. It survives a resume. */
#define ABI_CALL_CPU_NUMBER 51

enum abi_cores_query {
    ABI_CORES_CONFIGURED, /* the cluster's setting; this node may have fewer */
    ABI_CORES_STALE_CODE, /* 1: a core may execute code that another has overwritten (emulation) */
    ABI_CORES_RUNNING,    /* on this node, including core 0 */
};

#endif
