#include "objects/linux/process/cpus.h"

#include <asm-generic/errno.h>

#include "include/abi/cores.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/lending.h"

static_assert(ABI_CORES_MAX <= 16, "a mask fits into struct task");

struct cpus {
    uint8_t last;    /* the count, less one */
    uint8_t current; /* the number of core 0 */
    uint64_t reserved[2];
};

STATE_VARIABLE(struct cpus, cpus);

unsigned cpus_count(void)
{
    return STATE(cpus).last + 1u;
}

unsigned cpus_count_of(const struct process *process)
{
    return process == NULL ? cpus_count() : process->last_cpu + 1;
}

static uint32_t all_of(const struct process *process)
{
    return (2u << process->last_cpu) - 1;
}

uint32_t cpus_mask_of(const struct task *task)
{
    return all_of(task->process) & ~(uint32_t)task->excluded_cpus;
}

unsigned cpus_current(void)
{
    return STATE(cpus).current;
}

/* --- Events ----------------------------------------------------------------------------------- */

static uint8_t last_configured(void)
{
    const int64_t count = abi_call(ABI_CALL_CORES, ABI_CORES_CONFIGURED, 0, 0);
    return count < 1 || count > ABI_CORES_MAX ? 0 : (uint8_t)(count - 1);
}

void cpus_note_resume(void)
{
    const uint8_t last = last_configured();
    if (last <= STATE(cpus).last)
        return;
    STATE(cpus).last = last;
    /* The world's own Python never executes again, and does not depend on the count. */
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        if (process->is_builtin && process->last_cpu < last)
            process->last_cpu = last;
    }
}

void cpus_note_reboot(void)
{
    STATE(cpus).last = last_configured();
}

void cpus_note_exec(struct process *process)
{
    struct task *task = process->first;
    process->last_cpu = STATE(cpus).last;
    if (task == NULL || task->cpu <= process->last_cpu)
        return;
    /* It has outlived a reboot with fewer CPUs. */
    if (cpus_mask_of(task) == 0)
        task->excluded_cpus = 0;
    lending_enter(task);
}

void cpus_choose(struct task *task, uint32_t taken)
{
    const uint32_t mask = cpus_mask_of(task), best = (mask & ~taken) != 0 ? mask & ~taken : mask;
    if ((best >> task->cpu & 1) == 0)
        task->cpu = (uint8_t)__builtin_ctz(best);
}

void cpus_enter(const struct task *task)
{
    if (STATE(cpus).current == task->cpu)
        return;
    STATE(cpus).current = task->cpu;
    abi_require(ABI_CALL_CPU_NUMBER, task->cpu, 0, 0);
}

/* --- System calls ----------------------------------------------------------------------------- */

int64_t linux_sched_getaffinity(int id, size_t bytes, uint64_t mask_at)
{
    const struct task *task = id < 0 ? NULL : pid_to_task(id);
    uint64_t mask;
    if (bytes < sizeof mask || bytes % sizeof mask != 0)
        return -EINVAL;
    if (task == NULL)
        return -ESRCH;
    mask = cpus_mask_of(task);
    return program_give(mask_at, &mask, sizeof mask) ? (int64_t)sizeof mask : -EFAULT;
}

int64_t linux_sched_setaffinity(int id, size_t bytes, uint64_t mask_at)
{
    uint16_t mask = 0;
    if (bytes > 0 && !program_take(&mask, mask_at, bytes < sizeof mask ? bytes : sizeof mask))
        return -EFAULT;
    struct task *task = id < 0 ? NULL : pid_to_task(id);
    if (task == NULL)
        return -ESRCH;
    if (id != 0 && !scheduling_may_change(&task->cred))
        return -EPERM;
    if ((mask & all_of(task->process)) == 0)
        return -EINVAL;
    lending_recall(task);
    task->excluded_cpus = (uint16_t)~mask;
    cpus_choose(task, 0);
    lending_enter(task_current());
    return 0;
}

int64_t linux_getcpu(uint64_t cpu_at, uint64_t numa_node_at)
{
    const uint32_t cpu = task_current()->cpu, numa_node = 0;
    return (cpu_at == 0 || program_give(cpu_at, &cpu, sizeof cpu)) &&
                   (numa_node_at == 0 || program_give(numa_node_at, &numa_node, sizeof numa_node))
               ? 0
               : -EFAULT;
}
