/* membarrier(2). A recall stops a thread's core, which orders its accesses and serializes it. */
#include <asm-generic/errno.h>
#include <linux/membarrier.h>

#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/task.h"

enum { COMMANDS = 2 * MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE - 1 }; /* up to that */

static int64_t order_own_threads(void)
{
    lending_recall_space(space_tables(process_current()->space)->root);
    return 0;
}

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
        return registered[0] ? order_own_threads() : -EPERM;
    case MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE:
        return registered[1] ? order_own_threads() : -EPERM;
    case MEMBARRIER_CMD_GLOBAL:
    case MEMBARRIER_CMD_GLOBAL_EXPEDITED:
        lending_recall_all();
        return 0;
    default:
        return 0;
    }
}
