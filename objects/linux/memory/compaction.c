#include "objects/linux/memory/compaction.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"

/* Where a walk continues. What changes between two steps may be missed or seen twice. */
struct compaction_walk {
    struct frame_range window; /* empty: no walk has begun */
    uint32_t volumes, spaces;  /* how many are done */
    uint64_t position;         /* a page of the file at directory_cursor, or an address */
    bool is_in_volume, has_seen_files;
};

struct compaction {
    uint64_t wanted; /* frames in a row; 0: it is idle */
    uint64_t due_ns;
    uint64_t refused, refused_until_ns; /* a run that could not be made */
    uint64_t turn;                      /* selects the next window */
    uint64_t windows_left;
    int64_t budget; /* what this step may still cost */
    struct compaction_walk walk;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct compaction, compaction);

/* --- Pages ------------------------------------------------------------------------------------ */

/* Probes until the bytes are resident. A plain access to a lost page would stop the world. */
static enum frame_visit reach(const void *at, size_t bytes)
{
    for (; STATE(compaction).budget > 0; STATE(compaction).budget -= COMPACT_COST_OF_MISS) {
        struct probe probe = {0};
        if (paging_probe(&probe, at, bytes))
            return VISIT_CONTINUE;
        if (probe.is_lost)
            return VISIT_SKIP;
    }
    return VISIT_STOP;
}

static void migrate(uint64_t *frame)
{
    const uint64_t copy = frames_take_outside(STATE(compaction).walk.window);
    STATE(compaction).budget -= COMPACT_COST_OF_MOVE;
    if (copy == 0)
        return;
    if (!memcg_migrate(*frame, copy)) {
        frames_release(copy, 1);
        return;
    }
    memcpy((void *)copy, (const void *)*frame, PAGE_BYTES);
    frames_release(*frame, 1);
    *frame = copy;
}

static enum frame_visit visit(uint64_t *frame, bool is_table, bool is_pinned)
{
    const struct frame_range *window = &STATE(compaction).walk.window;
    const bool moves = !is_pinned && *frame >= window->first && *frame < window->end &&
                       !frame_is_shared(*frame) && !frame_is_locked(*frame);
    STATE(compaction).budget -= is_table ? COMPACT_COST_OF_TABLE : 1;
    if (!moves && !is_table)
        return VISIT_CONTINUE;
    const enum frame_visit result = reach((const void *)*frame, 1);
    if (moves && result == VISIT_CONTINUE)
        migrate(frame);
    return result;
}

/* --- The walk. Each function returns false if the budget has ended first ---------------------- */

/* Visits the file at the cursor, and moves the cursor on. */
static bool walk_entry(struct compaction_walk *walk, struct dentry **cursor)
{
    const struct dentry *dentry = *cursor;
    STATE(compaction).budget -= COMPACT_COST_OF_TABLE;
    enum frame_visit result = reach(dentry, sizeof *dentry);
    if (result == VISIT_CONTINUE)
        result = reach(dentry->inode, sizeof *dentry->inode);
    if (result == VISIT_SKIP)
        *cursor = NULL;
    if (result != VISIT_CONTINUE)
        return result == VISIT_SKIP;
    struct inode *inode = dentry->inode;
    if (inode->aliases == dentry &&
        !pages_visit(&inode->pages, &walk->position, PAGE_UP(inode->size) / PAGE_BYTES, visit))
        return false;
    walk->position = 0;
    *cursor =
        S_ISDIR(inode->mode) && inode->first != NULL ? inode->first : dentry_after_subtree(dentry);
    return true;
}

static bool walk_files(struct compaction_walk *walk)
{
    struct dentry **cursor = directory_cursor();
    const struct volume *volume = volume_of_type(VOLUME_MEMORY);
    for (uint32_t index = 0; volume != NULL; volume = volume->next, index++) {
        if (index < walk->volumes)
            continue;
        if (!walk->is_in_volume)
            *cursor = volume->root == NULL ? NULL : volume->root->first;
        walk->is_in_volume = true;
        while (*cursor != NULL) {
            if (!walk_entry(walk, cursor))
                return false;
        }
        walk->is_in_volume = false;
        walk->volumes++;
    }
    walk->position = 0;
    walk->has_seen_files = true;
    return true;
}

static bool walk_spaces(struct compaction_walk *walk)
{
    uint32_t index = 0;
    for (const struct space *space = NULL; (space = spaces_next(space)) != NULL; index++) {
        if (index < walk->spaces)
            continue;
        if (!tables_visit(space_tables(space), &walk->position, visit))
            return false;
        walk->position = 0;
        walk->spaces++;
    }
    return true;
}

/* --- Windows ---------------------------------------------------------------------------------- */

static uint64_t window_bytes(uint64_t wanted)
{
    return (wanted / COMPACT_WINDOW_PAGES + 1) * COMPACT_WINDOW_PAGES * PAGE_BYTES;
}

static uint64_t window_count(uint64_t wanted)
{
    const struct frame_range all = frames_compactable();
    return (all.end - all.first + window_bytes(wanted) - 1) / window_bytes(wanted);
}

/* Downwards, since single frames are taken from below. Every other lap skips dense windows. */
static struct frame_range next_window(struct compaction *state)
{
    const struct frame_range all = frames_compactable();
    const uint64_t bytes = window_bytes(state->wanted), count = window_count(state->wanted);
    for (;;) {
        const uint64_t turn = state->turn++, first = all.first + (count - 1 - turn % count) * bytes;
        const struct frame_range window = {first,
                                           first + bytes < all.end ? first + bytes : all.end};
        if (turn / count % 2 == 1 ||
            frames_free_in(window) >= bytes / PAGE_BYTES / COMPACT_SPARSE_SHARE)
            return window;
    }
}

static void prefetch(struct frame_range window)
{
    struct fetch fetch = {0};
    if (paging_is_whole())
        return;
    for (uint64_t frame = window.first; frame < window.end; frame += PAGE_BYTES)
        paging_fetch(&fetch, frame);
    paging_fetch(&fetch, 0);
}

/* True: the wanted run is free. */
static bool work(struct compaction *state, int64_t budget)
{
    struct compaction_walk *walk = &state->walk;
    for (state->budget = budget; state->windows_left > 0; state->windows_left--) {
        if (walk->window.end == 0) {
            walk->window = next_window(state);
            prefetch(walk->window);
        }
        if ((!walk->has_seen_files && !walk_files(walk)) || !walk_spaces(walk))
            return false;
        const bool has_run = frames_have_run(walk->window, state->wanted);
        *walk = (struct compaction_walk){0};
        if (has_run) {
            state->wanted = 0;
            return true;
        }
    }
    state->refused = state->wanted;
    state->refused_until_ns = abi_clock() + COMPACT_DEFER_NS;
    state->wanted = 0;
    return false;
}

bool compaction_make_run(uint64_t count)
{
    /* A live update allocates before the state has this code's layout. */
    if (threads_rest || count > COMPACT_RUN_PAGES_MAX)
        return false;
    struct compaction *state = &STATE(compaction);
    if ((state->wanted != 0 && count >= state->wanted) ||
        (count >= state->refused && abi_clock() < state->refused_until_ns))
        return false;
    const uint64_t two_laps = 2 * window_count(count);
    state->wanted = count;
    state->windows_left = two_laps < COMPACT_WINDOWS_MAX ? two_laps : COMPACT_WINDOWS_MAX;
    return work(state, COMPACT_CALL_COST);
}

uint64_t compaction_poll(uint64_t now_ns)
{
    struct compaction *state = &STATE(compaction);
    if (state->wanted != 0 && now_ns >= state->due_ns) {
        if (!paging_is_throttled())
            (void)work(state, COMPACT_STEP_COST);
        state->due_ns = abi_clock() + COMPACT_STEP_NS;
    }
    return state->wanted != 0 ? state->due_ns : UINT64_MAX;
}
