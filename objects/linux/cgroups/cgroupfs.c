#include "objects/linux/cgroups/cgroupfs.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/interface.h"
#include "objects/linux/cgroups/limits.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/namespace.h"

static struct cgroup *namespace_root(void)
{
    struct cgroup *root = namespace_current(NAMESPACE_CGROUP);
    return root != NULL ? root : cgroup_root();
}

struct node *cgroupfs_root(void)
{
    return interface_update(cgroup_root()) == 0 ? namespace_root()->folder : NULL;
}

struct cgroup *cgroupfs_group(const struct node *node)
{
    bool is_ours = node != NULL && S_ISDIR(node->mode) && volume_of(node)->type == VOLUME_CGROUPS;
    return is_ours ? node->bound : NULL;
}

/* --- Directories ------------------------------------------------------------------------------ */

static void remove_group(struct cgroup *group)
{
    struct node *folder = group->folder;
    while (folder->first != NULL)
        interface_remove(folder->first);
    if (folder->names != NULL)
        interface_remove(folder->names);
    cgroup_remove(group);
}

static int64_t cgroupfs_mkdir(const struct place *place, uint32_t mode)
{
    int64_t error = place->node != NULL ? -EEXIST : mount_may_write(place->folder_mount);
    if (error == 0)
        error = identity_may(identity_current(), place->folder, MAY_WRITE | MAY_EXEC);
    if (error != 0 || strchr(place->name, '\n') != NULL)
        return error != 0 ? error : -EINVAL;
    struct node *folder = tree_add(place, mode);
    if (folder == NULL)
        return -ENOMEM;
    struct cgroup *group;
    error = cgroup_new(cgroupfs_group(place->folder), folder, &group);
    if (error != 0) {
        entry_remove(folder->names);
        return error;
    }
    error = interface_update(group);
    if (error != 0)
        remove_group(group);
    else
        inotify_notify_name(place->folder, place->name, folder, IN_CREATE, 0);
    return error;
}

static int64_t cgroupfs_rmdir(const struct place *place)
{
    struct cgroup *group = cgroupfs_group(place->node);
    int64_t error = identity_may(identity_current(), place->folder, MAY_WRITE | MAY_EXEC);
    if (error != 0)
        return error;
    if ((place->folder->mode & S_ISVTX) != 0 && !identity_owns(place->folder) &&
        !identity_owns(place->node))
        return -EPERM;
    if (place_is_covered(place))
        return -EBUSY;
    if (group == NULL)
        return -ENOTDIR;
    if (group->living > 0 || group->descendants > 0)
        return -EBUSY;
    inotify_notify_name(place->folder, place->name, place->node, IN_DELETE, 0);
    remove_group(group);
    return 0;
}

const struct node_operations cgroupfs_operations = {.mkdir = cgroupfs_mkdir,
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

static int64_t may_write_procs(const struct identity *who, const struct cgroup *group)
{
    const struct entry *procs = folder_entry(group->folder, "cgroup.procs");
    return procs == NULL ? -EACCES : identity_may(who, procs->node, MAY_WRITE);
}

int64_t cgroupfs_may_move(const struct identity *who, const struct cgroup *from,
                          const struct cgroup *to)
{
    const struct cgroup *common = from;
    while (!cgroup_is_within(to, common))
        common = common->parent;
    int64_t error = may_write_procs(who, common);
    bool is_inner = to->parent != NULL && (to->subtree_control & CONTROLLER_MEMORY) != 0;
    return error == 0 && is_inner ? -EBUSY : error;
}

int64_t cgroupfs_find_for_child(int number, struct cgroup **group)
{
    const struct file *file = file_or_path_of(number);
    struct cgroup *to = file == NULL ? NULL : cgroupfs_group(file->node);
    int64_t error = to == NULL ? -EBADF : may_write_procs(identity_current(), to);
    if (error == 0)
        error = cgroupfs_may_move(identity_current(), cgroup_of(process_current()), to);
    if (error == 0)
        *group = to;
    return error;
}

/* --- For /proc -------------------------------------------------------------------------------- */

void cgroupfs_add_path(struct text *text, const struct cgroup *group)
{
    const struct cgroup *top = namespace_root();
    const struct node *folders[CGROUP_DEPTH_MAX];
    unsigned count = 0;
    if (group == top)
        text_add(text, "/");
    for (; !cgroup_is_within(group, top); top = top->parent)
        text_add(text, "/..");
    for (const struct cgroup *step = group; step != top; step = step->parent)
        folders[count++] = step->folder;
    while (count > 0) {
        const struct node *folder = folders[--count];
        text_add(text, "/%s", (folder->names != NULL ? folder->names : folder->lost_name)->name);
    }
    if (group->is_removed)
        text_add(text, " (deleted)");
}

void cgroupfs_add_summary(struct text *text)
{
    uint64_t count = cgroup_root()->descendants + 1;
    text_add(text, "#subsys_name\thierarchy\tnum_cgroups\tenabled\n");
    text_add(text, "memory\t0\t%lu\t1\npids\t0\t%lu\t1\n", count, count);
}
