/* Copies an address space for fork(2), in bounded steps. Private pages become copy-on-write.
 *
 * The child gets the memory of one instant: between two steps only other address spaces run. */
#include <linux/fcntl.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/region_slab.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/memory/writable_code.h"
#include "objects/linux/process/task.h"

/* The part of a region from `at` up to `end`. */
static bool copy_region(struct space *from, struct space *to, const struct region *region,
                        uint64_t at, uint64_t end)
{
    struct region *copy = region_slab_alloc();
    if (copy == NULL)
        return false;
    *copy = *region;
    copy->first = at;
    copy->end = end;
    copy->flags &= (uint16_t)~REGION_LOCKS;
    copy->offset += copy->inode == NULL ? 0 : at - region->first;
    if (copy->inode != NULL)
        copy->inode->open_count++;
    regions_add(&to->regions, copy);
    writable_code_note_region(to, copy);
    to->bytes += end - at;
    if (at > region->first)
        space_merge_regions(to, at);
    return region->at_fork == FORK_WIPES ||
           tables_copy(&from->tables, &to->tables, at, end, region->shared);
}

/* As much as a small space has, from *at on, which becomes PROGRAMS_END behind the last region. */
static bool copy_some(struct space *from, struct space *to, uint64_t *at)
{
    uint64_t tables = (uint64_t)CHUNKS_OF_SMALL_SPACE * CHUNK_TABLES;
    const struct region *region = regions_find(&from->regions, *at);
    for (unsigned count = 0; region != NULL; region = region->next, count++) {
        if (tables == 0 || count == CHUNKS_OF_SMALL_SPACE * CHUNK_REGIONS)
            return true;
        uint64_t first = region->first > *at ? region->first : *at;
        tables += count > 0 && (*at - 1) / TABLE_COVERS == first / TABLE_COVERS; /* counted */
        *at = tables_span(&from->tables, first, region->end, &tables);
        if (region->at_fork != FORK_LEAVES_OUT && !copy_region(from, to, region, first, *at))
            return false;
        if (*at < region->end)
            return true;
    }
    *at = PROGRAMS_END;
    return true;
}

/* F_ADD_SEALS does not see a space that has no process yet. */
static bool breaks_a_seal(const struct space *space)
{
    const struct region *region = space->regions.first;
    while (region != NULL && (!region->shared || (region->refused & PROT_WRITE) != 0 ||
                              region->inode == NULL || (region->inode->seals & F_SEAL_WRITE) == 0))
        region = region->next;
    return region != NULL;
}

/* The first step has recalled the threads that ran on other cores. */
static bool copy_rest(struct space *from, struct space *to, uint64_t at)
{
    bool is_copied = true;
    for (const struct task *task = NULL; (task = tasks_next(task)) != NULL;) {
        if (task != task_current() && task->process->space == from)
            thread_hold(task->thread);
    }
    while (is_copied && at < PROGRAMS_END)
        is_copied = pause_for_others() && copy_some(from, to, &at);
    threads_release();
    return is_copied && !breaks_a_seal(to);
}

struct space *space_fork(struct space *from)
{
    struct space *space = space_new();
    uint64_t at = 0;
    if (space == NULL)
        return NULL;
    if (tables_overlap(&from->tables))
        tables_mark_overlap(&space->tables);
    space->mmap_base = from->mmap_base;
    if (copy_some(from, space, &at) && (at >= PROGRAMS_END || copy_rest(from, space, at)))
        return space;
    space_drain(space);
    space_release(space);
    return NULL;
}
