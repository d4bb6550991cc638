/* An interpreter that starts before its world has a cluster of its own, and waits for one. */
#include <asm-generic/errno.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/process/task.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/python.h"

static enum { AHEAD_NOT, AHEAD_TO_START, AHEAD_STARTS, AHEAD_WAITS } ahead;

static void ahead_thread(void *is_restart)
{
    if (ahead == AHEAD_TO_START)
        ahead = AHEAD_STARTS;
    if (ahead == AHEAD_STARTS || is_restart != NULL)
        jobs_start_shared();
}

GATE(169, ahead_thread);

void python_start_ahead(void)
{
    if (python_is_there() && thread_create(THREAD_EXEC, gate_ahead_thread, NULL, NULL) != NULL)
        ahead = AHEAD_TO_START;
}

void ahead_restart(void)
{
    (void)thread_create(THREAD_EXEC, gate_ahead_thread, &ahead, NULL); /* or the next job does it */
}

bool python_is_ahead(void)
{
    return ahead != AHEAD_NOT;
}

bool python_starts_ahead(void)
{
    return ahead == AHEAD_TO_START || (ahead == AHEAD_STARTS && jobs_have_interpreter());
}

void python_end_ahead(void)
{
    ahead = AHEAD_NOT;
    task_event(&ahead);
}

int64_t ahead_answer(bool waits)
{
    if (!process_current()->is_builtin)
        return -EINVAL;
    while (waits && ahead != AHEAD_NOT) {
        ahead = AHEAD_WAITS;
        int64_t error = task_wait(&ahead, ABI_NEVER);
        if (error != 0)
            return error;
    }
    return ahead != AHEAD_NOT;
}
