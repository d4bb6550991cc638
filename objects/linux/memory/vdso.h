/* The vDSO: one page that all programs map, and by which they read the clocks (vdso.S). */
#ifndef OBJECTS_LINUX_MEMORY_VDSO_H
#define OBJECTS_LINUX_MEMORY_VDSO_H

#include <stdbool.h>
#include <stdint.h>

struct registers;
struct space;

/* Returns its address in `space`; 0: there is no memory. */
uint64_t vdso_map(struct space *space);

/* Up to release 0.3.2 the vDSO jumped into the Linux layer's code, which isolation forbids. */

/* Patches such a page after a live update. No instruction moves, and only the first of each
 * function changes, so threads may be suspended anywhere in it. Also stores the history there
 * (include/world/world_identity.h). */
void vdso_update(void);
/* Handles the fault of a thread that had already loaded the old jump target. If `address` is such a
 * target, emulates the function with the arguments in `registers`. */
bool vdso_answer_jump(uint64_t address, const struct registers *registers, uint64_t *result);

#endif
