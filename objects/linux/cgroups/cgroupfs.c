#include "objects/linux/cgroups/cgroupfs.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/interface.h"
#include "objects/linux/cgroups/limits.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/namespace.h"

static struct cgroup *namespace_root(void)
{
    struct cgroup *root = namespace_current(NAMESPACE_CGROUP);
    return root != NULL ? root : cgroup_root();
}

struct inode *cgroupfs_root(void)
{
    return interface_update(cgroup_root()) == 0 ? namespace_root()->dir : NULL;
}

struct cgroup *cgroupfs_group(const struct inode *inode)
{
    bool is_ours =
        inode != NULL && S_ISDIR(inode->mode) && volume_of(inode)->type == VOLUME_CGROUPS;
    return is_ours ? inode->bound : NULL;
}

/* --- Directories ------------------------------------------------------------------------------ */

static void remove_group(struct cgroup *group)
{
    struct inode *dir = group->dir;
    while (dir->first != NULL)
        interface_remove(dir->first);
    if (dir->aliases != NULL)
        interface_remove(dir->aliases);
    cgroup_remove(group);
}

static int64_t cgroupfs_mkdir(const struct path_lookup *lookup, uint32_t mode)
{
    int64_t error = lookup->inode != NULL ? -EEXIST : mount_may_write(lookup->dir_mount);
    if (error == 0)
        error = credentials_permit(credentials_current(), lookup->dir, MAY_WRITE | MAY_EXEC);
    if (error != 0 || strchr(lookup->name, '\n') != NULL)
        return error != 0 ? error : -EINVAL;
    struct inode *dir = tree_add(lookup, mode);
    if (dir == NULL)
        return -ENOMEM;
    struct cgroup *group;
    error = cgroup_new(cgroupfs_group(lookup->dir), dir, &group);
    if (error != 0) {
        dentry_remove(dir->aliases);
        return error;
    }
    error = interface_update(group);
    if (error != 0)
        remove_group(group);
    else
        inotify_notify_name(lookup->dir, lookup->name, dir, IN_CREATE, 0);
    return error;
}

static int64_t cgroupfs_rmdir(const struct path_lookup *lookup)
{
    struct cgroup *group = cgroupfs_group(lookup->inode);
    int64_t error = credentials_permit(credentials_current(), lookup->dir, MAY_WRITE | MAY_EXEC);
    if (error != 0)
        return error;
    if ((lookup->dir->mode & S_ISVTX) != 0 && !credentials_own_inode(lookup->dir) &&
        !credentials_own_inode(lookup->inode))
        return -EPERM;
    if (lookup_is_mount_point(lookup))
        return -EBUSY;
    if (group == NULL)
        return -ENOTDIR;
    if (group->living > 0 || group->descendants > 0)
        return -EBUSY;
    inotify_notify_name(lookup->dir, lookup->name, lookup->inode, IN_DELETE, 0);
    remove_group(group);
    return 0;
}

const struct inode_operations cgroupfs_operations = {.mkdir = cgroupfs_mkdir,
                                                     .rmdir = cgroupfs_rmdir};

void cgroupfs_reset(void)
{
    struct cgroup *root = cgroup_root();
    for (struct process *process = NULL; (process = cgroup_next_process(root, process)) != NULL;)
        cgroup_move(process, root);
    while (root->descendants > 0) {
        for (struct cgroup *group = cgroups_next(NULL), *next; group != NULL; group = next) {
            next = cgroups_next(group);
            if (group->descendants == 0)
                remove_group(group);
        }
    }
    root->subtree_control = 0;
    root->depth_max = root->descendants_max = CGROUP_UNLIMITED;
}

/* --- Delegation ------------------------------------------------------------------------------- */

static int64_t may_write_procs(const struct credentials *who, const struct cgroup *group)
{
    const struct dentry *procs = directory_lookup(group->dir, "cgroup.procs");
    return procs == NULL ? -EACCES : credentials_permit(who, procs->inode, MAY_WRITE);
}

int64_t cgroupfs_may_move(const struct credentials *who, const struct cgroup *from,
                          const struct cgroup *to)
{
    const struct cgroup *common = from;
    while (!cgroup_is_within(to, common))
        common = common->parent;
    int64_t error = may_write_procs(who, common);
    bool is_inner = to->parent != NULL && (to->subtree_control & CONTROLLER_MEMORY) != 0;
    return error == 0 && is_inner ? -EBUSY : error;
}

int64_t cgroupfs_find_for_child(int fd, struct cgroup **group)
{
    const struct file *file = file_or_path_of(fd);
    struct cgroup *to = file == NULL ? NULL : cgroupfs_group(file->inode);
    int64_t error = to == NULL ? -EBADF : may_write_procs(credentials_current(), to);
    if (error == 0)
        error = cgroupfs_may_move(credentials_current(), cgroup_of(process_current()), to);
    if (error == 0)
        *group = to;
    return error;
}

/* --- For /proc -------------------------------------------------------------------------------- */

void cgroupfs_add_path(struct text *text, const struct cgroup *group)
{
    const struct cgroup *top = namespace_root();
    const struct inode *directories[CGROUP_DEPTH_MAX];
    unsigned count = 0;
    if (group == top)
        text_add(text, "/");
    for (; !cgroup_is_within(group, top); top = top->parent)
        text_add(text, "/..");
    for (const struct cgroup *step = group; step != top; step = step->parent)
        directories[count++] = step->dir;
    while (count > 0) {
        const struct inode *dir = directories[--count];
        text_add(text, "/%s", (dir->aliases != NULL ? dir->aliases : dir->unlinked_dentry)->name);
    }
    if (group->is_removed)
        text_add(text, " (deleted)");
}

void cgroupfs_add_summary(struct text *text)
{
    uint64_t count = cgroup_root()->descendants + 1;
    text_add(text, "#subsys_name\thierarchy\tnum_cgroups\tenabled\n");
    /* Java ignores all limits unless these three are listed. No group can enable them. */
    text_add(text, "cpuset\t0\t%lu\t1\ncpu\t0\t%lu\t1\ncpuacct\t0\t%lu\t1\n", count, count, count);
    text_add(text, "memory\t0\t%lu\t1\npids\t0\t%lu\t1\n", count, count);
}
