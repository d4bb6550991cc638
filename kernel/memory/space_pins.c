/* Address spaces in which other cores run. */
#include "include/check.h"
#include "kernel/memory/space_private.h"

/* Core 0 must always be able to make room for one instruction. */
static bool may_pin_tables(const struct spaces *spaces, uint32_t tables)
{
    return spaces->pinned_tables + tables + TABLES_LEAST < spaces->table_count;
}

bool spaces_pin(struct spaces *spaces, uint64_t root, struct space_pin *pin)
{
    const uint16_t core = (uint16_t)(1u << pin->core);
    struct space *space = spaces_obtain(spaces, root);
    if (space->pins == 0) {
        if (!may_pin_tables(spaces, TABLES_FIXED)) {
            return false;
        }
        if (!may_pin_tables(spaces, space->table_count)) {
            space_forget(spaces, root, 0, ABI_PROGRAMS_END);
            space = spaces_obtain(spaces, root);
        }
        spaces->pinned_tables += space->table_count;
    }
    spaces->stop = pin->stop;
    spaces->stop_context = pin->context;
    pin->closed = spaces->tables[space->closed[0]];
    pin->is_stale = (space->coherent & core) == 0;
    space->coherent |= core;
    space->pins |= core;
    space_note_run(spaces, space);
    return true;
}

void spaces_unpin(struct spaces *spaces, uint64_t root, unsigned core)
{
    struct space *space = spaces_look_up(spaces, root);
    CHECK(space != NULL);
    CHECK((space->pins >> core & 1) != 0);
    space->pins &= (uint16_t) ~(1u << core);
    if (space->pins == 0) {
        spaces->pinned_tables -= space->table_count;
    }
}

/* NULL: it is not pinned. */
static const struct space *pinned_space(struct spaces *spaces, uint64_t root)
{
    const struct space *space = spaces->pinned_tables > 0 ? spaces_look_up(spaces, root) : NULL;
    return space != NULL && space->pins != 0 ? space : NULL;
}

bool space_may_forget(struct spaces *spaces, uint64_t root)
{
    const struct space *space = pinned_space(spaces, root);
    return space == NULL || spaces->stop(spaces->stop_context, space->pins);
}

bool space_may_look(struct spaces *spaces, uint64_t root)
{
    return may_pin_tables(spaces, LEVELS) || pinned_space(spaces, root) == NULL ||
           spaces->stop(spaces->stop_context, UINT32_MAX);
}

bool space_look_only_adds(struct spaces *spaces, uint64_t root, bool overlaps)
{
    const struct space *space = pinned_space(spaces, root);
    return space != NULL && spaces->free_tables >= LEVELS && (space->overlaps || !overlaps);
}
