#include "objects/linux/cgroups/cgroup.h"

#include <asm-generic/errno.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/cgroups/interface.h"
#include "objects/linux/cgroups/limits.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/usage.h"

STATE_VARIABLE(struct cgroup, root_cgroup);
STATE_VARIABLE(struct cgroup *[CGROUPS_MAX], cgroups); /* by their numbers, without the root */
STATE_VARIABLE(uint32_t, cgroup_count);

/* --- The hierarchy ---------------------------------------------------------------------------- */

static void begin(struct cgroup *group, struct inode *dir)
{
    group->dir = dir;
    group->references = 1;
    group->depth_max = group->descendants_max = CGROUP_UNLIMITED;
    cgroup_reset_controllers(group, 0);
    dir->bound = group;
    inode_get(dir);
}

struct cgroup *cgroup_root(void)
{
    struct cgroup *root = &STATE(root_cgroup);
    if (root->dir == NULL)
        begin(root, volume_of_type(VOLUME_CGROUPS)->root);
    return root;
}

struct cgroup *cgroup_at(uint32_t number)
{
    return STATE(cgroups)[number];
}

struct cgroup *cgroups_next(const struct cgroup *previous)
{
    for (uint32_t i = previous == NULL ? 1 : previous->number + 1; i < CGROUPS_MAX; i++) {
        if (STATE(cgroups)[i] != NULL && !STATE(cgroups)[i]->is_removed)
            return STATE(cgroups)[i];
    }
    return NULL;
}

bool cgroup_is_within(const struct cgroup *group, const struct cgroup *top)
{
    while (group != NULL && group != top)
        group = group->parent;
    return group != NULL;
}

uint32_t cgroup_controllers(const struct cgroup *group)
{
    return group->parent == NULL ? CONTROLLERS_ALL : group->parent->subtree_control;
}

static uint64_t count_groups(uint32_t user)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < CGROUPS_MAX; i++)
        count += STATE(cgroups)[i] != NULL && STATE(cgroups)[i]->dir->uid == user;
    return count;
}

static bool admits_child(const struct cgroup *group)
{
    for (uint64_t depth = 1; group != NULL; group = group->parent, depth++) {
        if (depth > group->depth_max || depth > CGROUP_DEPTH_MAX ||
            group->descendants >= group->descendants_max)
            return false;
    }
    return shortage_admits(SHORTAGE_CGROUPS, STATE(cgroup_count), 1, CGROUPS_MAX - 1, count_groups);
}

int64_t cgroup_new(struct cgroup *parent, struct inode *dir, struct cgroup **made)
{
    if (!admits_child(parent))
        return -EAGAIN;
    struct cgroup *group = malloc(sizeof *group);
    if (group == NULL)
        return -ENOMEM;
    *group = (struct cgroup){.parent = parent, .number = 1, .is_frozen = parent->is_frozen};
    while (STATE(cgroups)[group->number] != NULL)
        group->number++;
    STATE(cgroups)[group->number] = group;
    STATE(cgroup_count)++;
    begin(group, dir);
    cgroup_hold(parent);
    for (; parent != NULL; parent = parent->parent)
        parent->descendants++;
    *made = group;
    return 0;
}

void cgroup_remove(struct cgroup *group)
{
    for (struct cgroup *above = group->parent; above != NULL; above = above->parent)
        above->descendants--;
    group->is_removed = true;
    group->dir->bound = NULL;
    cgroup_reset_controllers(group, 0);
    cgroup_release(group);
}

void cgroup_hold(struct cgroup *group)
{
    if (group->parent != NULL)
        group->references++;
}

void cgroup_release(struct cgroup *group)
{
    while (group->parent != NULL && --group->references == 0) {
        struct cgroup *parent = group->parent;
        memcg_reparent(group);
        STATE(cgroups)[group->number] = NULL;
        shortage_released(SHORTAGE_CGROUPS, --STATE(cgroup_count), CGROUPS_MAX - 1);
        if (STATE(cgroup_count) == 0)
            memcg_free_owners();
        inode_put(group->dir);
        free(group->address_rules);
        free(group);
        group = parent;
    }
}

void cgroup_reset_controllers(struct cgroup *group, uint32_t kept)
{
    if ((kept & CONTROLLER_PIDS) == 0)
        group->pids = (struct cgroup_pids){.max = CGROUP_UNLIMITED};
    if ((kept & CONTROLLER_MEMORY) == 0) {
        struct cgroup_memory *memory = &group->memory;
        memory->max = CGROUP_UNLIMITED;
        memory->oom_group = 0;
        memory->events = memory->local_events = (struct memory_events){0};
    }
}

/* --- Members ---------------------------------------------------------------------------------- */

struct cgroup *cgroup_of(const struct process *process)
{
    return process->cgroup != NULL ? process->cgroup : cgroup_root();
}

struct process *cgroup_next_process(const struct cgroup *top, const struct process *previous)
{
    struct process *process = processes_next(previous);
    while (process != NULL && (process->ended || !cgroup_is_within(cgroup_of(process), top)))
        process = processes_next(process);
    return process;
}

static void arrive(struct cgroup *group, const struct usage *usage)
{
    cgroup_hold(group);
    for (; group != NULL; group = group->parent) {
        group->times.user_ns -= usage->user_ns;
        group->times.system_ns -= usage->system_ns;
        if (group->parent != NULL && group->living++ == 0)
            interface_notify(group, "cgroup.events");
    }
}

static void depart(struct cgroup *group, const struct usage *usage)
{
    for (; group != NULL; group = group->parent) {
        group->times.user_ns += usage->user_ns;
        group->times.system_ns += usage->system_ns;
        if (group->parent != NULL && --group->living == 0)
            interface_notify(group, "cgroup.events");
    }
}

void cgroup_note_fork(const struct process *process)
{
    if (process->cgroup != NULL)
        arrive(process->cgroup, &(struct usage){0});
}

void cgroup_note_exit(const struct process *process)
{
    const struct usage usage = usage_of_process(process);
    depart(cgroup_of(process), &usage);
}

void cgroup_note_reap(const struct process *process)
{
    cgroup_release(cgroup_of(process));
}

static void wake(const struct process *process)
{
    for (const struct task *task = process->first; task != NULL; task = task->next)
        thread_wake(task->thread);
}

void cgroup_move(struct process *process, struct cgroup *to)
{
    struct cgroup *from = cgroup_of(process);
    const struct usage usage = usage_of_process(process);
    arrive(to, &usage); /* first, so that a common ancestor is never empty */
    depart(from, &usage);
    process->cgroup = to->parent == NULL ? NULL : to;
    if (from->is_frozen != to->is_frozen)
        wake(process);
    cgroup_release(from);
}

uint64_t cgroup_count_tasks(const struct cgroup *group)
{
    uint64_t count = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (cgroup_is_within(process->cgroup, group))
            count += process->ended ? 1 : process->tasks;
    }
    return count;
}

bool cgroup_admits_task(struct cgroup *group)
{
    const struct cgroup *full = group;
    while (full != NULL && (full->pids.max > THREADS_PROGRAM_MAX + PROCESSES_MAX ||
                            cgroup_count_tasks(full) < full->pids.max))
        full = full->parent;
    if (full == NULL)
        return true;
    while ((cgroup_controllers(group) & CONTROLLER_PIDS) == 0)
        group = group->parent;
    group->pids.refused++;
    interface_notify(group, "pids.events");
    return false;
}

struct cgroup_times cgroup_times_of(const struct cgroup *group)
{
    struct cgroup_times times = group->times;
    for (const struct process *process = NULL;
         (process = cgroup_next_process(group, process)) != NULL;) {
        const struct usage usage = usage_of_process(process);
        times.user_ns += usage.user_ns;
        times.system_ns += usage.system_ns;
    }
    return times;
}

void cgroup_apply_freeze(struct cgroup *top)
{
    for (struct cgroup *group = NULL; (group = cgroups_next(group)) != NULL;) {
        const struct cgroup *cause = group;
        while (cause != NULL && cause->freeze == 0)
            cause = cause->parent;
        if (group->is_frozen != (cause != NULL)) {
            group->is_frozen = cause != NULL;
            interface_notify(group, "cgroup.events");
        }
    }
    for (const struct process *process = NULL;
         (process = cgroup_next_process(top, process)) != NULL;)
        wake(process);
}

struct table_use table_use_cgroups(void)
{
    return (struct table_use){STATE(cgroup_count), CGROUPS_MAX - 1};
}
