/* Checks the invariants of kernel/memory/space_private.h, for tests. */
#include "include/check.h"
#include "kernel/memory/space_private.h"

static bool has_record(const struct spaces *spaces, uint32_t frame, uint32_t table, unsigned number)
{
    for (uint32_t at = spaces->writers[frame].first; at != NONE; at = spaces->records[at].next) {
        const struct record *record = &spaces->records[at];
        if (record->table == table && record->number == number &&
            spaces->spaces[record->space].life == record->life) {
            return true;
        }
    }
    return false;
}

static void check_last(const struct spaces *spaces, uint32_t table,
                       bool (*writable)(uint32_t frame))
{
    for (unsigned number = 0; number < ENTRIES; number++) {
        uint64_t entry = spaces->tables[table][number];
        if ((entry & ENTRY_PRESENT) == 0) {
            continue;
        }
        const uint32_t frame = frame_of_entry(spaces->config.pieces, entry);
        const uint32_t shown = spaces->shown[frame];
        CHECK((spaces->uses[table].groups >> number / GROUP_ENTRIES & 1) != 0);
        if (shown == SHOWN_REMOVED) {
            CHECK(frame >= spaces->removed_first);
            CHECK(frame < spaces->removed_end);
        } else if (shown != SHOWN_OFTEN) {
            CHECK(shown == table * ENTRIES + number);
        }
        if ((entry & ENTRY_WRITABLE) != 0) {
            CHECK(writable(frame));
            CHECK((spaces->uses[table].writable_groups >> number / GROUP_ENTRIES & 1) != 0);
            CHECK((entry & ENTRY_DIRTY) == 0 || spaces->spaces[spaces->uses[table].space].has_run);
            CHECK(has_record(spaces, frame, table, number));
        }
    }
}

/* The tables below `table`, which is `level` above the last ones. Returns how many there are. */
static uint32_t check_tables(const struct spaces *spaces, uint32_t table, unsigned level,
                             bool (*writable)(uint32_t frame))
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
            bool is_own = (address >= ABI_WORLD_BASE && address < ABI_OWN_END) ||
                          spaces_is_far(spaces, address);
            CHECK(closed[number] == (is_own ? 0 : open[number]));
        }
    }
}

void spaces_check(const struct spaces *spaces, bool (*writable)(uint32_t frame))
{
    uint32_t tables = 0, pinned = 0, records = 0;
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
        CHECK(listed == space->table_count);
        pinned += space->pins != 0 ? listed : 0;
        tables += listed;
    }
    CHECK(tables + spaces->free_tables == spaces->table_count - 1);
    CHECK(pinned == spaces->pinned_tables);
    CHECK(pinned + TABLES_LEAST < spaces->table_count);
    for (uint32_t at = spaces->free_record; at != NONE; at = spaces->records[at].next) {
        records++;
    }
    CHECK(records == spaces->free_records);
}
