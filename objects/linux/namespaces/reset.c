#include "objects/linux/namespaces/reset.h"

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/mounts/calls.h"

void namespaces_reset(void)
{
    mounts_remove_all();
    cgroupfs_reset();
    ipc_namespace_clear_first();
    mounts_add_usual();
}
