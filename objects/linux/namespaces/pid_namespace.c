#include "objects/linux/namespaces/pid_namespace.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/namespaces/limits.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/tracee.h"

#define ENTRIES_FIRST 16
#define SWEEPS_SURVIVED 2 /* the last one that finds an entry in use, and the next */

struct pid_entry {
    int id, pid;
    uint32_t sweeps_left;
};

struct pid_namespace {
    struct pid_namespace *next;   /* of all but the first */
    struct pid_namespace *parent; /* its inode is held */
    struct inode *inode;          /* held by each process that is directly in it */
    uint32_t depth;               /* 1: a child of the first */
    uint32_t members;             /* processes, with those of the namespaces below */
    int init_id, last_pid;
    struct pid_entry *entries; /* sorted by id */
    uint32_t count, capacity;
    uint32_t added; /* since the last sweep */
    uint64_t reserved[4];
};

STATE_VARIABLE(struct pid_namespace *, pid_namespaces);

/* --- The table -------------------------------------------------------------------------------- */

/* Where the id is, or would be inserted. */
static uint32_t index_of(const struct pid_namespace *pids, int id)
{
    uint32_t first = 0, end = pids->count;
    while (first < end) {
        const uint32_t middle = (first + end) / 2;
        if (pids->entries[middle].id < id)
            first = middle + 1;
        else
            end = middle;
    }
    return first;
}

static struct pid_entry *find_entry(const struct pid_namespace *pids, int id)
{
    const uint32_t i = index_of(pids, id);
    return i < pids->count && pids->entries[i].id == id ? &pids->entries[i] : NULL;
}

static int find_id(const struct pid_namespace *pids, int pid)
{
    for (uint32_t i = 0; i < pids->count; i++) {
        if (pids->entries[i].pid == pid)
            return pids->entries[i].id;
    }
    return ID_OF_NOBODY;
}

static void mark_used(struct pid_namespace *pids, int id)
{
    struct pid_entry *entry = find_entry(pids, id);
    if (entry != NULL)
        entry->sweeps_left = SWEEPS_SURVIVED;
}

static void sweep(struct pid_namespace *pids)
{
    for (const struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        mark_used(pids, process->id);
        mark_used(pids, process->pgid);
        mark_used(pids, process->sid);
    }
    for (const struct task *task = NULL; (task = tasks_next(task)) != NULL;)
        mark_used(pids, task->id);
    for (const struct tracee *tracee = NULL; (tracee = tracees_next(tracee)) != NULL;)
        mark_used(pids, tracee->id);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < pids->count; i++) {
        if (pids->entries[i].sweeps_left > 0) {
            pids->entries[i].sweeps_left--;
            pids->entries[kept++] = pids->entries[i];
        }
    }
    pids->count = kept;
    pids->added = 0;
}

static bool make_room(struct pid_namespace *pids)
{
    if (pids->added >= PIDS_A_SWEEP)
        sweep(pids);
    if (pids->count < pids->capacity)
        return true;
    const uint32_t capacity = pids->capacity == 0 ? ENTRIES_FIRST : 2 * pids->capacity;
    struct pid_entry *entries = realloc(pids->entries, capacity * sizeof *entries);
    if (entries == NULL)
        return false;
    pids->entries = entries;
    pids->capacity = capacity;
    return true;
}

static void insert(struct pid_namespace *pids, int id)
{
    int pid = pids->last_pid;
    do {
        pid = pid + 1 >= (int)sysctl_get(SYSCTL_PID_MAX) ? PID_AFTER_WRAP : pid + 1;
    } while (find_id(pids, pid) != ID_OF_NOBODY);
    const uint32_t index = index_of(pids, id);
    struct pid_entry *entry = &pids->entries[index];
    memmove(entry + 1, entry, (pids->count - index) * sizeof *entry);
    *entry = (struct pid_entry){id, pid, SWEEPS_SURVIVED - 1};
    pids->last_pid = pid;
    pids->count++;
    pids->added++;
}

/* --- Translation ------------------------------------------------------------------------------ */

int pid_in(const struct pid_namespace *pids, int id)
{
    if (pids == NULL || id <= 0)
        return id;
    const struct pid_entry *entry = find_entry(pids, id);
    return entry == NULL ? 0 : entry->pid;
}

int pid_of(int id)
{
    return pid_in(pid_namespace_current(), id);
}

int pid_to_id(int pid)
{
    const struct pid_namespace *pids = pid_namespace_current();
    return pids == NULL || pid <= 0 ? pid : find_id(pids, pid);
}

struct task *pid_to_task(int pid)
{
    return pid == 0 ? task_current() : task_of(pid_to_id(pid));
}

static uint32_t depth_of(const struct pid_namespace *pids)
{
    return pids == NULL ? 0 : pids->depth;
}

static const struct pid_namespace *ancestor_at(const struct pid_namespace *pids, uint32_t depth)
{
    while (pids != NULL && pids->depth > depth)
        pids = pids->parent;
    return pids;
}

void pids_describe(struct text *text, const struct pid_namespace *outer,
                   const struct pid_namespace *inner, int id)
{
    for (uint32_t depth = depth_of(outer); depth <= depth_of(inner); depth++)
        text_add(text, "\t%d", pid_in(ancestor_at(inner, depth), id));
}

/* --- Namespaces ------------------------------------------------------------------------------- */

int64_t pid_namespace_new(struct inode *inode)
{
    struct pid_namespace *parent = pid_namespace_current();
    if (namespace_current(NAMESPACE_PID) != parent)
        return -EINVAL;
    if (depth_of(parent) >= PID_NAMESPACE_DEPTH_MAX)
        return -ENOSPC;
    struct pid_namespace *made = malloc(sizeof *made);
    if (made == NULL)
        return -ENOMEM;
    *made = (struct pid_namespace){.next = STATE(pid_namespaces),
                                   .parent = parent,
                                   .inode = inode,
                                   .depth = depth_of(parent) + 1};
    if (parent != NULL)
        inode_get(parent->inode);
    inode->bound = STATE(pid_namespaces) = made;
    return 0;
}

/* Recurses through pid_namespace_free, PID_NAMESPACE_DEPTH_MAX times at most. */
static void release(const struct pid_namespace *pids)
{
    if (pids == NULL)
        return;
    inode_put(pids->inode);
}

void pid_namespace_free(struct pid_namespace *pids)
{
    struct pid_namespace **link = &STATE(pid_namespaces);
    while (*link != pids)
        link = &(*link)->next;
    *link = pids->next;
    release(pids->parent);
    free(pids->entries);
    free(pids);
}

struct pid_namespace *pid_namespace_current(void)
{
    const struct process *process = process_current();
    return process == NULL ? NULL : process->pid_namespace;
}

bool pid_namespace_contains(const struct pid_namespace *outer, const struct pid_namespace *inner)
{
    return outer == NULL || ancestor_at(inner, outer->depth) == outer;
}

bool pid_namespace_confines_caller(void)
{
    return pid_namespace_current() != NULL &&
           !credentials_capable(credentials_current(), CAP_SYS_ADMIN);
}

struct inode *pid_namespace_inode(const struct pid_namespace *pids)
{
    return pids->inode;
}

struct pid_namespace *pid_namespace_parent(const struct pid_namespace *pids)
{
    return pids->parent;
}

int pid_namespace_last_pid(const struct pid_namespace *pids)
{
    return pids->last_pid;
}

struct process *pid_namespace_init(const struct pid_namespace *pids)
{
    return pids->members == 0 ? NULL : process_of(pids->init_id);
}

/* --- Members ---------------------------------------------------------------------------------- */

static bool has_ended(const struct pid_namespace *pids)
{
    const struct process *init = pid_namespace_init(pids);
    return init == NULL ? pids->init_id != 0 : init->ended;
}

int64_t pid_namespace_reserve(struct pid_namespace *pids)
{
    for (struct pid_namespace *level = pids; level != NULL; level = level->parent) {
        if (has_ended(level) || !make_room(level))
            return -ENOMEM;
    }
    return 0;
}

void pid_namespace_add(struct pid_namespace *pids, const struct task *task)
{
    const bool is_process = task->id == task->process->id;
    for (struct pid_namespace *level = pids; level != NULL; level = level->parent) {
        insert(level, task->id);
        level->members += is_process;
    }
    if (pids == NULL || !is_process)
        return;
    task->process->pid_namespace = pids;
    inode_get(pids->inode);
    if (pids->init_id == 0)
        pids->init_id = task->id;
}

void pid_namespaces_forget(int id)
{
    for (struct pid_namespace *each = STATE(pid_namespaces); each != NULL; each = each->next) {
        struct pid_entry *entry = find_entry(each, id);
        if (entry == NULL)
            continue;
        const struct pid_entry *last = &each->entries[--each->count];
        memmove(entry, entry + 1, (size_t)(last - entry) * sizeof *entry);
    }
}

bool pid_namespace_is_init(const struct process *process)
{
    return process->pid_namespace != NULL && process->pid_namespace->init_id == process->id;
}

bool pid_namespace_kill_members(const struct pid_namespace *pids)
{
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        if (pid_namespace_contains(pids, process->pid_namespace))
            signal_send(process, NULL, SIGKILL);
    }
    return pids->members > 1;
}

struct process *pid_namespace_leave(struct pid_namespace *pids)
{
    struct process *alone = NULL; /* of one level at most: the next has two members then */
    for (struct pid_namespace *level = pids; level != NULL; level = level->parent) {
        if (--level->members == 1)
            alone = pid_namespace_init(level);
    }
    release(pids);
    if (alone == NULL || !alone->awaits_members)
        return NULL;
    alone->awaits_members = false;
    return alone;
}
