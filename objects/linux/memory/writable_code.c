#include "objects/linux/memory/writable_code.h"

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/task.h"

#define WRITE_AND_EXEC (PROT_WRITE | PROT_EXEC)

/* Bits of a space's `writable_code`. */
enum { IN_OWN_MAPPING = 1, IN_FILE = 2 };

STATE_VARIABLE(bool, tracks_writable_code);

static void mark(struct space *space, unsigned bit)
{
    if ((space->writable_code & bit) != 0)
        return;
    space->writable_code |= bit;
    lending_recall_space(space->tables.root);
}

/* A private mapping executes the file's own frames, but writes to copies. */
static uint8_t rights_to_file(const struct region *region)
{
    return (uint8_t)(region->prot & (region->shared ? WRITE_AND_EXEC : PROT_EXEC));
}

static uint8_t rights_in_space(const struct space *space, const struct inode *inode)
{
    uint8_t rights = 0;
    for (const struct region *region = space->regions.first; region != NULL;
         region = region->next) {
        if (region->inode == inode)
            rights |= rights_to_file(region);
    }
    return rights;
}

/* Mappings may have gone: a linker writes a program through one, and it is executed later. */
static void review_file(struct inode *inode)
{
    inode->mapped_rights = 0;
    for (const struct space *space = NULL; (space = spaces_next(space)) != NULL;)
        inode->mapped_rights |= rights_in_space(space, inode);
    if (inode->mapped_rights != WRITE_AND_EXEC)
        return;
    for (struct space *space = NULL; (space = spaces_next(space)) != NULL;) {
        if (rights_in_space(space, inode) != 0)
            mark(space, IN_FILE);
    }
}

void writable_code_note_region(struct space *space, const struct region *region)
{
    if (!STATE(tracks_writable_code))
        return;
    if ((region->prot & WRITE_AND_EXEC) == WRITE_AND_EXEC)
        mark(space, IN_OWN_MAPPING);
    struct inode *inode = region->inode;
    if (inode == NULL || rights_to_file(region) == 0)
        return;
    const uint8_t before = inode->mapped_rights;
    inode->mapped_rights |= rights_to_file(region);
    if (inode->mapped_rights == WRITE_AND_EXEC &&
        (before != WRITE_AND_EXEC || (space->writable_code & IN_FILE) == 0))
        review_file(inode);
}

void writable_code_note_write(const struct inode *inode)
{
    if ((inode->mapped_rights & PROT_EXEC) == 0)
        return;
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        const struct space *space = loan->task->process->space;
        if (space != NULL && (rights_in_space(space, inode) & PROT_EXEC) != 0)
            lending_recall_space(space->tables.root);
    }
}

static void start_tracking(void)
{
    STATE(tracks_writable_code) = true;
    for (struct space *space = NULL; (space = spaces_next(space)) != NULL;) {
        for (const struct region *region = space->regions.first; region != NULL;
             region = region->next)
            writable_code_note_region(space, region);
    }
}

bool writable_code_pins(const struct space *space, bool has_threads)
{
    if (!STATE(tracks_writable_code))
        start_tracking();
    return (space->writable_code & IN_FILE) != 0 ||
           (space->writable_code != 0 && (has_threads || space->users > 1));
}
