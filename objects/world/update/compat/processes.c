/* The resource limits of processes in earlier forms. */
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/linux/process/process.h"

/* The former maximum stood for no limit. */
static void raise_nproc_limits(struct state_memory *memory)
{
    (void)memory;
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        for (unsigned i = 0; i < 2; i++) {
            if (process->rlimits[RLIMIT_NPROC][i] == THREADS_PROGRAM_STATIC)
                process->rlimits[RLIMIT_NPROC][i] = THREADS_PROGRAM_MAX;
        }
    }
}

STATE_CONVERSION(15, nproc_limit, NULL, raise_nproc_limits);
