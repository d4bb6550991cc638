/* The queue of jobs that core 0 offers to the other cores (include/machine.h). It needs no lock. */
#ifndef EIDOLON_KERNEL_CORES_JOBS_H
#define EIDOLON_KERNEL_CORES_JOBS_H

#include "include/machine.h"

/* Gives `machine` its job functions, if another core runs. Call it before node_create. */
void jobs_attach(struct machine *machine);

#endif
