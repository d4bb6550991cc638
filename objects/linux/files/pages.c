#include "objects/linux/files/pages.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/files/clone_counts.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/paging/paging.h"

#define SLOT_BITS 9
#define SLOTS (1u << SLOT_BITS)
#define LEVELS_MAX 6 /* a file has 2^51 pages at most */

static_assert(SLOTS * sizeof(uint64_t) == PAGE_BYTES, "a table is a frame");
static_assert(SLOT_BITS * LEVELS_MAX >= 63 - 12, "the last page of the longest file has a place");

static uint64_t in_all_files;
static uint64_t all_tables; /* without those that release 0.6 or an earlier one made */

uint64_t pages_of_all_files(void)
{
    return in_all_files;
}

uint64_t pages_with_tables(void)
{
    return in_all_files + all_tables;
}

/* How many pages stand below one slot of a table of that level. */
static uint64_t pages_below(uint32_t level)
{
    return 1ull << SLOT_BITS * level;
}

/* Where the page's frame stands, or the highest table above it that is missing; *level is how many
 * tables are missing then. */
static uint64_t *find_slot(struct pages *pages, uint64_t number, uint32_t *level)
{
    uint64_t *slot = &pages->root;
    for (*level = pages->levels; *level > 0 && *slot != 0; --*level)
        slot = (uint64_t *)*slot + (number / pages_below(*level - 1) & (SLOTS - 1));
    return slot;
}

uint64_t pages_find(const struct pages *pages, uint64_t number)
{
    struct pages found = *pages;
    uint32_t level;
    return number < pages_below(pages->levels) ? *find_slot(&found, number, &level) : 0;
}

uint64_t pages_find_resident(const struct pages *pages, uint64_t number, struct probe *probe)
{
    uint64_t frame = number < pages_below(pages->levels) ? pages->root : 0;
    for (uint32_t level = pages->levels; level > 0 && frame != 0; level--) {
        if (!paging_probe(probe, (const void *)frame, 1))
            return 0;
        frame = ((const uint64_t *)frame)[number / pages_below(level - 1) & (SLOTS - 1)];
    }
    return frame;
}

static bool disk_is_full(const struct pages *pages)
{
    return !pages->is_memory && frames_are_promised();
}

static uint64_t take_table(const struct pages *pages)
{
    return disk_is_full(pages) ? frames_take_reserved() : frames_take(1);
}

/* A new table has what stood at the top as its first. */
static bool add_level(struct pages *pages)
{
    if (pages->root != 0) {
        uint64_t table = take_table(pages);
        if (table == 0)
            return false;
        *(uint64_t *)table = pages->root;
        pages->root = table;
        all_tables++;
    }
    pages->levels++;
    return true;
}

/* Where the page's frame stands. NULL: there is no memory for the tables above it. */
static inline uint64_t *make_slot(struct pages *pages, uint64_t number)
{
    if (number >= pages_below(LEVELS_MAX))
        return NULL;
    while (number >= pages_below(pages->levels)) {
        if (!add_level(pages))
            return NULL;
    }
    for (;;) {
        uint32_t level;
        uint64_t *slot = find_slot(pages, number, &level);
        if (level == 0)
            return slot;
        *slot = take_table(pages);
        if (*slot == 0)
            return NULL; /* tables without a page go when the file ends */
        all_tables++;
    }
}

static uint64_t take_content(const struct pages *pages, uint64_t number)
{
    const uint64_t frame = disk_is_full(pages)
                               ? frames_take_reserved()
                               : frames_take_content(pages_find(pages, number - 1), pages->count);
    in_all_files += frame != 0;
    return frame;
}

uint64_t pages_take(struct pages *pages, uint64_t number)
{
    uint64_t *slot = make_slot(pages, number);
    if (slot == NULL)
        return 0;
    if (*slot == 0) {
        *slot = take_content(pages, number);
        pages->count += *slot != 0;
    }
    return *slot;
}

/* A page loses its frame, which the caller releases. */
static void count_loss(struct pages *pages, uint64_t frame)
{
    pages->count--;
    if (!pages->may_have_clones || !clone_counts_decrement(frame))
        in_all_files--;
}

static void replace(struct pages *pages, uint64_t *slot, uint64_t frame)
{
    if (*slot != 0) {
        count_loss(pages, *slot);
        frames_release(*slot, 1);
    }
    *slot = frame;
    pages->count++;
}

static uint64_t replace_with_copy(struct pages *pages, uint64_t number, uint64_t frame)
{
    CHECK(frame != 0);
    uint64_t *slot = make_slot(pages, number);
    const uint64_t copy = slot == NULL ? 0 : take_content(pages, number);
    if (copy != 0) {
        memcpy((void *)copy, (const void *)frame, PAGE_BYTES);
        replace(pages, slot, copy);
    }
    return copy;
}

bool pages_clone(struct pages *target, uint64_t to, struct pages *source, uint64_t from)
{
    const uint64_t frame = pages_find(source, from);
    if (clone_counts_get(frame) == PAGE_CLONES_MAX)
        return replace_with_copy(target, to, frame) != 0;
    uint64_t *slot = make_slot(target, to);
    if (slot == NULL || !clone_counts_increment(frame))
        return false;
    source->may_have_clones = target->may_have_clones = true;
    frame_share(frame);
    replace(target, slot, frame);
    return true;
}

bool pages_is_cloned(const struct pages *pages, uint64_t frame)
{
    return pages->may_have_clones && clone_counts_get(frame) > 0;
}

uint32_t pages_mapping_count(const struct pages *pages, uint64_t frame)
{
    return frame_user_count(frame) - 1 - (pages->may_have_clones ? clone_counts_get(frame) : 0);
}

uint64_t pages_unshare(struct pages *pages, uint64_t number)
{
    return replace_with_copy(pages, number, pages_find(pages, number));
}

/* Frames in a row that are given back at once. */
struct run {
    uint64_t first, count;
};

static void give_back(struct run *run, uint64_t frame)
{
    if (run->count > 0 && frame == run->first + run->count * PAGE_BYTES) {
        run->count++;
        return;
    }
    if (run->count > 0)
        frames_release(run->first, run->count);
    *run = (struct run){frame, 1};
}

/* Of what stands below `slot`, whose first page has number 0 here. It calls itself once a level. */
static void drop(struct pages *pages, uint64_t *slot, uint32_t level, uint64_t first, uint64_t end,
                 struct run *run)
{
    if (*slot == 0 || first >= end)
        return;
    uint64_t *table = (uint64_t *)*slot, below = level == 0 ? 1 : pages_below(level - 1);
    bool is_used = false;
    for (uint64_t i = 0; i < SLOTS && level > 0; i++) {
        if (table[i] == 0)
            continue;
        uint64_t begins = i * below, from = first > begins ? first - begins : 0;
        if (from < below && end > begins)
            drop(pages, &table[i], level - 1, from, end - begins < below ? end - begins : below,
                 run);
        is_used = is_used || table[i] != 0;
    }
    if (is_used)
        return;
    if (level == 0)
        count_loss(pages, *slot);
    all_tables -= level > 0 && all_tables > 0;
    give_back(run, *slot);
    *slot = 0;
}

void pages_drop(struct pages *pages, uint64_t first, uint64_t end)
{
    struct run run = {0};
    uint64_t all = pages_below(pages->levels);
    drop(pages, &pages->root, pages->levels, first, end < all ? end : all, &run);
    if (run.count > 0)
        frames_release(run.first, run.count);
    if (pages->root == 0)
        *pages = (struct pages){0};
}

void pages_drop_one(struct pages *pages, uint64_t number)
{
    uint32_t level;
    uint64_t *slot = find_slot(pages, number, &level);
    frames_release(*slot, 1);
    *slot = 0;
    pages->count--;
    in_all_files--;
}

/* As pages_tail, below `slot`; PAGES_NONE: *count is not used up. It calls itself once a level. */
// NOLINTNEXTLINE(misc-no-recursion)
static uint64_t find_tail(uint64_t slot, uint32_t level, uint64_t *count)
{
    const uint64_t *table = (const uint64_t *)slot;
    for (uint64_t i = level == 0 ? 0 : SLOTS; i-- > 0;) {
        const uint64_t found = table[i] == 0 ? PAGES_NONE : find_tail(table[i], level - 1, count);
        if (found != PAGES_NONE)
            return i * pages_below(level - 1) + found;
    }
    return --*count == 0 ? 0 : PAGES_NONE;
}

uint64_t pages_tail(const struct pages *pages, uint64_t count)
{
    if (pages->root == 0 || pages->levels <= 1)
        return 0;
    const uint64_t found = find_tail(pages->root, pages->levels, &count);
    return found == PAGES_NONE ? 0 : found;
}

/* As pages_visit, below `slot`, whose first page is `base`. It calls itself once a level. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool visit_below(uint64_t *slot, uint32_t level, uint64_t base, uint64_t *number,
                        uint64_t end, frame_visitor *visit)
{
    *number = *number > base ? *number : base;
    const enum frame_visit result = visit(slot, level > 0, false);
    if (result != VISIT_CONTINUE || level == 0)
        return result != VISIT_STOP;
    uint64_t *table = (uint64_t *)*slot;
    const uint64_t below = pages_below(level - 1);
    for (uint64_t i = (*number - base) / below; i < SLOTS && base + i * below < end; i++) {
        if (table[i] != 0 &&
            !visit_below(&table[i], level - 1, base + i * below, number, end, visit))
            return false;
    }
    return true;
}

bool pages_visit(struct pages *pages, uint64_t *number, uint64_t end, frame_visitor *visit)
{
    return pages->root == 0 || visit_below(&pages->root, pages->levels, 0, number, end, visit);
}

uint64_t pages_next(const struct pages *pages, uint64_t number)
{
    struct pages found = *pages;
    while (number < pages_below(pages->levels)) {
        uint32_t level;
        if (*find_slot(&found, number, &level) != 0)
            return number;
        number = (number / pages_below(level) + 1) * pages_below(level);
    }
    return PAGES_NONE;
}
