#include "objects/linux/files/leases.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/uses.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/process/shortage.h"

struct lease {
    struct file *file;
    int type;
    int target;           /* differs from `type` while the lease is being broken, */
    uint64_t deadline_ns; /* ... and replaces it at this time */
    uint64_t reserved[1];
};

STATE_VARIABLE(struct lease[LEASES_MAX], leases);
STATE_VARIABLE(uint32_t, lease_count);

/* F_UNLCK once it has timed out. The record stays until its holder unlocks or closes the file. */
static int type_of(struct lease *lease)
{
    if (lease->type != lease->target && abi_clock() >= lease->deadline_ns)
        lease->type = lease->target;
    return lease->type;
}

static struct lease *lease_of(const struct file *file)
{
    for (uint32_t i = 0; i < STATE(lease_count); i++) {
        if (STATE(leases)[i].file == file)
            return &STATE(leases)[i];
    }
    return NULL;
}

/* Whether a lease of this type would conflict with an open file, or keep an opener waiting. */
static bool is_busy(const struct file *file, int type)
{
    const struct inode *inode = file->inode;
    for (struct lease *at = STATE(leases); at < STATE(leases) + STATE(lease_count); at++) {
        if (at->file->inode == inode && type_of(at) != at->target && at->target != type)
            return true;
    }
    if (type == F_RDLCK)
        return inode->writers > 0 || file_allows(file, true) || uses_map_to_write(inode);
    return inode->open_count > (inode->locks != NULL ? 2u : 1u); /* locks.c holds it, too */
}

/* Without CAP_LEASE, only a file's owner can have a lease on it. */
static uint64_t count_leases(uint32_t user)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < STATE(lease_count); i++)
        count += STATE(leases)[i].file->inode->uid == user;
    return count;
}

int64_t lease_set(struct file *file, int number, int type)
{
    const struct credentials *cred = credentials_current();
    struct lease *lease = lease_of(file);
    if (file->kind != &file_regular)
        return -EINVAL;
    if (file->inode->uid != cred->uids[FILE_SYSTEM] && !credentials_capable(cred, CAP_LEASE))
        return -EACCES;
    if (type == F_UNLCK) {
        lease_drop(file);
        return lease != NULL ? 0 : -EAGAIN;
    }
    if (type != F_RDLCK && type != F_WRLCK)
        return -EINVAL;
    if (is_busy(file, type))
        return -EAGAIN;
    if (lease == NULL &&
        !shortage_admits(SHORTAGE_LEASES, STATE(lease_count), 1, LEASES_MAX, count_leases))
        return -ENOLCK;
    if (!listener_begin_lease(file, number))
        return -ENOLCK;
    if (lease == NULL)
        lease = &STATE(leases)[STATE(lease_count)++];
    *lease = (struct lease){.file = file, .type = type, .target = type};
    task_event(&file->inode->writers);
    return 0;
}

int64_t lease_get(const struct file *file)
{
    const struct lease *lease = lease_of(file);
    return lease == NULL ? F_UNLCK : lease->target;
}

void lease_drop(const struct file *file)
{
    struct lease *lease = lease_of(file);
    if (lease == NULL)
        return;
    listener_end_lease(lease->file);
    *lease = STATE(leases)[--STATE(lease_count)];
    task_event(&file->inode->writers);
}

int64_t leases_break(struct inode *inode, bool writes, bool waits)
{
    const int target = writes ? F_UNLCK : F_RDLCK;
    uint64_t deadline_ns = ABI_NEVER;
    for (struct lease *at = STATE(leases); at < STATE(leases) + STATE(lease_count); at++) {
        if (at->file->inode != inode || type_of(at) == F_UNLCK || at->type == target)
            continue;
        if (at->target != target && at->target != F_UNLCK) {
            at->target = target;
            at->deadline_ns = abi_clock() + sysctl_get(SYSCTL_LEASE_BREAK_TIME) * 1000000000;
            listener_break_lease(at->file);
        }
        deadline_ns = at->deadline_ns < deadline_ns ? at->deadline_ns : deadline_ns;
    }
    if (deadline_ns == ABI_NEVER || !waits)
        return deadline_ns == ABI_NEVER ? 0 : -EAGAIN;
    /* The caller counts as an opener, or the holder could take a new lease before it runs again. */
    inode_get(inode);
    inode->writers += writes;
    const int64_t error = task_wait(&inode->writers, deadline_ns);
    inode->writers -= writes;
    inode_put(inode);
    return error != 0 ? -ERESTARTSYS : LEASE_RETRY;
}

struct table_use table_use_leases(void)
{
    return (struct table_use){STATE(lease_count), LEASES_MAX};
}
