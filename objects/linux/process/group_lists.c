/* Supplementary groups.
 *
 * Credentials hold the first GROUPS_MAX inline. A longer list is immutable and kept in a table.
 * Credentials are copied by value, so lists have no reference count: unused ones are freed when the
 * next is made. */
#include "objects/linux/process/group_lists.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/task.h"

#define SLOTS 2048 /* slot 0 is unused */

struct group_list {
    uint32_t handle; /* its slot, plus a serial number times SLOTS */
    uint32_t count;
    uint32_t ids[]; /* ascending */
};

STATE_VARIABLE(struct group_list *[SLOTS], group_lists);
STATE_VARIABLE(uint32_t, group_list_serial);

struct group_ids credentials_groups(const struct credentials *cred)
{
    const uint32_t handle = cred->group_list;
    const struct group_list *list = handle == 0 ? NULL : STATE(group_lists)[handle % SLOTS];
    if (list != NULL && list->handle == handle)
        return (struct group_ids){list->ids, list->count};
    return (struct group_ids){cred->supplementary, cred->supplementary_count};
}

bool credentials_has_group(const struct credentials *cred, uint32_t group)
{
    struct group_ids range = credentials_groups(cred);
    while (range.count > GROUPS_MAX) { /* a short list may be unsorted */
        const uint32_t half = range.count / 2;
        range.ids += range.ids[half] <= group ? half : 0;
        range.count -= half;
    }
    for (uint32_t i = 0; i < range.count; i++) {
        if (range.ids[i] == group)
            return true;
    }
    return cred->gids[FILE_SYSTEM] == group;
}

uint32_t group_lists_free_unused(void)
{
    bool is_used[SLOTS] = {0};
    uint32_t slot = 0;
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task))
        is_used[task->cred.group_list % SLOTS] = true;
    for (const struct process *at = processes_next(NULL); at != NULL; at = processes_next(at))
        is_used[at->cred.group_list % SLOTS] = true;
    for (uint32_t i = 1; i < SLOTS; i++) {
        if (is_used[i])
            continue;
        free(STATE(group_lists)[i]);
        STATE(group_lists)[i] = NULL;
        slot = i;
    }
    return slot;
}

/* Returns its handle. 0: there is no memory, or no slot. */
static uint32_t add_list(const uint32_t *ids, uint32_t count)
{
    const uint32_t slot = group_lists_free_unused();
    struct group_list *list = slot == 0 ? NULL : malloc(sizeof *list + count * sizeof *ids);
    if (list == NULL)
        return 0;
    list->handle = slot + (COUNTER_START + ++STATE(group_list_serial)) * SLOTS;
    list->count = count;
    memcpy(list->ids, ids, count * sizeof *ids);
    STATE(group_lists)[list->handle % SLOTS] = list;
    return list->handle;
}

static void sort(uint32_t *ids, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        uint32_t id = ids[i], at = i;
        for (; at > 0 && ids[at - 1] > id; at--)
            ids[at] = ids[at - 1];
        ids[at] = id;
    }
}

int64_t linux_setgroups(uint32_t count, uint64_t groups)
{
    struct credentials *cred = &task_current()->cred;
    uint32_t ids[GROUP_LIST_MAX], handle = 0;
    if (!credentials_capable(cred, CAP_SETGID))
        return -EPERM;
    if (count > GROUP_LIST_MAX)
        return -EINVAL;
    if (!program_take(ids, groups, count * sizeof *ids))
        return -EFAULT;
    sort(ids, count);
    if (count > 0 && ids[count - 1] == UINT32_MAX)
        return -EINVAL;
    if (count > GROUPS_MAX && (handle = add_list(ids, count)) == 0)
        return -ENOMEM;
    cred->group_list = handle;
    cred->supplementary_count = count < GROUPS_MAX ? count : GROUPS_MAX;
    memcpy(cred->supplementary, ids, cred->supplementary_count * sizeof *ids);
    return credentials_changed();
}

int64_t linux_getgroups(int room, uint64_t groups)
{
    const struct group_ids own = credentials_groups(credentials_current());
    if (room < 0 || (room != 0 && (uint32_t)room < own.count))
        return -EINVAL;
    if (room != 0 && !program_give(groups, own.ids, own.count * sizeof *own.ids))
        return -EFAULT;
    return own.count;
}
