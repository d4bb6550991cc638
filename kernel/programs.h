/* What the kernel does for programs that a world runs beside its own code (include/abi.h, version 2):
 * it fills the processor's tables from the world's, and leads what they cannot go on with to the
 * world's handlers.
 *
 * Each trap costs a bounded number of steps, whatever stands in the world's memory. Called by
 * kernel/loop.c alone, for worlds of ABI_VERSION_PROGRAMS or later. */
#ifndef EIDOLON_KERNEL_PROGRAMS_H
#define EIDOLON_KERNEL_PROGRAMS_H

#include <stdbool.h>
#include <stdint.h>

#include "kernel/user.h"
#include "replicate/node/node.h"

/* The calls that concern programs alone. False: `number` is another one. */
bool programs_call(struct node *node, struct user_registers *registers, uint64_t number,
                   const uint64_t arguments[4], uint64_t *result);

/* An exception of ring 3. True: it is dealt with, or comes again after the world has waited. False: it is
 * one of the world's own code, as in any world. */
bool programs_handle(struct node *node, struct user_registers *registers,
                     const struct user_exit *exit);

/* When the world's turn has to end for its next tick; UINT64_MAX: it wants none. One that is due while
 * the world's own code runs is looked for again soon. */
uint64_t programs_tick_due_ns(const struct user_registers *registers, uint64_t now_ns);
/* Ring 3 has run for `took_ns`: its tick or its watchdog may be due. */
void programs_count_time(struct node *node, struct user_registers *registers, uint64_t took_ns);
/* The world has waited for a page. That counts towards its tick, but not its watchdog. */
void programs_count_wait(struct user_registers *registers, uint64_t waited_ns);

#endif
