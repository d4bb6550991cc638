#include "objects/linux/files/clone_counts.h"

#include <assert.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/memory/frames.h"

#define BLOCK_FRAMES (PAGE_BYTES / sizeof(uint16_t) - 1)

struct clone_block {
    uint16_t used; /* counts that are not 0 */
    uint16_t counts[BLOCK_FRAMES];
};

static_assert(sizeof(struct clone_block) == PAGE_BYTES, "a block is a page");
static_assert(PAGE_CLONES_MAX <= UINT16_MAX, "a count has 16 bits");

/* A sparse file of blocks, which is never cloned itself. Its tables stay: one for each 4 GiB. */
STATE_VARIABLE(struct pages, clone_blocks);

static uint64_t block_number(uint64_t frame)
{
    return frame / PAGE_BYTES / BLOCK_FRAMES;
}

static uint16_t *count_in(struct clone_block *block, uint64_t frame)
{
    return &block->counts[frame / PAGE_BYTES % BLOCK_FRAMES];
}

unsigned clone_counts_get(uint64_t frame)
{
    struct clone_block *block = (void *)pages_find(&STATE(clone_blocks), block_number(frame));
    return block == NULL ? 0 : *count_in(block, frame);
}

bool clone_counts_increment(uint64_t frame)
{
    struct clone_block *block = (void *)pages_take(&STATE(clone_blocks), block_number(frame));
    if (block == NULL)
        return false;
    CHECK(*count_in(block, frame) < PAGE_CLONES_MAX);
    if (++*count_in(block, frame) == 1)
        block->used++;
    return true;
}

bool clone_counts_decrement(uint64_t frame)
{
    const uint64_t number = block_number(frame);
    struct clone_block *block = (void *)pages_find(&STATE(clone_blocks), number);
    if (block == NULL || *count_in(block, frame) == 0)
        return false;
    if (--*count_in(block, frame) == 0 && --block->used == 0)
        pages_drop_one(&STATE(clone_blocks), number);
    return true;
}
