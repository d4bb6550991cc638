#include "objects/linux/memory/tables.h"

#include <stddef.h>

#include "include/abi/overlap.h"
#include "include/abi/paging.h"
#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/regions.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/lending.h"

#define TOP_SHIFT 39 /* of an address, to its place in the first table */
#define LAST_SHIFT 12
#define LEVELS 4

static uint64_t used_root; /* that the kernel knows */

_Static_assert(((ENTRY_HELD | ENTRY_LOCKED) & ~ABI_ENTRY_OWN) == 0, "bits for the world alone");

void tables_use(const struct tables *tables)
{
    used_root = tables == NULL ? 0 : tables->root;
    kernel_use_space(used_root);
}

void tables_forget(const struct tables *tables, uint64_t first, uint64_t end)
{
    bool is_other = tables->root != used_root;
    if (first >= end)
        return;
    if (is_other)
        kernel_use_space(tables->root);
    kernel_forget(first, end - first);
    if (is_other)
        kernel_use_space(used_root);
}

/* --- Tables ----------------------------------------------------------------------------------- */

uint64_t tables_frame(uint64_t entry)
{
    return abi_address_of(entry & ABI_ENTRY_PLACE);
}

uint64_t tables_entry_for(uint64_t frame, unsigned rights, bool own)
{
    return abi_place_of(frame) | ENTRY_HELD | (rights != 0 ? ENTRY_PRESENT : 0) |
           (own && (rights & PROT_WRITE) != 0 ? ENTRY_WRITABLE : 0) |
           ((rights & PROT_EXEC) != 0 ? 0 : ENTRY_NO_EXECUTE);
}

static uint64_t take_table(struct tables *tables)
{
    uint64_t count = 1, table = memcg_take_frames(&count, CHARGE_TABLE);
    tables->count += count;
    return table;
}

static uint64_t *place_in(uint64_t table, int shift, uint64_t at)
{
    return &((uint64_t *)table)[at >> shift & (TABLE_ENTRIES - 1)];
}

/* All entries of the root have the mark, present or not. */
void tables_mark_overlap(struct tables *tables)
{
    for (unsigned i = 0; i < TABLE_ENTRIES; i++)
        ((uint64_t *)tables->root)[i] |= ABI_ENTRY_OVERLAPS;
}

bool tables_overlap(const struct tables *tables)
{
    return (*(const uint64_t *)tables->root & ABI_ENTRY_OVERLAPS) != 0;
}

uint64_t *tables_entry(const struct tables *tables, uint64_t at)
{
    uint64_t table = tables->root;
#pragma GCC unroll 3
    for (int shift = TOP_SHIFT; shift > LAST_SHIFT; shift -= 9) {
        uint64_t entry = *place_in(table, shift, at);
        if ((entry & ENTRY_PRESENT) == 0)
            return NULL;
        table = tables_frame(entry);
    }
    return place_in(table, LAST_SHIFT, at);
}

uint64_t tables_find_resident(const struct tables *tables, uint64_t at, struct probe *probe)
{
    uint64_t table = tables->root;
    for (int shift = TOP_SHIFT; paging_probe(probe, (const void *)table, 1); shift -= 9) {
        const uint64_t entry = *place_in(table, shift, at);
        if (shift == LAST_SHIFT || (entry & ENTRY_PRESENT) == 0)
            return entry;
        table = tables_frame(entry);
    }
    return 0;
}

uint64_t *tables_make_entry(struct tables *tables, uint64_t at)
{
    uint64_t table = tables->root;
    for (int shift = TOP_SHIFT; shift > LAST_SHIFT; shift -= 9) {
        uint64_t *entry = place_in(table, shift, at);
        if ((*entry & ENTRY_PRESENT) == 0) {
            uint64_t made = take_table(tables);
            if (made == 0)
                return NULL;
            tables_store(entry, *entry | abi_place_of(made) | ENTRY_PRESENT | ENTRY_WRITABLE);
        }
        table = tables_frame(*entry);
    }
    return place_in(table, LAST_SHIFT, at);
}

/* What stands below `table`, whose first entry is for `base`, and is for [first, end) only. Four
 * levels deep. */
static void trim(struct tables *tables, uint64_t table, int shift, uint64_t base, uint64_t first,
                 uint64_t end)
{
    uint64_t covers = 1ull << shift, last = base + TABLE_ENTRIES * covers;
    uint64_t at = first > base ? first & ~(covers - 1) : base;
    for (; shift > LAST_SHIFT && at < last && at < end; at += covers) {
        uint64_t *entry = place_in(table, shift, at);
        if ((*entry & ENTRY_PRESENT) == 0)
            continue;
        uint64_t below = tables_frame(*entry);
        trim(tables, below, shift - 9, at, first, end);
        if (at < first || at + covers > end)
            continue;
        lending_recall_space(tables->root);
        *entry &= ABI_ENTRY_OVERLAPS;
        frames_release(below, 1);
        tables->count--;
    }
}

void tables_trim(struct tables *tables, uint64_t first, uint64_t end)
{
    trim(tables, tables->root, TOP_SHIFT, 0, first, end);
}

bool tables_begin(struct tables *tables)
{
    *tables = (struct tables){.root = 0};
    tables->root = take_table(tables);
    return tables->root != 0;
}

void tables_end(struct tables *tables)
{
    CHECK(tables->held == 0);
    lending_recall_space(tables->root);
    tables_trim(tables, 0, PROGRAMS_END);
    if (tables->root == used_root)
        tables_use(NULL);
    frames_release(tables->root, 1);
    *tables = (struct tables){.root = 0};
}

/* --- Locks. A table has one for each locked page or table directly below it ------------------- */

/* path[0] is `frame`, and the tables for `at` follow, upwards. */
static void find_path(const struct tables *tables, uint64_t at, uint64_t frame,
                      uint64_t path[LEVELS + 1])
{
    path[0] = frame;
    path[LEVELS] = tables->root;
    for (int level = LEVELS, shift = TOP_SHIFT; level > 1; level--, shift -= 9)
        path[level - 1] = tables_frame(*place_in(path[level], shift, at));
}

static void unlock_path(const uint64_t *path, unsigned count)
{
    for (unsigned level = 0; level < count; level++) {
        if (frame_unlock(path[level], level == 0) > 0 && level > 0)
            return;
    }
}

/* Returns `entry` with the flag, unless locking has failed. */
static uint64_t add_lock(const struct tables *tables, uint64_t at, uint64_t entry)
{
    uint64_t path[LEVELS + 1];
    find_path(tables, at, tables_frame(entry), path);
    for (unsigned level = 0; level <= LEVELS; level++) {
        const uint32_t count = frame_lock(path[level], level == 0);
        if (count == 0) {
            unlock_path(path, level);
            return entry & ~ENTRY_LOCKED;
        }
        if (count > 1 && level > 0)
            break;
    }
    return entry | ENTRY_LOCKED;
}

/* Returns `entry` without the flag. */
static inline uint64_t drop_lock(const struct tables *tables, uint64_t at, uint64_t entry)
{
    if ((entry & ENTRY_LOCKED) != 0) {
        uint64_t path[LEVELS + 1];
        find_path(tables, at, tables_frame(entry), path);
        unlock_path(path, LEVELS + 1);
    }
    return entry & ~ENTRY_LOCKED;
}

void tables_set_locks(const struct tables *tables, uint64_t first, uint64_t end, bool is_locked)
{
    uint64_t at = first;
    for (uint64_t *entry; (entry = tables_next(tables, &at, end)) != NULL; at += PAGE_BYTES) {
        if (((*entry & ENTRY_LOCKED) != 0) != is_locked)
            tables_store(entry,
                         is_locked ? add_lock(tables, at, *entry) : drop_lock(tables, at, *entry));
    }
}

void tables_replace(const struct tables *tables, uint64_t at, uint64_t *entry, uint64_t value)
{
    const uint64_t before = *entry;
    if (tables_frame(value) != tables_frame(before)) /* or two threads would see different frames */
        lending_recall_space(tables->root);
    tables_store(entry, (before & ENTRY_LOCKED) != 0 ? add_lock(tables, at, value) : value);
    (void)drop_lock(tables, at, before);
}

/* --- Pages ------------------------------------------------------------------------------------ */

/* The pages of a last table, whose first entry is for `base`. */
static bool visit_pages(const struct tables *tables, uint64_t *entries, uint64_t base,
                        frame_visitor *visit)
{
    bool has_moved = false, continues = true;
    for (unsigned i = 0; i < TABLE_ENTRIES && continues; i++) {
        if ((entries[i] & ENTRY_HELD) == 0)
            continue;
        uint64_t frame = tables_frame(entries[i]);
        continues = visit(&frame, false, false) != VISIT_STOP;
        if (frame != tables_frame(entries[i])) {
            entries[i] = (entries[i] & ~ABI_ENTRY_PLACE) | abi_place_of(frame);
            has_moved = true;
        }
    }
    if (has_moved)
        tables_forget(tables, base, base + TABLE_COVERS);
    return continues;
}

/* As tables_visit, below `table`. Four levels deep. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool visit_table(const struct tables *tables, uint64_t table, int shift, uint64_t base,
                        uint64_t *at, frame_visitor *visit)
{
    *at = *at > base ? *at : base;
    const enum frame_visit result = visit(&table, true, true);
    if (result != VISIT_CONTINUE)
        return result == VISIT_SKIP;
    uint64_t *entries = (uint64_t *)table;
    if (shift == LAST_SHIFT)
        return visit_pages(tables, entries, base, visit);
    for (uint64_t i = (*at - base) >> shift; i < TABLE_ENTRIES; i++) {
        if ((entries[i] & ENTRY_PRESENT) != 0 &&
            !visit_table(tables, tables_frame(entries[i]), shift - 9, base + (i << shift), at,
                         visit))
            return false;
    }
    return true;
}

bool tables_visit(const struct tables *tables, uint64_t *at, frame_visitor *visit)
{
    lending_recall_space(tables->root);
    return visit_table(tables, tables->root, TOP_SHIFT, 0, at, visit);
}

/* Behind what the table that is missing for `at` would be for. */
static uint64_t behind_missing(const struct tables *tables, uint64_t at)
{
    uint64_t table = tables->root;
    int shift = TOP_SHIFT;
    for (; shift > LAST_SHIFT + 9; shift -= 9) {
        uint64_t entry = *place_in(table, shift, at);
        if ((entry & ENTRY_PRESENT) == 0)
            break;
        table = tables_frame(entry);
    }
    return (at | ((1ull << shift) - 1)) + 1;
}

uint64_t *tables_next(const struct tables *tables, uint64_t *at, uint64_t end)
{
    while (*at < end) {
        uint64_t *entry = tables_entry(tables, *at);
        if (entry == NULL) {
            *at = behind_missing(tables, *at);
            continue;
        }
        uint64_t behind = (*at | (TABLE_COVERS - 1)) + 1;
        for (; *at < behind && *at < end; entry++, *at += PAGE_BYTES) {
            if ((*entry & ENTRY_HELD) != 0)
                return entry;
        }
    }
    return NULL;
}

/* As tables_next from the page behind `entry`, without a walk where that page is held, too. */
static uint64_t *step(const struct tables *tables, uint64_t *entry, uint64_t *at, uint64_t end)
{
    *at += PAGE_BYTES;
    bool follows = *at < end && *at % TABLE_COVERS != 0 && (entry[1] & ENTRY_HELD) != 0;
    return follows ? entry + 1 : tables_next(tables, at, end);
}

uint64_t tables_span(const struct tables *tables, uint64_t at, uint64_t end, uint64_t *count)
{
    /* A missing table takes one step where a table takes TABLE_ENTRIES longer ones. */
    for (unsigned missing = 0; at<end && * count> 0;) {
        bool is_missing = tables_entry(tables, at) == NULL;
        at = is_missing ? behind_missing(tables, at) : (at | (TABLE_COVERS - 1)) + 1;
        *count -= !is_missing || ++missing % TABLE_ENTRIES == 0;
    }
    return at < end ? at : end;
}

void tables_drop(struct tables *tables, uint64_t first, uint64_t end)
{
    uint64_t lowest = end, highest = 0;
    tables_drop_quietly(tables, first, end, &lowest, &highest);
    tables_forget(tables, lowest, highest);
}

void tables_drop_quietly(struct tables *tables, uint64_t first, uint64_t end, uint64_t *lowest,
                         uint64_t *highest)
{
    uint64_t at = first, run = 0, run_pages = 0;
    uint64_t *entry = tables_next(tables, &at, end);
    if (entry != NULL)
        lending_recall_space(tables->root);
    for (; entry != NULL; entry = step(tables, entry, &at, end)) {
        uint64_t frame = tables_frame(*entry);
        if ((*entry & ENTRY_PRESENT) != 0) {
            *lowest = at < *lowest ? at : *lowest;
            *highest = at + PAGE_BYTES;
        }
        (void)drop_lock(tables, at, *entry);
        *entry = 0;
        tables->held--;
        if (run_pages > 0 && frame != run + run_pages * PAGE_BYTES) {
            frames_release(run, run_pages);
            run_pages = 0;
        }
        run = run_pages == 0 ? frame : run;
        run_pages++;
    }
    frames_release(run, run_pages);
}

void tables_protect(struct tables *tables, uint64_t first, uint64_t end, unsigned rights)
{
    uint64_t at = first, lowest = end, highest = 0;
    for (uint64_t *entry = tables_next(tables, &at, end); entry != NULL;
         entry = step(tables, entry, &at, end)) {
        /* What is writable now comes with the next fault, which knows whether others see it. */
        uint64_t before = *entry;
        const bool own = (before & ENTRY_WRITABLE) != 0;
        tables_store(entry,
                     tables_entry_for(tables_frame(before), rights, own) | (before & ENTRY_LOCKED));
        if (*entry == before || (before & ENTRY_PRESENT) == 0)
            continue;
        lowest = at < lowest ? at : lowest;
        highest = at + PAGE_BYTES;
    }
    tables_forget(tables, lowest, highest);
}

bool tables_move(struct tables *tables, uint64_t from, uint64_t bytes, uint64_t to)
{
    uint64_t end = from + bytes;
    for (uint64_t at = from; tables_next(tables, &at, end) != NULL; at += PAGE_BYTES) {
        if (tables_make_entry(tables, at - from + to) == NULL)
            return false;
    }
    lending_recall_space(tables->root);
    uint64_t at = from;
    for (uint64_t *entry; (entry = tables_next(tables, &at, end)) != NULL; at += PAGE_BYTES) {
        *tables_entry(tables, at - from + to) =
            (*entry & ENTRY_LOCKED) != 0 ? add_lock(tables, at - from + to, *entry) : *entry;
        (void)drop_lock(tables, at, *entry);
        *entry = 0;
    }
    tables_forget(tables, from, end);
    return true;
}

bool tables_copy(struct tables *from, struct tables *to, uint64_t first, uint64_t end, bool shared)
{
    uint64_t at = first, lowest = end, highest = 0;
    bool done = true;
    lending_recall_space(from->root);
    for (uint64_t *entry = tables_next(from, &at, end); entry != NULL;
         entry = step(from, entry, &at, end)) {
        uint64_t *other = tables_make_entry(to, at);
        done = other != NULL;
        if (!done)
            break;
        if ((*entry & ENTRY_WRITABLE) != 0 && !shared) {
            *entry &= ~ENTRY_WRITABLE;
            lowest = at < lowest ? at : lowest;
            highest = at + PAGE_BYTES;
        }
        frame_share(tables_frame(*entry));
        *other = *entry & ~ENTRY_LOCKED;
        to->held++;
    }
    tables_forget(from, lowest, highest);
    return done;
}
