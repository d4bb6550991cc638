/* Invariants (spaces_check):
 *  1. A table belongs to one space, or stands in the list of free ones. A space has those that were
 *     made for it, in a list; they go back together.
 *  2. A present entry of a last table leads to the frame of a page whose bit in `shown` is set.
 *  3. Each entry that is writable has a record in its page's list. A record whose space was dropped
 *     (its `life` is over), or whose entry leads elsewhere now, means nothing.
 *  4. What the processor may believe of the space that it uses is in the entries or in `stale`,
 *     or it is that a page cannot be written to.
 *  5. The three tables on the way to address 0 exist twice. A closed one has the entries of its open
 *     twin, except that it leads to the next closed one, and has none for the world's own memory.
 *  6. Only in an overlapping space does a closed table have entries in that place, and the open
 *     root an entry for the window, which leads to the second closed table. */
#include "kernel/space.h"

#include <string.h>

#include "include/abi_overlap.h"
#include "include/check.h"
#include "kernel/limits.h"
#include "kernel/paging.h"
#include "replicate/world/world_rules.h"

enum {
    ENTRIES = 512,
    NONE = 0,                  /* in lists: entry 0 is not used */
    LEVELS = 3,                /* tables above the last one */
    TABLES_FIXED = 2 * LEVELS, /* that each space begins with */
    SPACE_HINTS = 1021,
    WINDOW_ENTRY = ABI_OVERLAP_WINDOW >> 39 & (ENTRIES - 1),
    /* What one instruction can touch must fit beside the fixed ones: eight pages in eight places. */
    TABLES_LEAST = 8 * LEVELS + TABLES_FIXED,
};

static_assert(SPACE_TABLES_MIN >= TABLES_LEAST + 1, "each instruction comes to its end");

struct space {
    uint64_t root;                         /* in the world; meaningless if `first` is NONE */
    uint64_t used;                         /* the higher, the later it was entered */
    uint32_t life;                         /* grows when it is dropped */
    uint32_t first;                        /* its tables; NONE: there is no such space */
    uint32_t open[LEVELS], closed[LEVELS]; /* on the way to address 0, the root first */
    bool overlaps;
};

/* A place where a page can be written to. */
struct record {
    uint64_t address;
    uint32_t space, life;
    uint32_t table; /* that has its entry */
    uint32_t next;
};

struct spaces {
    struct spaces_config config;
    uint64_t (*tables)[ENTRIES];
    uint64_t tables_physical;
    uint32_t *next_table; /* of the same space, or of the free ones */
    uint32_t table_count, free_table, free_tables;
    struct record *records;
    uint32_t *record_of; /* by page: the first of its list */
    uint32_t free_record, free_records;
    uint8_t *shown; /* a bit a page: it may stand somewhere */
    uint64_t clock;
    struct space *current; /* the processor uses its tables; NULL: the kernel's own */
    struct space spaces[SPACES_MAX];
    uint16_t hints[SPACE_HINTS]; /* by a root: where its space was found last */
};

/* --- Tables --- */

static void list_records(struct spaces *spaces)
{
    for (uint32_t at = 1; at <= SPACE_RECORDS_MAX; at++) {
        spaces->records[at].next = at < SPACE_RECORDS_MAX ? at + 1 : NONE;
    }
    spaces->free_record = 1;
    spaces->free_records = SPACE_RECORDS_MAX;
}

static void list_tables(struct spaces *spaces)
{
    for (uint32_t at = 1; at < spaces->table_count; at++) {
        spaces->next_table[at] = at + 1 < spaces->table_count ? at + 1 : NONE;
    }
    spaces->free_table = 1;
    spaces->free_tables = spaces->table_count - 1;
}

/* As many as fit: with fewer, programs fault more often. */
static uint32_t wanted_tables(const struct spaces_config *config)
{
    size_t others = config->pages * (sizeof(uint32_t) + 1) + SPACE_SPARE_BYTES;
    size_t fit = config->spare_bytes > others ? (config->spare_bytes - others) / PAGE_BYTES : 0;
    size_t wanted = fit > SPACE_TABLES_MIN ? fit : SPACE_TABLES_MIN;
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
    spaces->record_of = config->reserve(config->pages * sizeof *spaces->record_of, 64);
    spaces->shown = config->reserve(config->pages / 8 + 1, 64);
    if (spaces->tables == NULL || spaces->next_table == NULL || spaces->records == NULL ||
        spaces->record_of == NULL || spaces->shown == NULL) {
        return STATUS_NO_MEMORY;
    }
    spaces->tables_physical = config->physical(spaces->tables);
    list_tables(spaces);
    list_records(spaces);
    *out = spaces;
    return STATUS_OK;
}

static uint64_t entry_for(const struct spaces *spaces, uint32_t table)
{
    return (spaces->tables_physical + table * PAGE_BYTES) | ENTRY_PRESENT | ENTRY_WRITABLE |
           ENTRY_USER | ENTRY_ACCESSED;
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
    memset(spaces->tables[table], 0, PAGE_BYTES);
    return table;
}

/* --- Spaces --- */

bool space_is_free(uint64_t address)
{
    return world_rules_is_program_address(address);
}

static void drop_space(struct spaces *spaces, struct space *space)
{
    if (space->first == NONE) {
        return;
    }
    if (space == spaces->current) {
        spaces->config.leave();
        spaces->current = NULL;
    }
    uint32_t last = space->first, count = 1;
    for (; spaces->next_table[last] != NONE; last = spaces->next_table[last]) {
        count++;
    }
    spaces->next_table[last] = spaces->free_table;
    spaces->free_table = space->first;
    spaces->free_tables += count;
    space->first = NONE;
    space->life++;
}

/* The one that was entered longest ago. NULL: there is none but `besides`. */
static struct space *oldest(struct spaces *spaces, const struct space *besides)
{
    struct space *oldest = NULL;
    for (struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        if (space->first != NONE && space != besides &&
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
    memcpy(spaces->tables[space->open[1]] + 1, config->own + 1,
           ((ABI_OWN_END >> 30) - 1) * sizeof *config->own);
    memcpy(spaces->tables[space->open[2]] + own_first, config->own_first + own_first,
           PAGE_BYTES - own_first * sizeof *config->own_first);
}

static bool is_of(const struct space *space, uint64_t root)
{
    return space->first != NONE && space->root == root;
}

/* NULL: `root` has none. */
static struct space *space_of(struct spaces *spaces, uint64_t root)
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
    struct space *found = space_of(spaces, root);
    while (spaces->free_tables < tables + (found == NULL ? TABLES_FIXED : 0)) {
        struct space *victim = oldest(spaces, found);
        if (victim == NULL) { /* it fills all tables itself, and begins anew */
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

uint64_t spaces_enter(struct spaces *spaces, uint64_t root)
{
    if (spaces->current == NULL || spaces->current->root != root) {
        spaces->current = find_space(spaces, root, 0);
    }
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
    memset(spaces->shown, 0, spaces->config.pages / 8 + 1);
}

/* --- Entries --- */

static struct space_view look(struct spaces *spaces, struct space *space, uint64_t address)
{
    uint32_t table = space->closed[0];
    for (unsigned level = 0; level < LEVELS; level++) {
        const uint64_t number = address >> (39 - 9 * level) & (ENTRIES - 1);
        uint64_t *entry = &spaces->tables[table][number];
        if ((*entry & ENTRY_PRESENT) == 0) {
            *entry = entry_for(spaces, take_table(spaces, space));
            if (table == space->closed[level] && space_is_free(address)) {
                spaces->tables[space->open[level]][number] = *entry;
            }
        }
        table = table_at(spaces, *entry);
    }
    return (struct space_view){.space = (uint32_t)(space - spaces->spaces), .table = table};
}

struct space_view space_look(struct spaces *spaces, uint64_t root, uint64_t address)
{
    CHECK(space_is_free(address));
    return look(spaces, find_space(spaces, root, LEVELS), address);
}

static uint64_t window_entry(const struct spaces *spaces, const struct space *space)
{
    return entry_for(spaces, space->closed[1]) | ENTRY_NO_EXECUTE;
}

struct space_view space_look_overlapping(struct spaces *spaces, uint64_t root, uint64_t address)
{
    CHECK(address < ABI_OVERLAP_END);
    struct space *space = find_space(spaces, root, LEVELS);
    space->overlaps = true;
    spaces->tables[space->open[0]][WINDOW_ENTRY] = window_entry(spaces, space);
    return look(spaces, space, address);
}

/* The entry for `address` has lost a right. The window shows all of the first root entry. */
static void note_stale(struct spaces *spaces, const struct space *space, uint64_t address)
{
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

static uint64_t frame_of(const struct spaces *spaces, uint32_t page)
{
    return spaces->config.frames + page * PAGE_BYTES;
}

bool spaces_have_room(const struct spaces *spaces)
{
    return spaces->free_records > 0;
}

static void add_record(struct spaces *spaces, const struct space_view *view, uint64_t address,
                       uint32_t page)
{
    uint32_t at = spaces->free_record;
    CHECK(at != NONE); /* spaces_have_room */
    spaces->free_record = spaces->records[at].next;
    spaces->free_records--;
    spaces->records[at] = (struct record){
        .address = address,
        .table = view->table,
        .space = view->space,
        .life = spaces->spaces[view->space].life,
        .next = spaces->record_of[page],
    };
    spaces->record_of[page] = at;
}

void space_show(struct spaces *spaces, const struct space_view *view, uint64_t address,
                uint32_t page, bool write, bool execute)
{
    CHECK(page < spaces->config.pages);
    volatile uint64_t *entry = entry_of(spaces, view->table, address);
    uint64_t old = *entry & ~(ENTRY_ACCESSED | ENTRY_DIRTY);
    uint64_t now = frame_of(spaces, page) | ENTRY_PRESENT | ENTRY_USER |
                   (write ? ENTRY_WRITABLE : 0) | (execute ? 0 : ENTRY_NO_EXECUTE);
    if (old == now) {
        return;
    }
    bool has_record =
        (old & (ENTRY_PRESENT | ENTRY_WRITABLE)) == (ENTRY_PRESENT | ENTRY_WRITABLE) &&
        ((old ^ now) & ENTRY_ADDRESS) == 0;
    if (write && !has_record) {
        add_record(spaces, view, address, page);
    }
    spaces->shown[page / 8] |= (uint8_t)(1u << page % 8);
    *entry = now;
    /* A write that the processor takes for forbidden makes it look again. To tell it would cost an
     * emulated one a part of its translations. */
    bool misleads = (old & ENTRY_PRESENT) != 0 && (old | ENTRY_WRITABLE) != now;
    if (misleads) {
        note_stale(spaces, &spaces->spaces[view->space], address);
    }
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

void space_forget(struct spaces *spaces, uint64_t root, uint64_t address, uint64_t bytes)
{
    struct space *space = space_of(spaces, root);
    if (space == NULL) {
        return;
    }
    if (bytes > SPACE_FORGET_BYTES_MAX) {
        drop_space(spaces, space);
        return;
    }
    uint32_t table = NONE;
    for (uint64_t at = address; at < address + bytes; at += PAGE_BYTES) {
        if (at == address || at % LARGE_PAGE_BYTES == 0) {
            table = at < ABI_PROGRAMS_END ? find_table(spaces, space, at) : NONE;
        }
        volatile uint64_t *entry = table == NONE ? NULL : entry_of(spaces, table, at);
        if (entry != NULL && (*entry & ENTRY_PRESENT) != 0) {
            *entry = 0;
            note_stale(spaces, space, at);
        }
    }
}

void spaces_protect(struct spaces *spaces, uint32_t page)
{
    uint32_t at = spaces->record_of[page];
    while (at != NONE) {
        struct record *record = &spaces->records[at];
        const struct space *space = &spaces->spaces[record->space];
        volatile uint64_t *entry = entry_of(spaces, record->table, record->address);
        if (space->life == record->life && (*entry & ENTRY_WRITABLE) != 0 &&
            (*entry & ENTRY_ADDRESS) == frame_of(spaces, page)) {
            *entry &= ~ENTRY_WRITABLE;
            note_stale(spaces, space, record->address);
        }
        uint32_t next = record->next;
        record->next = spaces->free_record;
        spaces->free_record = at;
        spaces->free_records++;
        at = next;
    }
    spaces->record_of[page] = NONE;
}

void spaces_remove(struct spaces *spaces, uint32_t page)
{
    spaces_protect(spaces, page);
    if ((spaces->shown[page / 8] >> page % 8 & 1) != 0) {
        spaces_drop(spaces);
    }
}

/* --- Invariants --- */

static bool has_record(const struct spaces *spaces, uint32_t page, uint32_t table, unsigned number)
{
    for (uint32_t at = spaces->record_of[page]; at != NONE; at = spaces->records[at].next) {
        const struct record *record = &spaces->records[at];
        if (record->table == table && record->address / PAGE_BYTES % ENTRIES == number &&
            spaces->spaces[record->space].life == record->life) {
            return true;
        }
    }
    return false;
}

static void check_last(const struct spaces *spaces, uint32_t table, bool (*writable)(uint32_t page))
{
    for (unsigned number = 0; number < ENTRIES; number++) {
        uint64_t entry = spaces->tables[table][number];
        if ((entry & ENTRY_PRESENT) == 0) {
            continue;
        }
        uint64_t page = ((entry & ENTRY_ADDRESS) - spaces->config.frames) / PAGE_BYTES;
        CHECK(page < spaces->config.pages);
        CHECK((spaces->shown[page / 8] >> page % 8 & 1) != 0);
        if ((entry & ENTRY_WRITABLE) != 0) {
            CHECK(writable((uint32_t)page));
            CHECK(has_record(spaces, (uint32_t)page, table, number));
        }
    }
}

/* The tables below `table`, which is `level` above the last ones. Returns how many there are. */
static uint32_t check_tables(const struct spaces *spaces, uint32_t table, unsigned level,
                             bool (*writable)(uint32_t page))
{
    if (level == 0) {
        check_last(spaces, table, writable);
        return 1;
    }
    uint32_t count = 1;
    for (unsigned number = 0; number < ENTRIES; number++) {
        uint64_t entry = spaces->tables[table][number];
        uint64_t at = (entry & ENTRY_ADDRESS) - spaces->tables_physical;
        if ((entry & ENTRY_PRESENT) != 0 && at < spaces->table_count * PAGE_BYTES) {
            count += check_tables(spaces, (uint32_t)(at / PAGE_BYTES), level - 1, writable);
        }
    }
    return count;
}

static void check_closed(const struct spaces *spaces, const struct space *space, unsigned level)
{
    const uint64_t *open = spaces->tables[space->open[level]];
    const uint64_t *closed = spaces->tables[space->closed[level]];
    for (uint64_t number = 0; number < ENTRIES; number++) {
        const uint64_t address = number << (39 - 9 * level);
        if (number == 0 && level + 1 < LEVELS) {
            CHECK(open[0] == entry_for(spaces, space->open[level + 1]));
            CHECK(closed[0] == entry_for(spaces, space->closed[level + 1]));
        } else if (space->overlaps && level == 0 && number == WINDOW_ENTRY) {
            CHECK(open[number] == window_entry(spaces, space));
            CHECK(closed[number] == spaces->config.kernel[number]);
        } else if (space->overlaps && abi_overlaps(address, 1)) {
            CHECK(open[number] ==
                  (level == 1 ? spaces->config.own : spaces->config.own_first)[number]);
        } else {
            bool is_own = address >= ABI_WORLD_BASE && address < ABI_OWN_END;
            CHECK(closed[number] == (is_own ? 0 : open[number]));
        }
    }
}

void spaces_check(const struct spaces *spaces, bool (*writable)(uint32_t page))
{
    uint32_t tables = 0, records = 0;
    for (const struct space *space = spaces->spaces; space < spaces->spaces + SPACES_MAX; space++) {
        if (space->first == NONE) {
            continue;
        }
        uint32_t listed = 0;
        for (uint32_t at = space->first; at != NONE; at = spaces->next_table[at]) {
            listed++;
        }
        CHECK(check_tables(spaces, space->closed[0], LEVELS, writable) + LEVELS == listed);
        for (unsigned level = 0; level < LEVELS; level++) {
            check_closed(spaces, space, level);
        }
        tables += listed;
    }
    CHECK(tables + spaces->free_tables == spaces->table_count - 1);
    for (uint32_t at = spaces->free_record; at != NONE; at = spaces->records[at].next) {
        records++;
    }
    CHECK(records == spaces->free_records);
}
