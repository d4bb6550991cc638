/* CPU affinity, getcpu(2) and membarrier(2). There is one CPU. */
#include <asm-generic/errno.h>
#include <linux/membarrier.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"

static int64_t check_task(int id)
{
    return id < 0 ? -EINVAL : pid_to_task(id) == NULL ? -ESRCH : 0;
}

/* --- The processor ---------------------------------------------------------------------------- */

enum { COMMANDS = 2 * MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE - 1 }; /* up to that */

/* There is one: what one task has written, all others see. */
int64_t linux_membarrier(int command, unsigned flags)
{
    bool *registered = process_current()->membarrier_registered;
    if (flags != 0 || (command & ~COMMANDS) != 0 || (command & (command - 1)) != 0)
        return -EINVAL;
    switch (command) {
    case MEMBARRIER_CMD_QUERY:
        return COMMANDS;
    case MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED:
        registered[0] = true;
        return 0;
    case MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE:
        registered[1] = true;
        return 0;
    case MEMBARRIER_CMD_PRIVATE_EXPEDITED:
        return registered[0] ? 0 : -EPERM;
    case MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE:
        return registered[1] ? 0 : -EPERM;
    default:
        return 0;
    }
}

int64_t linux_sched_getaffinity(int id, size_t bytes, uint64_t mask)
{
    const uint64_t first = 1;
    int64_t error = check_task(id);
    if (bytes < sizeof first || bytes % sizeof first != 0)
        return -EINVAL;
    if (error != 0)
        return error == -EINVAL ? -ESRCH : error;
    return program_give(mask, &first, sizeof first) ? (int64_t)sizeof first : -EFAULT;
}

int64_t linux_sched_setaffinity(int id, size_t bytes, uint64_t mask)
{
    uint8_t first = 0;
    if (bytes > 0 && !program_take(&first, mask, sizeof first))
        return -EFAULT;
    int64_t error = check_task(id);
    if (error != 0)
        return -ESRCH;
    if (id != 0 && !scheduling_may_change(&pid_to_task(id)->cred))
        return -EPERM;
    return (first & 1) != 0 ? 0 : -EINVAL;
}

int64_t linux_getcpu(uint64_t processor, uint64_t numa_node)
{
    const uint32_t first = 0;
    return (processor == 0 || program_give(processor, &first, sizeof first)) &&
                   (numa_node == 0 || program_give(numa_node, &first, sizeof first))
               ? 0
               : -EFAULT;
}
