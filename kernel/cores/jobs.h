/* The queue of jobs that core 0 offers to the other cores (include/machine.h). It needs no lock. */
#ifndef EIDOLON_KERNEL_CORES_JOBS_H
#define EIDOLON_KERNEL_CORES_JOBS_H

#include "include/machine.h"

/* Gives `machine` its job functions. Call it before node_create, and only if another core runs. */
void jobs_attach(struct machine *machine);

/* For another core that has no thread to run: does a job, if one waits. False: the core may halt,
 * and is woken for the next. It overwrites the vector registers, and needs 16 KiB of stack. */
bool jobs_step(unsigned core);

#endif
