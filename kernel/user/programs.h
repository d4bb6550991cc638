/* Kernel support for a world's programs (include/abi/abi.h, version 2). It fills shadow page tables
 * from the world's tables, and forwards other traps to the world's handlers.
 *
 * Each trap takes bounded time, whatever the world's memory contains. Called by kernel/loop.c and
 * kernel/cores/, for worlds of ABI_VERSION_PROGRAMS or later. */
#ifndef EIDOLON_KERNEL_PROGRAMS_H
#define EIDOLON_KERNEL_PROGRAMS_H

#include <stdbool.h>
#include <stdint.h>

#include "kernel/user/user.h"
#include "replicate/node/node.h"

/* Handle an ABI call that concerns programs. False: `number` is not such a call. */
bool programs_call(struct node *node, struct user_registers *registers, uint64_t number,
                   const uint64_t arguments[4], uint64_t *result);

/* Handle a ring 3 exception. True: it is resolved, or recurs after the world has waited. False: it
 * is an ordinary fault of the world's own code. */
bool programs_handle(struct node *node, struct user_registers *registers,
                     const struct user_exit *exit);

/* Handle an exception of a lent thread, without the world's handlers. `only_grants`: on its
 * own core. True: it can go on, perhaps after the world has waited. */
bool programs_serve_lent(struct node *node, struct user_registers *registers,
                         const struct user_exit *exit, bool only_grants);

/* When to preempt the world for its next timer tick; UINT64_MAX: never. A tick that is due while
 * the world's own code runs is retried soon. */
uint64_t programs_tick_due_ns(const struct user_registers *registers, uint64_t now_ns);
/* Ring 3 has run for `took_ns`: its tick or its watchdog may be due. */
void programs_count_time(struct node *node, struct user_registers *registers, uint64_t took_ns);
/* Before a turn: a new history begins with a tick, so that the world learns of it before the
 * interrupted program continues. The world may have to wait then. */
void programs_heed_history(struct node *node, struct user_registers *registers);
/* Before a turn: a frame that waits may bring the tick forward. The world may have to wait then. */
void programs_heed_frames(struct node *node, struct user_registers *registers);
/* Deliver a tick now, due or not. The world may have to wait for room instead. */
void programs_preempt(struct node *node, struct user_registers *registers);
/* The world has waited for a page. That counts towards its tick, but not its watchdog. */
void programs_count_wait(struct user_registers *registers, uint64_t waited_ns);

#endif
