#include "kernel/memory/frame_pool.h"

#include "kernel/memory/memory.h"

enum status frame_pool_init(struct frame_pool *pool, uint32_t count, uint32_t hashed_first,
                            uint64_t key)
{
    *pool = (struct frame_pool){.count = count, .hashed_first = hashed_first, .key = key | 1};
    while (hashed_first != FRAME_NONE && 1u << pool->chain_bits < count) {
        pool->chain_bits++;
    }
    pool->uses = memory_reserve_raw(count * sizeof *pool->uses, 64);
    pool->chains = memory_reserve(sizeof *pool->chains << pool->chain_bits, 64);
    return pool->uses != NULL && pool->chains != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

void frame_pool_fill(struct frame_pool *pool)
{
    uint32_t count = 0;
    for (unsigned at = 0; at < MEMORY_REGIONS_MAX && memory_left() > MEMORY_SPARE_BYTES; at++) {
        const size_t bytes = smaller(memory_largest(), memory_left() - MEMORY_SPARE_BYTES);
        const uint32_t frames = (uint32_t)smaller(bytes / PAGE_BYTES, pool->count - count);
        if (frames == 0) {
            break;
        }
        const void *piece = memory_reserve_raw(frames * PAGE_BYTES, PAGE_BYTES);
        CHECK(piece != NULL); /* each free region ends at a page boundary */
        pool->pieces[at] = (struct frame_piece){memory_physical(piece), count, frames};
        count += frames;
    }
    pool->count = count;
}

/* Neighbouring pages have neighbouring chains, which spares TLB misses. */
static uint32_t *chain_of(const struct frame_pool *pool, uint32_t page)
{
    const uint64_t shift = (page >> pool->chain_bits) * pool->key >> 32;
    return &pool->chains[(page + shift) & ((1u << pool->chain_bits) - 1)];
}

static bool is_hashed(const struct frame_pool *pool, uint32_t page)
{
    return page >= pool->hashed_first && page != FRAME_LENT;
}

uint32_t frame_pool_take(struct frame_pool *pool, uint32_t page)
{
    uint32_t frame;
    if (pool->free != 0) {
        frame = pool->free - 1;
        pool->free = pool->uses[frame].next;
    } else if (pool->touched < pool->count) {
        frame = pool->touched++;
    } else {
        return FRAME_NONE;
    }
    pool->uses[frame].page = page;
    if (is_hashed(pool, page)) {
        uint32_t *chain = chain_of(pool, page);
        pool->uses[frame].next = *chain;
        *chain = frame + 1;
    }
    return frame;
}

/* The link that leads to the frame of `page`, or the end of its chain. */
static uint32_t *link_to(const struct frame_pool *pool, uint32_t page)
{
    uint32_t *link = chain_of(pool, page);
    while (*link != 0 && pool->uses[*link - 1].page != page) {
        link = &pool->uses[*link - 1].next;
    }
    return link;
}

void frame_pool_release(struct frame_pool *pool, uint32_t frame)
{
    struct frame_use *use = &pool->uses[frame];
    CHECK(use->page != FRAME_NONE);
    if (is_hashed(pool, use->page)) {
        *link_to(pool, use->page) = use->next;
    }
    *use = (struct frame_use){.page = FRAME_NONE, .next = pool->free};
    pool->free = frame + 1;
}

uint32_t frame_pool_find(const struct frame_pool *pool, uint32_t page)
{
    const uint32_t link = *link_to(pool, page);
    return link != 0 ? link - 1 : FRAME_NONE;
}
