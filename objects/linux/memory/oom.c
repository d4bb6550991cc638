#include "objects/linux/memory/oom.h"

#include <stdio.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/signal_numbers.h"
#include "objects/linux/process/task.h"

static bool can_end(const struct process *process)
{
    return process->space != NULL && space_pages(process->space) > 0 &&
           process->oom_score_adj > OOM_SCORE_ADJ_MIN && !process->is_builtin;
}

static int64_t all_frames(void)
{
    return (int64_t)(abi_info()->memory_bytes / PAGE_BYTES);
}

static int64_t weight_of(const struct process *process)
{
    return (int64_t)space_frames(process->space) +
           process->oom_score_adj * all_frames() / OOM_SCORE_ADJ_MAX;
}

int oom_score(const struct process *process)
{
    if (!can_end(process))
        return 0;
    return (int)(OOM_SCORE_ADJ_MAX + weight_of(process) * OOM_SCORE_ADJ_MAX / all_frames()) * 2 / 3;
}

static struct process *largest(void)
{
    struct process *most = NULL;
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && (most == NULL || weight_of(process) > weight_of(most)))
            most = process;
    }
    return most;
}

bool oom_kill_one(const struct space *wanting)
{
    const struct process *most = largest();
    if (most == NULL)
        return false;
    struct space *space = most->space;
    if (!most->ending) {
        char line[400];
        (void)snprintf(line, sizeof line,
                       "no memory is left: process %d, %s, ends, which has %lu MiB", most->id,
                       most->program, space_frames(space) >> 8);
        console_log(line);
    }
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->space == space)
            process_end(process, SIGKILL);
    }
    const struct process *current = process_current();
    if (space == wanting || (current != NULL && current->space == space))
        return false;
    space_clear(space); /* none of its tasks goes on as a program */
    return true;
}
