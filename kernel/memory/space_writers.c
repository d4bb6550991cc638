/* The writable entries of address spaces: their records, and their dirty bits.
 *
 * Many processes may map a frame, so following its records at each freeze would cost a cache miss
 * for each of them. Instead, dirty bits are collected table by table, of spaces that have run. */
#include "include/check.h"
#include "kernel/memory/space_private.h"

static struct writers *writers_of(struct spaces *spaces, uint64_t entry)
{
    return &spaces->writers[frame_of_entry(spaces->config.pieces, entry)];
}

/* --- Records --- */

void writers_init(struct spaces *spaces)
{
    for (uint32_t at = 1; at <= SPACE_RECORDS_MAX; at++) {
        spaces->records[at].next = (uint16_t)(at < SPACE_RECORDS_MAX ? at + 1 : NONE);
    }
    spaces->free_record = 1;
    spaces->free_records = SPACE_RECORDS_MAX;
}

bool spaces_have_room(const struct spaces *spaces)
{
    return spaces->free_records > 0;
}

void writers_add(struct spaces *spaces, const struct space_view *view, uint32_t number,
                 uint32_t frame)
{
    struct writers *writers = &spaces->writers[frame];
    const struct record *last = &spaces->records[writers->first];
    const struct record record = {.life = spaces->spaces[view->space].life,
                                  .space = (uint16_t)view->space,
                                  .table = (uint16_t)view->table,
                                  .number = (uint16_t)number,
                                  .next = writers->first};
    spaces->uses[view->table].writable_groups |= 1u << number / GROUP_ENTRIES;
    if (last->table == record.table && last->number == number && last->space == record.space &&
        last->life == record.life) {
        return; /* the same mapping again */
    }
    CHECK(spaces->free_record != NONE);
    writers->first = (uint16_t)spaces->free_record;
    spaces->free_record = spaces->records[writers->first].next;
    spaces->free_records--;
    spaces->records[writers->first] = record;
}

static void remove_record(struct spaces *spaces, uint16_t *link)
{
    const uint16_t at = *link;
    *link = spaces->records[at].next;
    spaces->records[at].next = (uint16_t)spaces->free_record;
    spaces->free_record = at;
    spaces->free_records++;
}

/* NULL: the record's mapping of `frame` is gone, or read-only. */
static volatile uint64_t *writable_entry(struct spaces *spaces, const struct record *record,
                                         uint32_t frame)
{
    volatile uint64_t *entry = &spaces->tables[record->table][record->number];
    const bool holds = spaces->spaces[record->space].life == record->life &&
                       (*entry & (ENTRY_ADDRESS | ENTRY_WRITABLE)) ==
                           (frame_physical(spaces->config.pieces, frame) | ENTRY_WRITABLE);
    return holds ? entry : NULL;
}

void writers_note_loss(struct spaces *spaces, uint64_t entry)
{
    if ((entry & ENTRY_WRITABLE) != 0) {
        struct writers *writers = writers_of(spaces, entry);
        writers->has_written = writers->has_old_record = true;
    }
}

void writers_drop_table(struct spaces *spaces, uint32_t table)
{
    uint32_t *groups = &spaces->uses[table].writable_groups;
    for (; *groups != 0; *groups &= *groups - 1) {
        const uint64_t *group = spaces->tables[table] + __builtin_ctz(*groups) * GROUP_ENTRIES;
        for (unsigned at = 0; at < GROUP_ENTRIES; at++) {
            writers_note_loss(spaces, group[at]);
        }
    }
}

void spaces_protect(struct spaces *spaces, uint32_t frame)
{
    struct writers *writers = &spaces->writers[frame];
    for (; writers->first != NONE; remove_record(spaces, &writers->first)) {
        const struct record *record = &spaces->records[writers->first];
        volatile uint64_t *entry = writable_entry(spaces, record, frame);
        if (entry != NULL) {
            *entry &= ~(ENTRY_WRITABLE | ENTRY_DIRTY);
            space_note_stale(spaces, &spaces->spaces[record->space],
                             spaces->uses[record->table].address + record->number * PAGE_BYTES);
        }
    }
    *writers = (struct writers){0};
}

/* --- Dirty bits --- */

/* Returns the union of its entries, as they were. */
static uint64_t collect_group(struct spaces *spaces, uint64_t *group)
{
    uint64_t all = 0;
#pragma GCC unroll 16
    for (unsigned at = 0; at < GROUP_ENTRIES; at++) {
        all |= group[at];
    }
    for (unsigned at = 0; (all & ENTRY_DIRTY) != 0 && at < GROUP_ENTRIES; at++) {
        if ((group[at] & ENTRY_DIRTY) != 0) {
            group[at] &= ~ENTRY_DIRTY;
            writers_of(spaces, group[at])->has_written = true;
        }
    }
    return all;
}

static void collect_space(struct spaces *spaces, struct space *space)
{
    uint64_t all = 0;
    for (uint32_t table = space->first; table != NONE; table = spaces->next_table[table]) {
        uint32_t *groups = &spaces->uses[table].writable_groups;
        for (uint32_t left = *groups; left != 0; left &= left - 1) {
            const int group = __builtin_ctz(left);
            const uint64_t bits =
                collect_group(spaces, spaces->tables[table] + group * GROUP_ENTRIES);
            *groups &= ~((uint32_t)((bits & ENTRY_WRITABLE) == 0) << group);
            all |= bits;
        }
    }
    if ((all & ENTRY_DIRTY) != 0) {
        space_invalidate_other_cores(space);
    }
    space->has_run = false;
}

bool spaces_take_dirty(struct spaces *spaces, uint32_t frame)
{
    for (unsigned at = 0; spaces->any_has_run && at < SPACES_MAX; at++) {
        if (spaces->spaces[at].has_run) {
            collect_space(spaces, &spaces->spaces[at]);
        }
    }
    spaces->any_has_run = false;
    struct writers *writers = &spaces->writers[frame];
    for (uint16_t *link = &writers->first; writers->has_old_record && *link != NONE;) {
        if (writable_entry(spaces, &spaces->records[*link], frame) == NULL) {
            remove_record(spaces, link);
        } else {
            link = &spaces->records[*link].next;
        }
    }
    const bool has_written = writers->has_written;
    writers->has_written = writers->has_old_record = false;
    return has_written;
}
