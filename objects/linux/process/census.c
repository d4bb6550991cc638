#include "objects/linux/process/census.h"

#include "objects/core/state.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"

/* Programs leave the others to the world's ports. */
#define PROCESSES_OF_PROGRAMS (budget_processes_max() - PLACES_KEPT)

STATE_VARIABLE(unsigned, threads_left_polled);

uint32_t census_user(const struct process *process)
{
    if (process == NULL)
        return SHORTAGE_ROOT;
    const uint32_t user = process->cred.uids[EFFECTIVE];
    const bool is_confined =
        process->pid_namespace != NULL && !credentials_capable(&process->cred, CAP_SYS_ADMIN);
    return user != 0 || is_confined ? user : SHORTAGE_ROOT;
}

uint64_t census_sum(uint32_t user, uint64_t (*weigh)(const struct process *process))
{
    uint64_t sum = 0;
    for (const struct process *process = NULL; (process = processes_next(process)) != NULL;)
        sum += census_user(process) == user ? weigh(process) : 0;
    return sum;
}

uint64_t census_sum_files(uint32_t user, uint64_t (*weigh)(const struct file *file))
{
    uint64_t sum = 0;
    for (const struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        if (census_user(process) != user)
            continue;
        for (int fd = number_next(process, 0); fd >= 0; fd = number_next(process, fd + 1))
            sum += weigh(number_file(process, fd));
    }
    return sum;
}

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

/* How many tasks the world has stacks for now. */
static unsigned stacks_limit(unsigned used)
{
    const unsigned left = threads_left(THREAD_PROGRAM);
    return used + (left > PLACES_KEPT ? left - PLACES_KEPT : 0);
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

static uint64_t weigh_process(const struct process *process)
{
    (void)process;
    return 1;
}

static uint64_t count_processes(uint32_t user)
{
    return census_sum(user, weigh_process);
}

static uint64_t weigh_tasks(const struct process *process)
{
    return process->tasks;
}

static uint64_t count_tasks(uint32_t user)
{
    return census_sum(user, weigh_tasks);
}

static bool admit_task(void)
{
    const unsigned used = census_tasks();
    add_stacks(shortage_is_exempt() ? 1 : used / 7 + 2);
    if (used < (shortage_is_exempt() ? stacks_limit(used) : shortage_share(stacks_limit(used))))
        return shortage_admits(SHORTAGE_THREADS, used, 1, sysctl_get(SYSCTL_THREADS_MAX),
                               count_tasks);
    shortage_set(SHORTAGE_THREADS, true);
    return false;
}

bool census_admit(bool is_thread)
{
    if (!is_within_rlimit())
        return false;
    if (!is_thread && !shortage_admits(SHORTAGE_PROCESSES, census_processes(), 1,
                                       PROCESSES_OF_PROGRAMS, count_processes))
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
    const unsigned limit = stacks_limit(used);
    if (used + limit / SHORTAGE_RELIEF_SHARE < shortage_share(limit))
        shortage_released(SHORTAGE_THREADS, used, sysctl_get(SYSCTL_THREADS_MAX));
}
