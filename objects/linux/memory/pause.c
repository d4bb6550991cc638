#include "objects/linux/memory/pause.h"

#include "objects/linux/memory/space.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/throttle.h"

bool pause_for_others(void)
{
    const struct task *task = task_current();
    if (task == NULL)
        return true;
    throttle_yield();
    return !task->ends && !task->process->ending;
}

void pause_if_overdue(void)
{
    if (entry_watch.tick_is_due)
        (void)pause_for_others();
}

void pause_to_free_memory(void)
{
    struct process *process = process_current();
    if (process->tasks != 1 || process->space == NULL)
        return;
    if (space_pages(process->space) > process->maxrss_pages)
        process->maxrss_pages = space_pages(process->space);
    space_drain(process->space);
}
