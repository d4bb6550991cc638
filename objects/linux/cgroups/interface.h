/* The interface files of a control group, such as cgroup.procs and pids.max. A file exists only if
 * its setting is enforced. Inodes store table indexes, so only append rows. */
#ifndef OBJECTS_LINUX_CGROUPS_INTERFACE_H
#define OBJECTS_LINUX_CGROUPS_INTERFACE_H

#include <stdint.h>

struct cgroup;
struct dentry;

/* Adds and removes files as the group's controllers require. New ones belong to the caller.
 * 0; -ENOMEM, or -EEXIST (a child has a file's name): some are missing. */
int64_t interface_update(struct cgroup *group);
/* Unlink the file. Open descriptors get ENODEV from now on. */
void interface_remove(struct dentry *dentry);
/* The content of this file has changed: inotify reports IN_MODIFY, and poll POLLPRI. */
void interface_notify(const struct cgroup *group, const char *name);

#endif
