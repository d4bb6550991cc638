/* Runs the threads that a world lends to other cores (include/abi/cores.h, docs/design.md).
 *
 * Portable, above kernel/cores/hardware.h, and without globals. All functions except lending_step
 * are for core 0. replicate/ reaches it through include/machine_cores.h. */
#ifndef EIDOLON_KERNEL_CORES_LENDING_H
#define EIDOLON_KERNEL_CORES_LENDING_H

#include "include/abi/cores.h"
#include "include/machine_cores.h"
#include "kernel/user/user.h"
#include "replicate/node/node.h"

struct lending;

/* Reserves memory for core_count() > 1 cores, and sets machine->cores. Both arguments are borrowed
 * for ever. `physical` translates addresses for core_load_root. NULL: no memory. */
struct lending *lending_create(struct machine *machine, struct node *node,
                               uint64_t (*physical)(const void *memory));

static inline bool lending_has_call(uint64_t number)
{
    return number >= ABI_CALL_LEND && number <= ABI_CALL_CPU_NUMBER;
}

/* As node_world_call, for such a call in rax and rdi. `lending` is NULL on a node with one core. */
bool lending_call(struct lending *lending, struct user_registers *registers, uint64_t *result);

/* Serves the cores that have stopped, and starts those that may run. Call it after each node_tick,
 * before node_deadline_ns, and after each trap of the world. */
void lending_poll(struct lending *lending);

/* On core `number`: one step, with at most one core_run. False: nothing to do until core_wake. */
bool lending_step(struct lending *lending, unsigned number);

#endif
