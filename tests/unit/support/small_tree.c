#include "tests/unit/support/small_tree.h"

#include <sanitizer/asan_interface.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/clone_counts.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/rmap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/writable_code.h"
#include "objects/linux/paging/paging.h"

static _Alignas(4096) uint8_t memory[SMALL_TREE_PAGES][PAGE_BYTES];
static bool taken[SMALL_TREE_PAGES];
static unsigned shares[SMALL_TREE_PAGES], clones[SMALL_TREE_PAGES]; /* beyond the first */
static uint32_t used, allowed, lines;
static uint64_t now_ns;

void small_tree_begin(uint32_t pages)
{
    struct inode *root = tree_root();
    while (root->first != NULL)
        directory_remove(root, root->first->name);
    tree_init();
    allowed = pages;
    lines = 0;
}

uint32_t small_tree_used(void)
{
    return used;
}

uint32_t small_tree_lines(void)
{
    return lines;
}

/* --- What the tree asks of the world ------------------------------------------------------------ */

uint64_t frames_take(uint64_t count)
{
    CHECK(count == 1);
    uint32_t number = 0;
    while (number < SMALL_TREE_PAGES && taken[number])
        number++;
    if (used >= allowed || number == SMALL_TREE_PAGES)
        return 0;
    taken[number] = true;
    used++;
    ASAN_UNPOISON_MEMORY_REGION(memory[number], PAGE_BYTES);
    memset(memory[number], 0, PAGE_BYTES);
    return (uint64_t)memory[number];
}

uint64_t frames_take_content(uint64_t previous, uint64_t file_pages)
{
    (void)previous, (void)file_pages;
    return frames_take(1);
}

bool frames_are_promised(void)
{
    return false;
}

uint64_t frames_take_reserved(void)
{
    return 0;
}

uint64_t frames_available_to_caller(bool for_disk)
{
    (void)for_disk;
    return allowed - used;
}

bool paging_probe(struct probe *probe, const void *at, size_t bytes)
{
    (void)probe, (void)at, (void)bytes;
    return true;
}

uint64_t memcg_take_page(struct inode *inode, uint64_t number)
{
    return pages_take(&inode->pages, number);
}

void frames_release(uint64_t first, uint64_t count)
{
    for (uint64_t number = (first - (uint64_t)memory) / PAGE_BYTES; count > 0; number++, count--) {
        CHECK(number < SMALL_TREE_PAGES);
        CHECK(taken[number]);
        if (shares[number] > 0) {
            shares[number]--;
            continue;
        }
        taken[number] = false;
        used--;
        ASAN_POISON_MEMORY_REGION(memory[number], PAGE_BYTES);
    }
}

uint64_t inode_now_ns(void)
{
    return ++now_ns;
}

void frame_mark_locked(uint64_t frame, bool is_marked)
{
    (void)frame, (void)is_marked;
    abort();
}

bool spaces_forget_file(struct inode *inode)
{
    (void)inode;
    return false;
}

static uint64_t number_of(uint64_t frame)
{
    return (frame - (uint64_t)memory) / PAGE_BYTES;
}

void frame_share(uint64_t frame)
{
    shares[number_of(frame)]++;
}

uint32_t frame_user_count(uint64_t frame)
{
    return shares[number_of(frame)] + 1;
}

/* The world's own counts keep their tables, which would look like lost pages. */
unsigned clone_counts_get(uint64_t frame)
{
    return frame == 0 ? 0 : clones[number_of(frame)];
}

bool clone_counts_increment(uint64_t frame)
{
    clones[number_of(frame)]++;
    return true;
}

bool clone_counts_decrement(uint64_t frame)
{
    const bool is_cloned = clone_counts_get(frame) > 0;
    clones[number_of(frame)] -= is_cloned;
    return is_cloned;
}

/* No file of this tree is mapped. */
void rmap_unmap(const struct inode *inode, uint64_t first, uint64_t end)
{
    (void)inode, (void)first, (void)end;
    abort();
}

void writable_code_note_write(const struct inode *inode)
{
    (void)inode;
}

void rmap_replace(const struct inode *inode, uint64_t first, uint64_t end, const uint64_t *old,
                  uint64_t count_max)
{
    (void)inode, (void)first, (void)end, (void)old, (void)count_max;
    abort();
}

bool dropping_defer(struct pages *pages)
{
    (void)pages;
    return false;
}

void inotify_end_inode(const struct inode *inode)
{
    (void)inode;
}

const struct credentials *credentials_current(void)
{
    static const struct credentials root;
    return &root;
}

bool credentials_has_group(const struct credentials *cred, uint32_t group)
{
    return cred->gids[FILE_SYSTEM] == group;
}

int64_t credentials_permit(const struct credentials *cred, const struct inode *inode,
                           unsigned wanted)
{
    (void)cred, (void)inode, (void)wanted;
    return 0;
}

const struct inode_operations *inode_operations_of(const struct inode *inode)
{
    static const struct inode_operations stored;
    (void)inode;
    return &stored;
}

const struct syscall_hooks syscall_hooks = {.view = NULL}; /* no search has a view */

const struct file_operations *device_of(uint32_t number)
{
    (void)number;
    return NULL;
}

void console_log(const char *line)
{
    CHECK(strchr(line, '\n') == NULL);
    lines++;
}

void world_check_failed(const char *condition, const char *file, int line)
{
    fprintf(stderr, "%s:%d: CHECK(%s) failed\n", file, line, condition);
    abort();
}
