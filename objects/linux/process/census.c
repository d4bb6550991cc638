#include "objects/linux/process/census.h"

#include "objects/core/state.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"

/* Programs leave the others to the world's ports. */
#define PROCESSES_OF_PROGRAMS (budget_processes_max() - PLACES_KEPT)

STATE_VARIABLE(unsigned, threads_left_polled);

unsigned census_processes(void)
{
    unsigned count = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        count++;
    return count;
}

unsigned census_tasks(void)
{
    unsigned count = 0;
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task))
        count++;
    return count;
}

/* It depends on how many stacks the world has. */
static unsigned tasks_limit(unsigned used)
{
    unsigned left = threads_left(THREAD_PROGRAM);
    unsigned limit = used + (left > PLACES_KEPT ? left - PLACES_KEPT : 0);
    return limit < sysctl_get(SYSCTL_THREADS_MAX) ? limit
                                                  : (unsigned)sysctl_get(SYSCTL_THREADS_MAX);
}

static bool is_within_rlimit(void)
{
    const struct credentials *own = credentials_current();
    uint64_t limit = process_limit(process_current(), RLIMIT_NPROC), count = 0;
    if (limit >= THREADS_PROGRAM_MAX || own->uids[REAL] == 0 ||
        credentials_capable(own, CAP_SYS_RESOURCE) || credentials_capable(own, CAP_SYS_ADMIN))
        return true;
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task))
        count += task->cred.uids[REAL] == own->uids[REAL];
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        count += process->ended && process->cred.uids[REAL] == own->uids[REAL];
    return count < limit;
}

/* Most worlds take stacks when they need them. Those of the reserve are taken ahead, as there may
 * be no memory for them when root comes. */
static void add_stacks(unsigned spare)
{
    budget_add_stacks(PLACES_KEPT + spare);
}

static bool admit_task(void)
{
    unsigned used = census_tasks();
    add_stacks(shortage_is_exempt() ? 1 : used / 7 + 2);
    return shortage_admits(SHORTAGE_THREADS, used, tasks_limit(used));
}

bool census_admit(bool is_thread)
{
    if (!is_within_rlimit())
        return false;
    if (!is_thread &&
        !shortage_admits(SHORTAGE_PROCESSES, census_processes(), PROCESSES_OF_PROGRAMS))
        return false;
    return admit_task();
}

static bool is_exhausted(enum shortage shortage)
{
    return (shortages_now() >> shortage & 1) != 0;
}

void census_note_free_process(void)
{
    if (is_exhausted(SHORTAGE_PROCESSES))
        shortage_released(SHORTAGE_PROCESSES, census_processes(), PROCESSES_OF_PROGRAMS);
}

void census_poll(void)
{
    unsigned left = is_exhausted(SHORTAGE_THREADS) ? threads_left(THREAD_PROGRAM) : 0;
    if (left == STATE(threads_left_polled))
        return;
    STATE(threads_left_polled) = left;
    if (!is_exhausted(SHORTAGE_THREADS))
        return;
    unsigned used = census_tasks();
    add_stacks(used / 5 + 2); /* perhaps only memory was missing */
    shortage_released(SHORTAGE_THREADS, used, tasks_limit(used));
}
