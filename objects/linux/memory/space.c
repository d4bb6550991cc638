#include "objects/linux/memory/space.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi_overlap.h"
#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/shelves.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/process/usage.h"

/* Programs that stand at fixed addresses stand below the world's own memory or overlap it, all
 * others above where it may reach one day. */
#define LOWEST 0x10000ull
#define ANYWHERE ABI_OWN_END
#define HIGHEST 0x3fff00000000ull

struct space {
    struct space *next;
    struct tables tables;
    struct regions regions;
    uint64_t bytes; /* of all regions */
    uint64_t users; /* processes */
    uint64_t was_cleared;
    uint64_t future_locks;
    uint64_t reserved[2];
};

static struct space *entered, *spaces;

void space_enter(struct space *space)
{
    if (space == entered || space == NULL)
        return;
    entered = space;
    tables_use(&space->tables);
}

struct space *space_entered(void)
{
    return entered;
}

struct space *spaces_next(const struct space *previous)
{
    return previous == NULL ? spaces : previous->next;
}

/* --- Regions ---------------------------------------------------------------------------------- */

const struct region *space_region(const struct space *space, uint64_t at)
{
    return regions_find(&space->regions, at);
}

void space_let_overlap(struct space *space)
{
    tables_mark_overlap(&space->tables);
}

bool spaces_overlap(void)
{
    const struct space *space = spaces;
    while (space != NULL && !tables_overlap(&space->tables))
        space = space->next;
    return space != NULL;
}

static bool is_usable(const struct space *space)
{
    return !tables_overlap(&space->tables) || kernel_allows_overlap();
}

bool space_is_for_programs(const struct space *space, uint64_t at, uint64_t bytes)
{
    const uint64_t low_end = tables_overlap(&space->tables) ? ABI_OVERLAP_END : ABI_WORLD_BASE;
    const uint64_t end = at + bytes;
    return end > at && ((at >= LOWEST && end <= low_end) || (at >= ANYWHERE && end <= HIGHEST));
}

static bool allows_rights(uint64_t at, uint64_t bytes, unsigned rights)
{
    return (rights & PROT_EXEC) == 0 || !abi_overlaps(at, bytes);
}

bool space_is_free(const struct space *space, uint64_t at, uint64_t bytes)
{
    const struct region *region = regions_find(&space->regions, at);
    return space_is_for_programs(space, at, bytes) &&
           (region == NULL || region->first >= at + bytes);
}

static void use_node(struct node *node)
{
    if (node != NULL)
        node->opened++;
}

static void leave_node(struct node *node)
{
    if (node != NULL) {
        node->opened--;
        node_release(node);
    }
}

/* Regions begin and end at `at` from now on. False: there would be too many. */
static bool split(struct space *space, uint64_t at)
{
    struct region *region = regions_find(&space->regions, at);
    if (region == NULL || region->first >= at)
        return true;
    struct region *rest =
        space->regions.count >= sysctl_get(SYSCTL_MAX_MAP_COUNT) ? NULL : shelves_take();
    if (rest == NULL)
        return false;
    *rest = *region;
    rest->first = at;
    rest->offset += rest->node == NULL ? 0 : at - region->first;
    use_node(rest->node);
    regions_set_end(&space->regions, region, at);
    regions_add(&space->regions, rest);
    return true;
}

static bool continues(const struct region *region, const struct region *next)
{
    return region->end == next->first && region->rights == next->rights &&
           region->shared == next->shared && region->node == next->node &&
           region->refused == next->refused && region->at_fork == next->at_fork &&
           region->flags == next->flags &&
           (region->node == NULL || region->offset + (region->end - region->first) == next->offset);
}

/* The region that ends at `at` and that which begins there are one if they are of one kind. */
static void join(struct space *space, uint64_t at)
{
    struct region *region = regions_before(&space->regions, at);
    struct region *next = region == NULL ? NULL : region->next;
    if (next == NULL || !continues(region, next))
        return;
    uint64_t end = next->end;
    regions_remove(&space->regions, next);
    regions_set_end(&space->regions, region, end);
    leave_node(next->node);
    shelves_give(next);
}

int64_t space_map(struct space *space, uint64_t at, uint64_t bytes, bool fixed,
                  const struct region *what)
{
    bytes = PAGE_UP(bytes);
    if (!fixed &&
        (at % PAGE_BYTES != 0 || abi_overlaps(at, bytes) || !space_is_free(space, at, bytes)))
        at = regions_find_gap(&space->regions, ANYWHERE, bytes);
    if (!space_is_for_programs(space, at, bytes) || !allows_rights(at, bytes, what->rights))
        return -ENOMEM;
    use_node(what->node); /* first, as what is replaced may have its last use */
    bool has_room = (!fixed || space_unmap(space, at, bytes) == 0) &&
                    space->regions.count < sysctl_get(SYSCTL_MAX_MAP_COUNT);
    struct region *region = has_room ? shelves_take() : NULL;
    if (region == NULL) {
        if (what->node != NULL)
            what->node->opened--; /* the caller releases it */
        return -ENOMEM;
    }
    *region = *what;
    region->first = at;
    region->end = at + bytes;
    region->offset = region->node == NULL ? 0 : region->offset;
    regions_add(&space->regions, region);
    space->bytes += bytes;
    join(space, at + bytes);
    join(space, at);
    return (int64_t)at;
}

static void remove_region(struct space *space, struct region *region)
{
    tables_drop(&space->tables, region->first, region->end);
    regions_remove(&space->regions, region);
    space->bytes -= region->end - region->first;
    leave_node(region->node);
    shelves_give(region);
}

int64_t space_unmap(struct space *space, uint64_t at, uint64_t bytes)
{
    uint64_t end = at + PAGE_UP(bytes);
    if (!split(space, at) || !split(space, end))
        return -ENOMEM;
    struct region *region;
    bool some = false;
    while ((region = regions_find(&space->regions, at)) != NULL && region->first < end) {
        remove_region(space, region);
        some = true;
    }
    const struct region *before = regions_before(&space->regions, at);
    if (some)
        tables_trim(&space->tables, before == NULL ? 0 : before->end,
                    region == NULL ? PROGRAMS_END : region->first);
    return 0;
}

/* The region at `at`, which ends at `end` at the latest. NULL: there is none, or no room for it. */
static struct region *cut_out(struct space *space, uint64_t at, uint64_t end)
{
    struct region *region = regions_find(&space->regions, at);
    if (region == NULL || region->first > at || !split(space, at) || !split(space, end))
        return NULL;
    return regions_find(&space->regions, at);
}

int64_t space_protect(struct space *space, uint64_t at, uint64_t bytes, unsigned rights)
{
    for (uint64_t end = at + PAGE_UP(bytes); at < end;) {
        const struct region *found = regions_find(&space->regions, at);
        if (found != NULL && found->first <= at &&
            ((found->refused & rights) != 0 ||
             !allows_rights(at, (found->end < end ? found->end : end) - at, rights)))
            return -EACCES;
        struct region *region = cut_out(space, at, end);
        if (region == NULL)
            return -ENOMEM;
        uint64_t first = at;
        at = region->end;
        if (region->rights != rights) {
            region->rights = rights;
            tables_protect(&space->tables, region->first, region->end, rights);
        }
        if (at >= end)
            join(space, at);
        join(space, first);
    }
    return 0;
}

int64_t space_change(struct space *space, uint64_t at, uint64_t end, struct region_change change)
{
    for (unsigned count = 1; at < end; count++) {
        struct region *region = cut_out(space, at, end);
        if (region == NULL)
            return -ENOMEM;
        uint64_t first = at;
        at = region->end;
        region->flags = (uint16_t)((region->flags & ~change.cleared) | change.set);
        region->at_fork = change.sets_at_fork ? change.at_fork : region->at_fork;
        if (at >= end)
            join(space, at);
        join(space, first);
        if (count % PIECE_REGIONS == 0)
            (void)pause_for_others();
    }
    return 0;
}

unsigned space_future_locks(const struct space *space)
{
    return (unsigned)space->future_locks;
}

void space_set_future_locks(struct space *space, unsigned flags)
{
    space->future_locks = flags;
}

void space_forget_pages(struct space *space, uint64_t at, uint64_t bytes)
{
    uint64_t end = at + PAGE_UP(bytes);
    for (const struct region *region = regions_find(&space->regions, at);
         region != NULL && region->first < end; region = region->next)
        tables_drop(&space->tables, region->first > at ? region->first : at,
                    region->end < end ? region->end : end);
}

/* --- Pieces ----------------------------------------------------------------------------------- */

uint64_t space_piece_of_regions(const struct space *space, uint64_t at, uint64_t end)
{
    const struct region *region = regions_find(&space->regions, at);
    for (unsigned count = 1; region != NULL && region->end < end; region = region->next) {
        if (count++ == PIECE_REGIONS)
            return region->end;
    }
    return end;
}

uint64_t space_piece(const struct space *space, uint64_t at, uint64_t end)
{
    uint64_t count = PIECE_TABLES;
    return tables_span(&space->tables, at, space_piece_of_regions(space, at, end), &count);
}

/* Empty tables go, too: whoever comes next need not look through them. */
void space_forget_in_pieces(struct space *space, uint64_t at, uint64_t end)
{
    for (uint64_t next; at < end; at = next) {
        next = space_piece(space, at, end);
        space_forget_pages(space, at, next - at);
        tables_trim(&space->tables, at, next);
        if (next < end)
            (void)pause_for_others();
    }
}

bool space_populate(struct space *space, uint64_t at, uint64_t end, bool writes)
{
    for (uint64_t count = 1; at < end; at += PAGE_BYTES, count++) {
        if (!space_reach(space, at, writes) || (count % PIECE_PAGES == 0 && !pause_for_others()))
            return false;
    }
    return true;
}

/* Whether the pages of one stretch are right for the other: a page that is writable in one region
 * must not come into a region that has no such right, or another file. */
static bool are_alike(const struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    const struct region *one = regions_find(&space->regions, from);
    const struct region *other = regions_find(&space->regions, to);
    return one != NULL && one->first <= from && one->end >= from + bytes && other != NULL &&
           other->first <= to && other->end >= to + bytes && one->rights == other->rights &&
           one->shared == other->shared && one->node == other->node &&
           (one->node == NULL ||
            one->offset + (from - one->first) == other->offset + (to - other->first));
}

static bool make_tables(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    for (uint64_t at = from; tables_next(&space->tables, &at, from + bytes) != NULL;
         at += PAGE_BYTES) {
        if (tables_make_entry(&space->tables, at - from + to) == NULL)
            return false;
    }
    return true;
}

static bool move_pages(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    tables_drop(&space->tables, to, to + bytes); /* another thread may have touched them */
    return tables_move(&space->tables, from, bytes, to);
}

static bool in_pieces(struct space *space, uint64_t from, uint64_t bytes, uint64_t to,
                      bool (*work)(struct space *, uint64_t, uint64_t, uint64_t))
{
    for (uint64_t done = 0, piece; done < bytes; done += piece) {
        if (done > 0)
            (void)pause_for_others();
        piece = space_piece(space, from + done, from + bytes) - (from + done);
        piece = space_piece(space, to + done, to + done + piece) - (to + done);
        if (!are_alike(space, from + done, piece, to + done) ||
            !work(space, from + done, piece, to + done))
            return false;
    }
    return true;
}

/* All tables first, so that a lack of memory changes nothing. */
bool space_move(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    return in_pieces(space, from, bytes, to, make_tables) &&
           in_pieces(space, from, bytes, to, move_pages);
}

/* --- Pages ------------------------------------------------------------------------------------ */

enum outcome { DONE, REFUSED, NO_MEMORY, NO_MEMORY_FOR_FILE };

/* So many pages from `page` on are missing, in one table and one region. */
static uint64_t count_missing(const struct region *region, uint64_t page, const uint64_t *entry)
{
    uint64_t count = 0, behind = (page | (TABLE_COVERS - 1)) + 1;
    behind = behind < region->end ? behind : region->end;
    while (count < PAGES_AHEAD && page + count * PAGE_BYTES < behind &&
           (entry[count] & ENTRY_HELD) == 0)
        count++;
    return count;
}

static enum outcome bring_zeros(struct space *space, const struct region *region, uint64_t *entry,
                                uint64_t count)
{
    uint64_t frames = memcg_take_frames(&count, CHARGE_ANON);
    for (uint64_t i = 0; i < count; i++)
        entry[i] = tables_entry_for(frames + i * PAGE_BYTES, region->rights, true);
    space->tables.held += count;
    return count == 0 ? NO_MEMORY : DONE;
}

bool space_is_beyond(const struct region *region, uint64_t address)
{
    uint64_t at = region->offset + (address - region->first);
    return at >= PAGE_UP(region->node->bytes) || node_lacks_room(region->node, at / PAGE_BYTES);
}

/* The file's own frames. Behind its last page there is nothing. */
static enum outcome bring_file(struct space *space, const struct region *region, uint64_t page,
                               uint64_t *entry, uint64_t count)
{
    uint64_t number = (region->offset + (page - region->first)) / PAGE_BYTES;
    if (space_is_beyond(region, page))
        return REFUSED;
    const struct pages *pages = &region->node->pages;
    const bool may_be_cloned = pages->may_have_clones && pages_find(pages, number) != 0;
    if (node_page(region->node, number, !may_be_cloned) == 0)
        return NO_MEMORY_FOR_FILE;
    /* A page with a stale tail waits for its own fault. */
    uint64_t left = PAGE_UP(region->node->bytes) / PAGE_BYTES - number - pages->has_stale_tail;
    for (uint64_t i = 0; i < count && i < left; i++) {
        uint64_t frame = node_page(region->node, number + i, false);
        if (frame == 0)
            continue; /* a hole is filled when somebody looks there */
        frame_share(frame);
        entry[i] = tables_entry_for(frame, region->rights,
                                    region->shared && !pages_is_cloned(pages, frame));
        space->tables.held++;
    }
    return DONE;
}

/* Who writes to a page that others see, too, gets one of its own. */
static enum outcome make_own(struct space *space, const struct region *region, uint64_t page,
                             uint64_t *entry)
{
    uint64_t frame = tables_frame(*entry), count = 1;
    if (region->shared && region->node != NULL && pages_is_cloned(&region->node->pages, frame)) {
        /* This replaces the frame in all mappings of the page, also in `entry`. */
        const uint64_t number = (region->offset + (page - region->first)) / PAGE_BYTES;
        return node_page(region->node, number, true) != 0 ? DONE : NO_MEMORY_FOR_FILE;
    }
    if (region->shared || !frame_is_shared(frame)) {
        *entry = tables_entry_for(frame, region->rights, true);
        return DONE;
    }
    uint64_t copy = memcg_take_frames(&count, CHARGE_ANON);
    if (copy == 0)
        return NO_MEMORY;
    memcpy((void *)copy, (const void *)frame, PAGE_BYTES);
    *entry = tables_entry_for(copy, region->rights, true);
    tables_forget(&space->tables, page, page + PAGE_BYTES);
    frames_release(frame, 1);
    return DONE;
}

static enum outcome bring(struct space *space, uint64_t address, unsigned wanted)
{
    struct region *region = regions_find(&space->regions, address);
    uint64_t page = address & ~(PAGE_BYTES - 1);
    if (region == NULL || (region->rights & wanted) == 0 || !is_usable(space))
        return REFUSED;
    if (region->first > page) {
        if (!stack_may_grow(space, region, regions_before(&space->regions, page), page))
            return REFUSED;
        space->bytes += region->first - page;
        regions_set_first(&space->regions, region, page);
    }
    uint64_t *entry = tables_make_entry(&space->tables, page);
    if (entry == NULL)
        return NO_MEMORY;
    uint64_t count = count_missing(region, page, entry);
    enum outcome outcome = count == 0             ? DONE
                           : region->node == NULL ? bring_zeros(space, region, entry, count)
                                                  : bring_file(space, region, page, entry, count);
    if (outcome == DONE && wanted == PROT_WRITE && (*entry & ENTRY_WRITABLE) == 0)
        outcome = make_own(space, region, page, entry);
    return outcome;
}

bool space_fault(struct space *space, uint64_t address, bool writes, bool executes)
{
    unsigned wanted = writes     ? PROT_WRITE
                      : executes ? PROT_EXEC
                                 : PROT_READ | PROT_WRITE | PROT_EXEC;
    enum outcome outcome;
    do {
        outcome = bring(space, address, wanted);
    } while ((outcome == NO_MEMORY || outcome == NO_MEMORY_FOR_FILE) &&
             oom_kill_one(space, outcome == NO_MEMORY_FOR_FILE));
    if (outcome == DONE)
        usage_note_fault();
    return outcome == DONE;
}

bool space_reach(struct space *space, uint64_t address, bool writes)
{
    const uint64_t *entry = space == NULL ? NULL : tables_entry(&space->tables, address);
    uint64_t wanted = writes ? ENTRY_PRESENT | ENTRY_WRITABLE : ENTRY_PRESENT;
    return (entry != NULL && (*entry & wanted) == wanted && is_usable(space)) ||
           (space != NULL && space_fault(space, address, writes, false));
}

bool space_holds(const struct space *space, uint64_t address)
{
    const uint64_t *entry = tables_entry(&space->tables, address);
    return entry != NULL && (*entry & ENTRY_HELD) != 0;
}

uint64_t space_force_frame(struct space *space, uint64_t address)
{
    const struct region *region = regions_find(&space->regions, address);
    const uint64_t page = address & ~(PAGE_BYTES - 1);
    if (region == NULL || bring(space, page, region->shared ? PROT_WRITE : region->rights) != DONE)
        return 0;
    uint64_t *entry = tables_entry(&space->tables, page);
    return make_own(space, region, page, entry) == DONE ? tables_frame(*entry) : 0;
}

uint64_t space_next_frame(const struct space *space, uint64_t *at, uint64_t end)
{
    const uint64_t *entry = tables_next(&space->tables, at, end);
    return entry == NULL ? 0 : tables_frame(*entry);
}

/* --- Whole spaces ----------------------------------------------------------------------------- */

struct space *space_new(void)
{
    struct space *space = calloc(1, sizeof *space);
    if (space == NULL || !tables_begin(&space->tables)) {
        free(space);
        return NULL;
    }
    space->users = 1;
    space->next = spaces;
    spaces = space;
    return space;
}

struct space *space_share(struct space *space)
{
    space->users++;
    return space;
}

/* The part of a region from `at` up to `end`. */
static bool copy_region(struct space *from, struct space *to, const struct region *region,
                        uint64_t at, uint64_t end)
{
    struct region *copy = shelves_take();
    if (copy == NULL)
        return false;
    *copy = *region;
    copy->first = at;
    copy->end = end;
    copy->flags &= (uint16_t)~REGION_LOCKS;
    copy->offset += copy->node == NULL ? 0 : at - region->first;
    use_node(copy->node);
    regions_add(&to->regions, copy);
    to->bytes += end - at;
    if (at > region->first)
        join(to, at);
    return region->at_fork == FORK_WIPES ||
           tables_copy(&from->tables, &to->tables, at, end, region->shared);
}

/* As much as a small space has, from *at on, which becomes PROGRAMS_END behind the last region. */
static bool copy_some(struct space *from, struct space *to, uint64_t *at)
{
    uint64_t tables = (uint64_t)PIECES_OF_SMALL_SPACE * PIECE_TABLES;
    const struct region *region = regions_find(&from->regions, *at);
    for (unsigned count = 0; region != NULL; region = region->next, count++) {
        if (tables == 0 || count == PIECES_OF_SMALL_SPACE * PIECE_REGIONS)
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
                              region->node == NULL || (region->node->seals & F_SEAL_WRITE) == 0))
        region = region->next;
    return region != NULL;
}

struct space *space_fork(struct space *from)
{
    struct space *space = space_new();
    uint64_t at = 0;
    if (space == NULL)
        return NULL;
    if (tables_overlap(&from->tables))
        space_let_overlap(space);
    bool is_copied = copy_some(from, space, &at), pauses = at < PROGRAMS_END;
    while (is_copied && at < PROGRAMS_END)
        is_copied = pause_for_others() && copy_some(from, space, &at);
    if (is_copied && !(pauses && breaks_a_seal(space)))
        return space;
    space_drain(space);
    space_release(space);
    return NULL;
}

/* Removes the lowest pages and regions. Cutting a region's beginning off would need memory. */
static void clear_piece(struct space *space)
{
    uint64_t end = space_piece(space, 0, PROGRAMS_END);
    while (space->regions.first != NULL && space->regions.first->end <= end)
        remove_region(space, space->regions.first);
    space_forget_pages(space, 0, end);
    tables_trim(&space->tables, 0, end);
}

static bool is_small(const struct space *space)
{
    return space->tables.count <= (uint64_t)PIECES_OF_SMALL_SPACE * PIECE_TABLES &&
           space->regions.count <= (uint64_t)PIECES_OF_SMALL_SPACE * PIECE_REGIONS;
}

void space_drain(struct space *space)
{
    while (space->users == 1 && !is_small(space)) {
        clear_piece(space);
        (void)pause_for_others();
    }
}

void space_clear(struct space *space)
{
    space->was_cleared = true;
    if (!is_small(space)) {
        clear_piece(space);
        return;
    }
    while (space->regions.first != NULL)
        remove_region(space, space->regions.first);
    tables_trim(&space->tables, 0, PROGRAMS_END);
}

bool space_was_cleared(const struct space *space)
{
    return space->was_cleared != 0;
}

void space_release(struct space *space)
{
    if (--space->users > 0)
        return;
    while (space->regions.first != NULL)
        remove_region(space, space->regions.first);
    if (entered == space)
        entered = NULL;
    struct space **link = &spaces;
    while (*link != space)
        link = &(*link)->next;
    *link = space->next;
    tables_end(&space->tables);
    free(space);
}

/* Who shares the file looks at it again; copies of what is behind its end go, too. The kernel is
 * told once for the regions from `region` on that begin below `end`. Returns the next one. */
static const struct region *forget_file(struct space *space, const struct region *region,
                                        uint64_t end, const struct node *node)
{
    uint64_t behind = PAGE_UP(node->bytes), lowest = end, highest = 0;
    for (; region != NULL && region->first < end; region = region->next) {
        if (region->node != node)
            continue;
        uint64_t from = region->first;
        if (!region->shared && behind > region->offset)
            from += behind - region->offset;
        if (from < region->end)
            tables_drop_quietly(&space->tables, from, region->end, &lowest, &highest);
    }
    tables_forget(&space->tables, lowest, highest);
    return region;
}

void spaces_forget_file(const struct node *node)
{
    for (struct space *space = spaces; space != NULL; space = space->next) {
        const struct region *region = space->regions.first;
        region = forget_file(space, region, ABI_WORLD_BASE, node);
        (void)forget_file(space, region, PROGRAMS_END, node);
    }
}

uint64_t space_bytes(const struct space *space)
{
    return space->bytes;
}

uint64_t space_pages(const struct space *space)
{
    return space->tables.held;
}

const struct tables *space_tables(const struct space *space)
{
    return &space->tables;
}

uint64_t space_frames(const struct space *space)
{
    return space->tables.held + space->tables.count +
           space->regions.count * sizeof(struct region) / PAGE_BYTES;
}
