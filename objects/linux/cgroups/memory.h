/* The controller `memory`: which group pays for a frame, and whether it may have another.
 *
 * A frame is charged once, to the group of the task that first needs it, and stays so until it is
 * free. Charged are anonymous pages, page tables, and pages of tmpfs files and shared memory. Files
 * of the root file system are not: they stand for a disk, whose cache Linux would reclaim.
 * A refusal looks like a lack of memory; memory/oom.h then finds the group that is full. */
#ifndef OBJECTS_LINUX_CGROUPS_MEMORY_H
#define OBJECTS_LINUX_CGROUPS_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

struct cgroup;
struct inode;

enum charge { CHARGE_ANON, CHARGE_SHMEM, CHARGE_TABLE };
#define CHARGES_MAX 4

struct memory_events {
    uint64_t oom, oom_kill, oom_group_kill;
};

/* Sizes are in bytes, and include descendants. */
struct cgroup_memory {
    uint64_t current, peak, of[CHARGES_MAX];
    uint64_t max, oom_group;
    struct memory_events events, local_events;
    uint64_t reserved[4];
};

/* As frames_take_some, within the caller's limits and the owner's bound. O(depth of its group). */
uint64_t memcg_take_frames(uint64_t *count, enum charge charge);
/* Whether the file's pages are charged. */
bool memcg_counts(const struct inode *inode);
/* As pages_take on the inode's pages, within the caller's limits. */
uint64_t memcg_take_page(struct inode *inode, uint64_t number);
/* The charge of `from` moves to `to`, which has none. False: there is no memory. */
bool memcg_migrate(uint64_t from, uint64_t to);
/* Call when the frame is freed. */
void memcg_uncharge(uint64_t frame);

/* The caller's group, or the nearest above it, that has no room for a page. NULL: none. */
struct cgroup *memcg_find_full(void);
/* Adds to memory.events of the group and of those above it. */
void memcg_note(struct cgroup *group, struct memory_events events);

/* Moves a dying group's charges to its parent. O(frames) if there are any. */
void memcg_reparent(const struct cgroup *group);
/* Frees the table of frame owners, once only the root group remains. */
void memcg_free_owners(void);

#endif
