/* The x87, SSE and AVX registers of tasks. handlers.c implements this. */
#ifndef OBJECTS_LINUX_PROCESS_FPU_H
#define OBJECTS_LINUX_PROCESS_FPU_H

#include "objects/linux/entry/registers.h"

struct task;

/* The current task's x87, SSE and AVX registers become those of a new program. For a task that has
 * not begun, they are loaded into the processor: call entry_go next. */
void fpu_reset(struct registers *registers);
/* The x87 control word and MXCSR of the current task's call, which a child inherits; never 0. */
uint64_t fpu_control_of(struct registers *registers);
/* Into the processor. 0: they stay. */
void fpu_load_control(uint64_t control);
/* Those of any task, in the format of xsave. Returns how many of the bytes the processor uses. */
size_t fpu_get(const struct task *task, uint8_t image[ENTRY_AREA_BYTES]);
/* False: the processor would refuse them, or the task has not begun. */
bool fpu_set(struct task *task, const uint8_t image[ENTRY_AREA_BYTES]);

#endif
