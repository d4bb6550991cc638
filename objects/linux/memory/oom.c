#include "objects/linux/memory/oom.h"

#include <stdio.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/init.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/signals/numbers.h"

#define ANY_USER UINT32_MAX

static bool can_end(const struct process *process)
{
    return process->space != NULL && space_pages(process->space) > 0 &&
           process->oom_score_adj > OOM_SCORE_ADJ_MIN && !process->is_builtin &&
           !init_is_of_system(process);
}

static int64_t all_frames(void)
{
    const uint64_t all = abi_info()->memory_bytes / PAGE_BYTES;
    return (int64_t)(paging_program_pages_max() < all ? paging_program_pages_max() : all);
}

static int64_t weight_of(const struct process *process)
{
    return (int64_t)space_frames(process->space) +
           process->oom_score_adj * all_frames() / OOM_SCORE_ADJ_MAX;
}

int oom_score(const struct process *process)
{
    if (!can_end(process))
        return 0;
    return (int)(OOM_SCORE_ADJ_MAX + weight_of(process) * OOM_SCORE_ADJ_MAX / all_frames()) * 2 / 3;
}

static uint32_t user_of(const struct process *process)
{
    return process->cred.uids[EFFECTIVE];
}

static const struct process *largest_of(uint32_t user, const struct pid_namespace *pids)
{
    const struct process *most = NULL;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && (user == ANY_USER || user_of(process) == user) &&
            pid_namespace_contains(pids, process->pid_namespace) &&
            (most == NULL || weight_of(process) > weight_of(most)))
            most = process;
    }
    return most;
}

static int64_t frames_of(uint32_t user)
{
    uint64_t frames = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && user_of(process) == user)
            frames += space_frames(process->space);
    }
    return (int64_t)frames;
}

static bool is_large(int64_t frames)
{
    return frames >= all_frames() / OOM_LARGE_SHARE;
}

/* Root's processes make way for an ordinary user only if they are large together. */
static uint32_t heaviest_user(void)
{
    uint32_t heaviest = ANY_USER, last = ANY_USER;
    int64_t most = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (!can_end(process) || user_of(process) == last)
            continue;
        last = user_of(process);
        int64_t frames = frames_of(last);
        if (frames > most && (last != 0 || shortage_is_exempt() || is_large(frames))) {
            most = frames;
            heaviest = last;
        }
    }
    return heaviest;
}

static const struct process *choose(bool for_file)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && space_was_cleared(process->space))
            return process; /* it has more to give */
    }
    if (for_file && budget_has_promise())
        return process_current() != NULL && can_end(process_current()) ? process_current() : NULL;
    if (for_file && !shortage_is_exempt())
        return largest_of(credentials_current()->uids[EFFECTIVE], pid_namespace_current());
    const struct process *most = largest_of(ANY_USER, NULL);
    return most == NULL || is_large(weight_of(most)) ? most : largest_of(heaviest_user(), NULL);
}

/* oom_score_adj counts in thousandths of the group's limit. */
static const struct process *choose_within(const struct cgroup *group)
{
    const struct process *most = NULL;
    int64_t most_weight = INT64_MIN, limit = (int64_t)(group->memory.max / PAGE_BYTES);
    for (const struct process *process = NULL;
         (process = cgroup_next_process(group, process)) != NULL;) {
        if (!can_end(process))
            continue;
        if (process->ending && !process->is_vfork_child)
            return process; /* its memory is about to be free anyway */
        int64_t weight = (int64_t)space_frames(process->space) +
                         process->oom_score_adj * limit / OOM_SCORE_ADJ_MAX;
        if (weight > most_weight) {
            most = process;
            most_weight = weight;
        }
    }
    return most;
}

/* The highest group of the victim, up to `domain`, that has memory.oom.group set. NULL: none. */
static struct cgroup *doomed_group(const struct process *victim, const struct cgroup *domain)
{
    struct cgroup *doomed = NULL;
    for (struct cgroup *group = cgroup_of(victim); group != domain->parent; group = group->parent)
        doomed = group->memory.oom_group != 0 ? group : doomed;
    return doomed;
}

static void report(const struct process *victim, const struct cgroup *domain)
{
    char line[400];
    (void)snprintf(line, sizeof line,
                   "no memory is left%s: process %d, %s, ends, which has %lu MiB",
                   domain->parent == NULL ? "" : " below memory.max", victim->id, victim->program,
                   space_frames(victim->space) >> 8);
    console_log(line);
    kmsg_print(KERN_ERR, "%s of memory: Killed process %d (%s) total-vm:%lukB, rss:%llukB",
               domain->parent == NULL ? "Out" : "Memory cgroup out", victim->id, victim->name,
               space_bytes(victim->space) / 1024, space_pages(victim->space) * PAGE_BYTES / 1024);
    load_counters()->oom_kills++;
}

static bool kill_victim(const struct process *victim, const struct cgroup *domain,
                        const struct space *wanting)
{
    struct space *space = victim->space;
    struct cgroup *doomed = victim->ending ? NULL : doomed_group(victim, domain);
    if (!victim->ending)
        report(victim, domain);
    if (doomed != NULL)
        memcg_note(doomed, (struct memory_events){.oom_group_kill = 1});
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        bool is_doomed = cgroup_is_within(process->cgroup, doomed) && can_end(process);
        if (process->space != space && !is_doomed)
            continue;
        if (!process->ending)
            memcg_note(cgroup_of(process), (struct memory_events){.oom_kill = 1});
        process_end(process, SIGKILL);
    }
    const struct process *current = process_current();
    if (space == wanting || (current != NULL && current->space == space))
        return false;
    space_clear(space); /* none of its tasks returns to user mode */
    return true;
}

bool oom_kill_within(struct cgroup *group, const struct space *wanting)
{
    if (group == NULL || process_current()->ending)
        return false;
    const struct process *victim = choose_within(group);
    if (victim == NULL || !victim->ending)
        memcg_note(group, (struct memory_events){.oom = 1});
    return victim != NULL && kill_victim(victim, group, wanting);
}

bool oom_kill_one(const struct space *wanting, bool for_file)
{
    struct cgroup *full = memcg_find_full();
    if (full != NULL)
        return oom_kill_within(full, wanting);
    const struct process *victim = choose(for_file);
    return victim != NULL && kill_victim(victim, cgroup_root(), wanting);
}
