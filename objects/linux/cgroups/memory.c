#include "objects/linux/cgroups/memory.h"

#include "include/abi/paging.h"
#include "objects/core/state.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/cgroups/interface.h"
#include "objects/linux/cgroups/limits.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"

/* A frame's owner is the number of its group times CHARGES_MAX, plus its charge; 0: nobody. Owners
 * stand in frames, which are taken when the first of their owners is set. */
#define OWNERS_A_FRAME (PAGE_BYTES / sizeof(uint16_t))
#define OWNER_FRAMES (ABI_OWN_END / PAGE_BYTES / OWNERS_A_FRAME)
/* Those beyond are listed in tables, which are frames too. */
#define TABLE_SLOTS (PAGE_BYTES / sizeof(uint32_t))
#define OWNER_TABLES 128u
#define OWNER_FRAMES_ALL (OWNER_FRAMES + OWNER_TABLES * TABLE_SLOTS)

static_assert(CGROUPS_MAX * CHARGES_MAX <= UINT16_MAX, "an owner has 16 bits");
static_assert(ABI_WORLD_BYTES_MAX / PAGE_BYTES / OWNERS_A_FRAME <= OWNER_TABLES * TABLE_SLOTS,
              "each frame can have an owner");

STATE_VARIABLE(uint32_t[OWNER_FRAMES], owner_frames); /* by page_of; 0: none yet */
STATE_VARIABLE(uint32_t[OWNER_TABLES], owner_tables);
/* No STATE_VARIABLE: a live update may release frames before it has made the new variables. */
static bool memcg_is_used;

static uint32_t page_of(uint64_t frame)
{
    return (uint32_t)((ABI_WORLD_BASE + abi_place_of(frame)) / PAGE_BYTES);
}

/* The frame that `slot` names. NULL: there is none; with `make`: there is no memory for one. */
static void *follow(uint32_t *slot, bool make)
{
    if (make && *slot == 0) {
        uint64_t one = 1, frame = frames_take_some(&one);
        *slot = frame == 0 ? 0 : page_of(frame);
        memcg_is_used = true;
    }
    return *slot == 0 ? NULL : (void *)abi_address_of(*slot * PAGE_BYTES - ABI_WORLD_BASE);
}

static uint16_t *owners_at(uint64_t index, bool make)
{
    if (index < OWNER_FRAMES)
        return follow(&STATE(owner_frames)[index], make);
    uint32_t *table = follow(&STATE(owner_tables)[(index - OWNER_FRAMES) / TABLE_SLOTS], make);
    return table == NULL ? NULL : follow(&table[(index - OWNER_FRAMES) % TABLE_SLOTS], make);
}

static uint16_t *owner_of(uint64_t frame, bool make)
{
    uint16_t *owners = owners_at(page_of(frame) / OWNERS_A_FRAME, make);
    return owners == NULL ? NULL : owners + page_of(frame) % OWNERS_A_FRAME;
}

static void account(struct cgroup *group, unsigned charge, uint64_t bytes)
{
    for (; group->parent != NULL; group = group->parent) {
        struct cgroup_memory *memory = &group->memory;
        memory->of[charge] += bytes;
        memory->current += bytes;
        if (memory->current > memory->peak)
            memory->peak = memory->current;
    }
}

/* Returns how many of the frames are charged: fewer if memory ends. */
static uint64_t charge_frames(struct cgroup *group, uint64_t first, uint64_t count,
                              enum charge charge)
{
    uint64_t done = 0;
    for (; done < count; done++) {
        uint16_t *owner = owner_of(first + done * PAGE_BYTES, true);
        if (owner == NULL)
            break;
        *owner = (uint16_t)(group->number * CHARGES_MAX + charge);
    }
    account(group, charge, done * PAGE_BYTES);
    return done;
}

/* NULL: the root, which is not charged. */
static struct cgroup *payer(void)
{
    const struct process *process = process_current();
    return process == NULL ? NULL : process->cgroup;
}

static uint64_t pages_left(const struct cgroup *group)
{
    const struct cgroup_memory *memory = &group->memory;
    return memory->current < memory->max ? (memory->max - memory->current) / PAGE_BYTES : 0;
}

uint64_t memcg_take_frames(uint64_t *count, enum charge charge)
{
    struct cgroup *group = payer();
    /* Tables may exceed the owner's bound a little: a fork would fail, where a page fault calls the
     * OOM killer. */
    const uint64_t allowed =
        budget_program_allowance(charge == CHARGE_TABLE ? FRAMES_RESERVED_MIN : 0);
    *count = *count < allowed ? *count : allowed;
    for (const struct cgroup *above = group; above != NULL; above = above->parent)
        *count = *count < pages_left(above) ? *count : pages_left(above);
    uint64_t first = frames_take_some(count), taken = *count;
    if (group == NULL)
        return first;
    *count = charge_frames(group, first, taken, charge);
    frames_release(first + *count * PAGE_BYTES, taken - *count);
    return *count == 0 ? 0 : first;
}

bool memcg_counts(const struct inode *inode)
{
    bool is_anonymous = inode->nlink == 0 && inode->unlinked_dentry == NULL && inode->writers == 0;
    return inode->volume != NULL || is_anonymous;
}

uint64_t memcg_take_page(struct inode *inode, uint64_t number)
{
    if (!memcg_counts(inode) || payer() == NULL || pages_find(&inode->pages, number) != 0)
        return pages_take(&inode->pages, number);
    uint64_t frame = memcg_find_full() != NULL ? 0 : pages_take(&inode->pages, number);
    if (frame == 0 || charge_frames(payer(), frame, 1, CHARGE_SHMEM) == 1)
        return frame;
    pages_drop(&inode->pages, number, number + 1);
    return 0;
}

bool memcg_migrate(uint64_t from, uint64_t to)
{
    uint16_t *owner = owner_of(from, false);
    if (owner == NULL || *owner == 0)
        return true;
    uint16_t *heir = owner_of(to, true);
    if (heir == NULL)
        return false;
    *heir = *owner;
    *owner = 0;
    return true;
}

void memcg_uncharge(uint64_t frame)
{
    uint16_t *owner = memcg_is_used ? owner_of(frame, false) : NULL;
    if (owner == NULL || *owner == 0)
        return;
    account(cgroup_at(*owner / CHARGES_MAX), *owner % CHARGES_MAX, -PAGE_BYTES);
    *owner = 0;
}

struct cgroup *memcg_find_full(void)
{
    struct cgroup *group = payer();
    while (group != NULL && pages_left(group) > 0)
        group = group->parent;
    return group;
}

static void add_events(struct memory_events *sum, struct memory_events more)
{
    sum->oom += more.oom;
    sum->oom_kill += more.oom_kill;
    sum->oom_group_kill += more.oom_group_kill;
}

void memcg_note(struct cgroup *group, struct memory_events events)
{
    while ((cgroup_controllers(group) & CONTROLLER_MEMORY) == 0)
        group = group->parent;
    add_events(&group->memory.local_events, events);
    interface_notify(group, "memory.events.local");
    for (; group != NULL; group = group->parent) {
        add_events(&group->memory.events, events);
        interface_notify(group, "memory.events");
    }
}

void memcg_reparent(const struct cgroup *group)
{
    uint64_t left = group->memory.current / PAGE_BYTES;
    uint32_t heir = group->parent->number;
    for (uint64_t index = 0; left > 0 && index < OWNER_FRAMES_ALL; index++) {
        uint16_t *owners = owners_at(index, false);
        for (unsigned i = 0; owners != NULL && i < OWNERS_A_FRAME; i++) {
            if (owners[i] / CHARGES_MAX != group->number)
                continue;
            owners[i] = heir == 0 ? 0 : (uint16_t)(heir * CHARGES_MAX + owners[i] % CHARGES_MAX);
            left--;
        }
    }
}

static void free_frames(uint32_t *slots, uint64_t count)
{
    for (uint64_t i = 0; slots != NULL && i < count; i++) {
        if (slots[i] != 0) {
            frames_release((uint64_t)follow(&slots[i], false), 1);
            slots[i] = 0;
        }
    }
}

void memcg_free_owners(void)
{
    memcg_is_used = false;
    free_frames(STATE(owner_frames), OWNER_FRAMES);
    for (unsigned i = 0; i < OWNER_TABLES; i++)
        free_frames(follow(&STATE(owner_tables)[i], false), TABLE_SLOTS);
    free_frames(STATE(owner_tables), OWNER_TABLES);
}
