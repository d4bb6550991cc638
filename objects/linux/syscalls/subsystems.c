/* Connects the core of the Linux layer to the subsystems above it. */
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/net_namespace.h"
#include "objects/linux/syscalls/calls.h"
#include "objects/linux/terminals/terminal.h"

/* Runs for each component of a path. The test of `bound` saves ordinary inodes a call. */
const struct inode_operations *inode_operations_of(const struct inode *inode)
{
    static const struct inode_operations stored = {0};
    if (inode->generator != 0)
        return proc_inode_operations(inode);
    return inode->bound != NULL && cgroupfs_group(inode) != NULL ? &cgroupfs_operations : &stored;
}

static void populate_tree(void)
{
    terminals_init();
    generated_inodes_init();
}

const struct subsystems subsystems = {
    .ipc_namespace = {ipc_namespace_new, ipc_namespace_free},
    .net_namespace = {net_namespace_new, net_namespace_free},
    .populate_tree = populate_tree,
    .tty_driver = terminal_device,
    .mqueue_volume = ipc_namespace_queues,
    .new_devpts = terminals_new_instance,
    .new_proc = generated_inodes_new_proc,
    .release_terminal = terminals_end_session,
    .undo_semaphores = semaphores_end,
    .syscall_name = calls_name,
};
