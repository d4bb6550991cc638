/* Control groups, version 2 (cgroups(7)): the hierarchy, its members, the freezer, and the
 * controller `pids`. cgroupfs.h shows them as files.
 *
 * All threads of a process are in one group. A process in the root group has `cgroup` NULL.
 * A removed group stays until nothing refers to it, such as a zombie. */
#ifndef OBJECTS_LINUX_CGROUPS_CGROUP_H
#define OBJECTS_LINUX_CGROUPS_CGROUP_H

#include "objects/linux/cgroups/memory.h"
#include "objects/linux/process/task.h"

#define CGROUP_UNLIMITED UINT64_MAX

enum { CONTROLLER_MEMORY = 1, CONTROLLER_PIDS = 2 };
#define CONTROLLERS_ALL (CONTROLLER_MEMORY | CONTROLLER_PIDS)

struct cgroup_times {
    uint64_t user_ns, system_ns;
};

struct cgroup_pids {
    uint64_t max, refused;
    uint64_t reserved[2];
};

struct cgroup {
    struct cgroup *parent; /* NULL: it is the root */
    struct inode *dir;     /* its `bound` points back here until the group is removed */
    uint32_t number;       /* below CGROUPS_MAX; 0: the root */
    uint32_t references;   /* its name, children, processes, namespaces and IP sockets */
    uint32_t living;       /* processes in and below it; not counted for the root */
    uint32_t subtree_control;
    bool is_removed;
    bool is_frozen; /* `freeze` is set here or above */
    uint64_t freeze, depth_max, descendants_max, descendants;
    struct cgroup_times times; /* members' times on leaving, minus those on joining */
    struct cgroup_pids pids;
    struct cgroup_memory memory;
    struct address_rules *address_rules; /* owned; NULL: none (sockets/address_filter.h) */
    uint64_t reserved[7];
};

/* -- The hierarchy -- */

struct cgroup *cgroup_root(void);
/* Looks up a group by its nonzero number. */
struct cgroup *cgroup_at(uint32_t number);
/* All but the root, in no order; begin with NULL. */
struct cgroup *cgroups_next(const struct cgroup *previous);
/* True for `top` itself, too. */
bool cgroup_is_within(const struct cgroup *group, const struct cgroup *top);
/* The controllers that its parent has enabled (cgroup.controllers). */
uint32_t cgroup_controllers(const struct cgroup *group);

/* Create a child, which takes a reference to `dir`. 0; -EAGAIN: a limit is reached; -ENOMEM. */
int64_t cgroup_new(struct cgroup *parent, struct inode *dir, struct cgroup **made);
/* The group must have no live process and no child. */
void cgroup_remove(struct cgroup *group);
void cgroup_hold(struct cgroup *group);
void cgroup_release(struct cgroup *group);
/* Controllers other than `kept` lose their settings. */
void cgroup_reset_controllers(struct cgroup *group, uint32_t kept);

/* -- Members -- */

struct cgroup *cgroup_of(const struct process *process);
/* The living processes in and below `top`; begin with NULL. */
struct process *cgroup_next_process(const struct cgroup *top, const struct process *previous);
/* Update the counts at fork (after `cgroup` is inherited), exit and reaping. */
void cgroup_note_fork(const struct process *process);
void cgroup_note_exit(const struct process *process);
void cgroup_note_reap(const struct process *process);
/* Migrate a live process, ignoring limits. */
void cgroup_move(struct process *process, struct cgroup *to);

/* Threads and zombies in and below it. O(processes). */
uint64_t cgroup_count_tasks(const struct cgroup *group);
/* Whether pids.max allows one more, here and above. A refusal is counted. */
bool cgroup_admits_task(struct cgroup *group);
/* Cumulative CPU time of the subtree. O(processes). */
struct cgroup_times cgroup_times_of(const struct cgroup *group);

/* `freeze` has changed. It takes effect at once, as no other task is running. */
void cgroup_apply_freeze(struct cgroup *top);

/* Whether its tasks must not return to user mode. Thawing wakes them. */
static inline bool cgroup_freezes(const struct process *process)
{
    return process->cgroup != NULL && process->cgroup->is_frozen;
}

struct table_use table_use_cgroups(void);

#endif
