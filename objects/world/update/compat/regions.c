/* Earlier layouts of struct region, and their conversions (objects/core/state.h). */
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

struct region_before_7 {
    struct region *next;
    uint64_t first, end;
    unsigned rights;
    bool shared;
    struct inode *inode;
    uint64_t offset;
    unsigned refused;
    enum at_fork at_fork;
    struct region *below, *above;
    uint64_t lowest, highest, gap;
    uint64_t height;
};

#define STACK_END 0x3fff00000000ull /* of every process in that form */

/* `flags` was padding, which may hold anything. */
static void convert_regions(struct state_memory *memory)
{
    (void)memory;
    for (struct space *space = spaces_next(NULL); space != NULL; space = spaces_next(space)) {
        struct region_before_7 old = {.next = (struct region *)space_region(space, 0)};
        for (struct region *region; (region = old.next) != NULL;) {
            memcpy(&old, region, sizeof old);
            region->flags = old.end == STACK_END && old.inode == NULL ? REGION_GROWS_DOWN : 0;
        }
    }
}

STATE_CONVERSION(7, region, NULL, convert_regions);

/* Releases before 0.13 only marked the regions. */
static void lock_marked_regions(struct state_memory *memory)
{
    (void)memory;
    for (const struct space *space = NULL; (space = spaces_next(space)) != NULL;) {
        for (const struct region *region = space_region(space, 0); region != NULL;
             region = region->next) {
            if ((region->flags & REGION_LOCKED) != 0)
                tables_set_locks(space_tables(space), region->first, region->end, true);
        }
    }
}

STATE_CONVERSION(17, locked_regions, NULL, lock_marked_regions);
