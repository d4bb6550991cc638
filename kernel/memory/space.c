#include "kernel/memory/space.h"

#include <string.h>

#include "include/check.h"
#include "kernel/memory/space_private.h"
#include "replicate/world/world_rules.h"

/* --- Tables --- */

static void list_tables(struct spaces *spaces)
{
    for (uint32_t at = 1; at < spaces->table_count; at++) {
        spaces->next_table[at] = at + 1 < spaces->table_count ? at + 1 : NONE;
    }
    spaces->free_table = 1;
    spaces->free_tables = spaces->table_count - 1;
}

enum { BYTES_PER_TABLE = PAGE_BYTES + sizeof(uint32_t) + sizeof(struct table_use) };

size_t spaces_bytes_min(uint32_t frames)
{
    return sizeof(struct spaces) + (size_t)SPACE_TABLES_MIN * BYTES_PER_TABLE +
           (SPACE_RECORDS_MAX + 1) * sizeof(struct record) +
           (sizeof(struct writers) + sizeof(uint32_t)) * frames;
}

/* As many as fit: with fewer, programs fault more often. */
static uint32_t wanted_tables(const struct spaces_config *config)
{
    const size_t wanted = SPACE_TABLES_MIN + config->spare_bytes / BYTES_PER_TABLE;
    return (uint32_t)(wanted < SPACE_TABLES_MAX ? wanted : SPACE_TABLES_MAX);
}

enum status spaces_create(struct spaces **out, const struct spaces_config *config)
{
    struct spaces *spaces = config->reserve(sizeof *spaces, 64);
    if (spaces == NULL) {
        return STATUS_NO_MEMORY;
    }
    uint32_t tables = wanted_tables(config);
    spaces->config = *config;
    spaces->table_count = tables;
    spaces->tables = config->reserve((size_t)tables * PAGE_BYTES, PAGE_BYTES);
    spaces->next_table = config->reserve(tables * sizeof *spaces->next_table, 64);
    spaces->records = config->reserve((SPACE_RECORDS_MAX + 1) * sizeof *spaces->records, 64);
    spaces->writers = config->reserve(config->frames * sizeof *spaces->writers, 64);
    spaces->shown = config->reserve(config->frames * sizeof *spaces->shown, 64);
    spaces->uses = config->reserve(tables * sizeof *spaces->uses, 64);
    spaces->far_bytes = config->kernel[ROOT_FAR_FIRST] != 0 ? ABI_FAR_END - ABI_FAR_BASE : 0;
    if (spaces->tables == NULL || spaces->next_table == NULL || spaces->records == NULL ||
        spaces->writers == NULL || spaces->shown == NULL || spaces->uses == NULL) {
        return STATUS_NO_MEMORY;
    }
    spaces->tables_physical = config->physical(spaces->tables);
    list_tables(spaces);
    writers_init(spaces);
    *out = spaces;
    return STATUS_OK;
}

static uint32_t table_at(const struct spaces *spaces, uint64_t entry)
{
    return (uint32_t)(((entry & ENTRY_ADDRESS) - spaces->tables_physical) / PAGE_BYTES);
}

static uint32_t take_table(struct spaces *spaces, struct space *space)
{
    uint32_t table = spaces->free_table;
    CHECK(table != NONE);
    spaces->free_table = spaces->next_table[table];
    spaces->free_tables--;
    spaces->next_table[table] = space->first;
    space->first = table;
    space->table_count++;
    spaces->pinned_tables += space->pins != 0;
    memset(spaces->tables[table], 0, PAGE_BYTES);
    __atomic_thread_fence(__ATOMIC_RELEASE); /* another core may walk it once it is linked */
    return table;
}

/* --- Spaces --- */

bool space_is_free(uint64_t address)
{
    return world_rules_is_program_address(address);
}

bool spaces_is_far(const struct spaces *spaces, uint64_t address)
{
    return address - ABI_FAR_BASE < spaces->far_bytes;
}

void space_invalidate_other_cores(struct space *space)
{
    CHECK(space->pins == 0);
    space->coherent = 0;
}

static void drop_space(struct spaces *spaces, struct space *space)
{
    if (space->first == NONE) {
        return;
    }
    space_invalidate_other_cores(space);
    if (space == spaces->current) {
        spaces->config.leave();
        spaces->current = NULL;
    }
    uint32_t last = NONE;
    for (uint32_t table = space->first; table != NONE; table = spaces->next_table[table]) {
        writers_drop_table(spaces, table);
        spaces->uses[table].groups = 0;
        last = table;
    }
    spaces->next_table[last] = spaces->free_table;
    spaces->free_table = space->first;
    spaces->free_tables += space->table_count;
    space->table_count = 0;
    space->first = NONE;
    space->life++;
}

/* The unpinned one that was entered longest ago. NULL: there is none but `besides`. */
static struct space *oldest(struct spaces *spaces, const struct space *besides)
{
    struct space *oldest = NULL;
    for (struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        if (space->first != NONE && space != besides && space->pins == 0 &&
            (oldest == NULL || space->used < oldest->used)) {
            oldest = space;
        }
    }
    return oldest;
}

/* The tables on the way to address 0, with the kernel above them. */
static void begin_tables(struct spaces *spaces, struct space *space, uint32_t tables[LEVELS])
{
    for (unsigned level = 0; level < LEVELS; level++) {
        tables[level] = take_table(spaces, space);
        if (level > 0) {
            spaces->tables[tables[level - 1]][0] = entry_for(spaces, tables[level]);
        }
    }
    memcpy(spaces->tables[tables[0]] + ENTRIES / 2, spaces->config.kernel + ENTRIES / 2,
           PAGE_BYTES / 2);
}

/* The open tables get the world's own memory; of the first GiB its own part alone. */
static void begin_space(struct spaces *spaces, struct space *space, uint64_t root)
{
    const struct spaces_config *config = &spaces->config;
    const unsigned own_first = ABI_WORLD_BASE / LARGE_PAGE_BYTES;
    space->root = root;
    space->overlaps = false;
    begin_tables(spaces, space, space->open);
    begin_tables(spaces, space, space->closed);
    memcpy(spaces->tables[space->open[0]] + ROOT_FAR_FIRST, config->kernel + ROOT_FAR_FIRST,
           ROOT_FAR_ENTRIES * sizeof *config->kernel);
    memcpy(spaces->tables[space->open[1]] + 1, config->own + 1,
           ((ABI_OWN_END >> 30) - 1) * sizeof *config->own);
    memcpy(spaces->tables[space->open[2]] + own_first, config->own_first + own_first,
           PAGE_BYTES - own_first * sizeof *config->own_first);
}

static bool is_of(const struct space *space, uint64_t root)
{
    return space->first != NONE && space->root == root;
}

struct space *spaces_look_up(struct spaces *spaces, uint64_t root)
{
    uint16_t *hint = &spaces->hints[root / PAGE_BYTES % SPACE_HINTS];
    for (uint16_t at = 0; at < SPACES_MAX && !is_of(&spaces->spaces[*hint], root); at++) {
        *hint = at;
    }
    return is_of(&spaces->spaces[*hint], root) ? &spaces->spaces[*hint] : NULL;
}

/* A place for one more; the oldest one gives way if there is none. */
static struct space *make_place(struct spaces *spaces)
{
    for (struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        if (space->first == NONE) {
            return space;
        }
    }
    struct space *space = oldest(spaces, NULL);
    drop_space(spaces, space);
    return space;
}

/* The space of `root`, with room for `tables` more; made if it is not there. */
static struct space *find_space(struct spaces *spaces, uint64_t root, uint32_t tables)
{
    struct space *found = spaces_look_up(spaces, root);
    while (spaces->free_tables < tables + (found == NULL ? TABLES_FIXED : 0)) {
        struct space *victim = oldest(spaces, found);
        if (victim == NULL) { /* this space uses all tables: empty it */
            victim = found;
            found = NULL;
        }
        drop_space(spaces, victim);
    }
    if (found == NULL) {
        found = make_place(spaces);
        begin_space(spaces, found, root);
    }
    found->used = ++spaces->clock;
    return found;
}

static void finish_removals(struct spaces *spaces)
{
    if (spaces->removed_end != 0) {
        spaces_sweep(spaces, NULL, NULL);
    }
}

struct space *spaces_obtain(struct spaces *spaces, uint64_t root)
{
    finish_removals(spaces);
    return find_space(spaces, root, 0);
}

uint64_t spaces_enter(struct spaces *spaces, uint64_t root)
{
    finish_removals(spaces);
    if (spaces->current == NULL || spaces->current->root != root) {
        spaces->current = find_space(spaces, root, 0);
    }
    space_note_run(spaces, spaces->current);
    return spaces->tables_physical + spaces->current->open[0] * PAGE_BYTES;
}

struct space_roots spaces_roots(const struct spaces *spaces)
{
    const struct space *space = spaces->current;
    return (struct space_roots){
        .overlaps = space->overlaps,
        .open = spaces->tables_physical + space->open[0] * PAGE_BYTES,
        .closed = spaces->tables_physical + space->closed[0] * PAGE_BYTES,
        .first_open = entry_for(spaces, space->open[1]),
        .first_closed = entry_for(spaces, space->closed[1]),
        .first_entry = spaces->tables[space->open[0]],
    };
}

void spaces_left(struct spaces *spaces)
{
    spaces->current = NULL;
}

void spaces_drop(struct spaces *spaces)
{
    for (struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        drop_space(spaces, space);
    }
}

/* --- Entries --- */

static struct space_view look(struct spaces *spaces, struct space *space, uint64_t address)
{
    finish_removals(spaces);
    uint32_t table = space->closed[0];
    for (unsigned level = 0; level < LEVELS; level++) {
        const uint64_t number = address >> (39 - 9 * level) & (ENTRIES - 1);
        volatile uint64_t *entry = &spaces->tables[table][number];
        if ((*entry & ENTRY_PRESENT) == 0) {
            *entry = entry_for(spaces, take_table(spaces, space));
            if (table == space->closed[level] && space_is_free(address)) {
                *(volatile uint64_t *)&spaces->tables[space->open[level]][number] = *entry;
            }
        }
        table = table_at(spaces, *entry);
    }
    return (struct space_view){.space = (uint32_t)(space - spaces->spaces), .table = table};
}

struct space_view space_look(struct spaces *spaces, uint64_t root, uint64_t address)
{
    CHECK(space_is_free(address));
    CHECK(!spaces_is_far(spaces, address));
    return look(spaces, find_space(spaces, root, LEVELS), address);
}

struct space_view space_look_overlapping(struct spaces *spaces, uint64_t root, uint64_t address)
{
    CHECK(address < ABI_OVERLAP_END);
    struct space *space = find_space(spaces, root, LEVELS);
    space->overlaps = true;
    spaces->tables[space->open[0]][WINDOW_ENTRY] = window_entry(spaces, space);
    return look(spaces, space, address);
}

/* The window shows all of the first root entry. */
void space_note_stale(struct spaces *spaces, struct space *space, uint64_t address)
{
    space_invalidate_other_cores(space);
    if (space != spaces->current) {
        return;
    }
    stale_add(spaces->config.stale, address);
    if (space->overlaps && address >> 39 == 0) {
        stale_add(spaces->config.stale, ABI_OVERLAP_WINDOW + address);
    }
}

static volatile uint64_t *entry_of(struct spaces *spaces, uint32_t table, uint64_t address)
{
    return &spaces->tables[table][address / PAGE_BYTES % ENTRIES];
}

bool space_shows(struct spaces *spaces, const struct space_view *view, uint64_t address)
{
    return (*entry_of(spaces, view->table, address) & ENTRY_PRESENT) != 0;
}

/* Does the entry that `shown` names still map the frame at `physical`? */
static bool still_shows(const struct spaces *spaces, uint32_t shown, uint64_t physical)
{
    return spaces->uses[shown / ENTRIES].groups != 0 &&
           (spaces->tables[shown / ENTRIES][shown % ENTRIES] & ENTRY_ADDRESS) == physical;
}

/* Before the entry is written. */
static void note_shown(struct spaces *spaces, const struct space_view *view, uint64_t address,
                       uint32_t frame, uint64_t physical)
{
    const uint32_t number = address / PAGE_BYTES % ENTRIES, shown = spaces->shown[frame];
    struct table_use *use = &spaces->uses[view->table];
    if (shown != SHOWN_OFTEN) {
        spaces->shown[frame] =
            still_shows(spaces, shown, physical) ? SHOWN_OFTEN : view->table * ENTRIES + number;
    }
    use->address = address & ~(LARGE_PAGE_BYTES - 1);
    use->space = view->space;
    use->groups |= 1u << number / GROUP_ENTRIES;
}

bool space_show(struct spaces *spaces, const struct space_view *view, uint64_t address,
                uint32_t frame, bool write, bool execute)
{
    const uint64_t physical = frame_physical(spaces->config.pieces, frame);
    volatile uint64_t *entry = entry_of(spaces, view->table, address);
    uint64_t old = *entry & ~(ENTRY_ACCESSED | ENTRY_DIRTY);
    uint64_t now = physical | ENTRY_PRESENT | ENTRY_USER | (write ? ENTRY_WRITABLE : 0) |
                   (execute ? 0 : ENTRY_NO_EXECUTE);
    /* Granting write access needs no invalidation, as the processor rereads the entry on a denied
     * write. Invalidating would cost an emulator some of its translations. */
    bool misleads = (old & ENTRY_PRESENT) != 0 && (old | ENTRY_WRITABLE) != now;
    if (old == now || (misleads && !space_may_forget(spaces, spaces->spaces[view->space].root))) {
        return old == now;
    }
    bool has_record =
        (old & (ENTRY_PRESENT | ENTRY_WRITABLE)) == (ENTRY_PRESENT | ENTRY_WRITABLE) &&
        ((old ^ now) & ENTRY_ADDRESS) == 0;
    writers_note_loss(spaces, old);
    if (write && !has_record) {
        writers_add(spaces, view, address / PAGE_BYTES % ENTRIES, frame);
    }
    if ((old & ENTRY_ADDRESS) != physical) {
        note_shown(spaces, view, address, frame, physical);
    }
    *entry = now | (write ? ENTRY_DIRTY : 0); /* that spares the processor a second walk */
    space_note_run(spaces, &spaces->spaces[view->space]);
    if (misleads) {
        space_note_stale(spaces, &spaces->spaces[view->space], address);
    }
    return true;
}

/* The last table for `address`; NONE: there is none. */
static uint32_t find_table(const struct spaces *spaces, const struct space *space, uint64_t address)
{
    uint32_t table = space->closed[0];
    for (unsigned shift = 39; shift > 12; shift -= 9) {
        uint64_t entry = spaces->tables[table][address >> shift & (ENTRIES - 1)];
        if ((entry & ENTRY_PRESENT) == 0) {
            return NONE;
        }
        table = table_at(spaces, entry);
    }
    return table;
}

bool space_find(struct spaces *spaces, uint64_t root, uint64_t address, uint32_t *frame)
{
    finish_removals(spaces);
    const struct space *space = address < ABI_PROGRAMS_END ? spaces_look_up(spaces, root) : NULL;
    const uint32_t table = space != NULL ? find_table(spaces, space, address) : NONE;
    if (table == NONE || (*entry_of(spaces, table, address) & ENTRY_PRESENT) == 0) {
        return false;
    }
    *frame = frame_of_entry(spaces->config.pieces, *entry_of(spaces, table, address));
    return true;
}

/* Only groups that were filled since they were last emptied are visited. */
static void forget_in_table(struct spaces *spaces, struct space *space, uint32_t table,
                            uint64_t address, uint64_t end)
{
    const uint64_t group_bytes = GROUP_ENTRIES * PAGE_BYTES;
    uint32_t *groups = &spaces->uses[table].groups;
    for (uint64_t first = address, next; first < end && *groups != 0; first = next) {
        const uint32_t group = 1u << first % LARGE_PAGE_BYTES / group_bytes;
        next = (first | (group_bytes - 1)) + 1;
        next = next < end ? next : end;
        for (uint64_t at = first; (*groups & group) != 0 && at < next; at += PAGE_BYTES) {
            volatile uint64_t *entry = entry_of(spaces, table, at);
            if ((*entry & ENTRY_PRESENT) != 0) {
                writers_note_loss(spaces, *entry);
                *entry = 0;
                space_note_stale(spaces, space, at);
            }
        }
        if (next - first == group_bytes) {
            *groups &= ~group;
        }
    }
}

void space_forget(struct spaces *spaces, uint64_t root, uint64_t address, uint64_t bytes)
{
    struct space *space = spaces_look_up(spaces, root);
    if (space == NULL) {
        return;
    }
    if (bytes > SPACE_FORGET_BYTES_MAX) {
        drop_space(spaces, space);
        return;
    }
    const uint64_t end = address + bytes;
    for (uint64_t at = address, next; at < end && at < ABI_PROGRAMS_END; at = next) {
        const uint32_t table = find_table(spaces, space, at);
        next = (at | (LARGE_PAGE_BYTES - 1)) + 1;
        if (table != NONE) {
            forget_in_table(spaces, space, table, at, next < end ? next : end);
        }
    }
}

/* --- Eviction --- */

static void clear_entry(struct spaces *spaces, uint32_t table, uint32_t number)
{
    const struct table_use *use = &spaces->uses[table];
    spaces->tables[table][number] = 0;
    space_note_stale(spaces, &spaces->spaces[use->space], use->address + number * PAGE_BYTES);
}

void spaces_remove(struct spaces *spaces, uint32_t frame)
{
    const uint32_t shown = spaces->shown[frame];
    CHECK(spaces->pinned_tables == 0);
    spaces_protect(spaces, frame);
    if (shown == SHOWN_OFTEN) {
        spaces->shown[frame] = SHOWN_REMOVED;
        if (spaces->removed_end == 0 || frame < spaces->removed_first) {
            spaces->removed_first = frame;
        }
        spaces->removed_end = frame < spaces->removed_end ? spaces->removed_end : frame + 1;
    } else if (shown > SHOWN_REMOVED) {
        if (still_shows(spaces, shown, frame_physical(spaces->config.pieces, frame))) {
            clear_entry(spaces, shown / ENTRIES, shown % ENTRIES);
        }
        spaces->shown[frame] = SHOWN_NOWHERE;
    }
}

static void sweep_group(struct spaces *spaces, uint32_t table, uint32_t first,
                        void (*used)(void *context, uint32_t frame), void *context)
{
    const uint64_t wanted = spaces->removed_end != 0 ? ENTRY_PRESENT : ENTRY_ACCESSED;
    for (uint32_t number = first; number < first + GROUP_ENTRIES; number++) {
        uint64_t *entry = &spaces->tables[table][number];
        if ((*entry & wanted) == 0) {
            continue;
        }
        const uint32_t frame = frame_of_entry(spaces->config.pieces, *entry);
        if (spaces->shown[frame] == SHOWN_REMOVED) {
            clear_entry(spaces, table, number);
        } else if (used != NULL && (*entry & ENTRY_ACCESSED) != 0) {
            *entry &= ~ENTRY_ACCESSED;
            used(context, frame);
        }
    }
}

/* It also clears the entries of removed frames, and without `used` does only that. */
void spaces_sweep(struct spaces *spaces, void (*used)(void *context, uint32_t frame), void *context)
{
    for (struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        space_invalidate_other_cores(space);
        for (uint32_t table = space->first; table != NONE; table = spaces->next_table[table]) {
            for (uint32_t left = spaces->uses[table].groups; left != 0; left &= left - 1) {
                const uint32_t first = (uint32_t)__builtin_ctz(left) * GROUP_ENTRIES;
                sweep_group(spaces, table, first, used, context);
            }
        }
    }
    for (uint32_t frame = spaces->removed_first; frame < spaces->removed_end; frame++) {
        if (spaces->shown[frame] == SHOWN_REMOVED) {
            spaces->shown[frame] = SHOWN_NOWHERE;
        }
    }
    spaces->removed_end = 0;
}
