/* The x87, SSE and AVX registers of tasks. handlers.c implements this. */
#ifndef OBJECTS_LINUX_PROCESS_FPU_H
#define OBJECTS_LINUX_PROCESS_FPU_H

#include "objects/linux/entry/registers.h"

struct task;

/* Resets the current task's registers, as for a new program. For a task that has not started, it
 * loads them into the CPU: call entry_go next. */
void fpu_reset(struct registers *registers);
/* The x87 control word and MXCSR of the current task's call, which a child inherits; never 0. */
uint64_t fpu_control_of(struct registers *registers);
/* Loads such a value into the CPU. 0: no change. */
void fpu_load_control(uint64_t control);
/* Copies any task's registers in XSAVE format. Returns the bytes that the CPU uses. */
size_t fpu_get(const struct task *task, uint8_t image[ENTRY_AREA_BYTES]);
/* Sets them. False: the CPU would reject the image, or the task has not started. */
bool fpu_set(struct task *task, const uint8_t image[ENTRY_AREA_BYTES]);

#endif
