#include "objects/linux/memory/frame_locks.h"

#include "include/abi/locks.h"
#include "include/abi/paging.h"
#include "objects/core/console.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/kernel_calls.h"

/* A frame's word in its leaf. */
#define MARK (1u << 31)
#define COUNT (MARK - 1)

enum { LEAF = ABI_LOCKS_LEVELS }; /* in a path, the link to the leaf */

/* No STATE_VARIABLE: a live update releases frames before those exist. A link's `used` counts the
 * links or words of its page that are not 0. */
static struct abi_locks_link locks_root;
static struct frame_locks_use locks_use;

static uint32_t page_of(uint64_t frame)
{
    return (uint32_t)(abi_place_of(frame) / PAGE_BYTES);
}

static void *target_of(const struct abi_locks_link *link)
{
    return (void *)abi_address_of(link->page * PAGE_BYTES);
}

/* Fills `path` from the root on, up to the leaf's link or an empty one. Returns that one's index. */
static unsigned find_path(uint32_t page, struct abi_locks_link *path[LEAF + 1])
{
    unsigned level = 0;
    for (path[0] = &locks_root; level < LEAF && path[level]->page != 0; level++) {
        struct abi_locks_link *links = target_of(path[level]);
        path[level + 1] = &links[abi_locks_index(page, level)];
    }
    return level;
}

static uint32_t *word_in(const struct abi_locks_link *leaf, uint32_t page)
{
    return (uint32_t *)target_of(leaf) + page % ABI_LOCKS_LEAF_PAGES;
}

static uint32_t get_word(uint64_t frame)
{
    struct abi_locks_link *path[LEAF + 1];
    const struct abi_locks_link *last = path[find_path(page_of(frame), path)];
    return last->page == 0 ? 0 : *word_in(last, page_of(frame));
}

/* Frees the empty pages among the first `count` of the path. */
static void prune(struct abi_locks_link *path[LEAF + 1], unsigned count)
{
    while (count-- > 0 && path[count]->used == 0) {
        const uint64_t frame = (uint64_t)target_of(path[count]);
        path[count]->page = 0;
        if (count > 0)
            path[count - 1]->used--;
        locks_use.frames--;
        frames_release_unmarked(frame, 1);
    }
}

/* False: there is no memory, and nothing has changed. */
static bool make_path(uint32_t page, struct abi_locks_link *path[LEAF + 1])
{
    for (unsigned last; (last = find_path(page, path)) < LEAF || path[LEAF]->page == 0;) {
        uint64_t one = 1;
        const uint64_t frame = frames_take_some(&one);
        if (frame == 0) {
            prune(path, last);
            return false;
        }
        path[last]->page = page_of(frame);
        if (last > 0)
            path[last - 1]->used++;
        locks_use.frames++;
    }
    return true;
}

/* `value` differs from the word. */
static bool set_word(uint64_t frame, uint32_t value)
{
    struct abi_locks_link *path[LEAF + 1];
    if (!make_path(page_of(frame), path)) {
        locks_use.failures++;
        return false;
    }
    uint32_t *word = word_in(path[LEAF], page_of(frame));
    const int change = (value != 0) - (*word != 0);
    *word = value;
    if (change != 0) {
        path[LEAF]->used += (uint32_t)change;
        locks_use.frames += (uint32_t)change;
        prune(path, LEAF + 1);
        kernel_note_locks(locks_root.page);
    }
    return true;
}

uint32_t frame_lock(uint64_t frame, bool is_mapped)
{
    const uint32_t word = get_word(frame), count = word & COUNT;
    locks_use.failures += count == COUNT;
    if (count == COUNT || !set_word(frame, word + 1))
        return 0;
    locks_use.mapped += is_mapped && count == 0;
    return count + 1;
}

uint32_t frame_unlock(uint64_t frame, bool is_mapped)
{
    const uint32_t word = get_word(frame), count = word & COUNT;
    CHECK(count > 0);
    (void)set_word(frame, word - 1); /* its path exists */
    locks_use.mapped -= is_mapped && count == 1;
    return count - 1;
}

void frame_mark_locked(uint64_t frame, bool is_marked)
{
    const uint32_t word = get_word(frame);
    if (((word & MARK) != 0) != is_marked)
        (void)set_word(frame, word ^ MARK);
}

bool frame_is_locked(uint64_t frame)
{
    return get_word(frame) != 0;
}

struct frame_locks_use frame_locks_use(void)
{
    return locks_use;
}
