#include "tests/fuzz/hosted/blocks.h"

#include <lwip/memp.h>
#include <lwip/pbuf.h>
#include <sanitizer/asan_interface.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "objects/network/tcp_index.h"

#define BLOCKS_MAX 65536
#define MALLOC_BYTES_MAX (3u << 20) /* in all: what a world of this size has */
#define HEAD_BYTES 16               /* before a block, poisoned: its index */
#define DESCRIBED_MAX 4

static struct block {
    uint8_t *at;
    size_t bytes;
    void *backing; /* what lwIP's own allocator gave for it; NULL: it is malloc's */
    void *copy;    /* in the snapshot */
    bool is_freed; /* one of the snapshot, which is only poisoned */
} blocks[BLOCKS_MAX];
static size_t kept_count, all_count, freed_count; /* those of the snapshot stand first */
static size_t malloc_bytes;
static uint64_t successes_left, failures_left;

void blocks_fail(uint64_t successes, uint64_t failures)
{
    successes_left = successes;
    failures_left = failures;
}

static bool fails(void)
{
    if (failures_left == 0 || all_count == BLOCKS_MAX)
        return all_count == BLOCKS_MAX;
    if (successes_left > 0) {
        successes_left--;
        return false;
    }
    failures_left--;
    return true;
}

static size_t *index_of(void *at)
{
    return (size_t *)((uint8_t *)at - HEAD_BYTES);
}

static void *take(size_t bytes, void *backing)
{
    uint8_t *head = malloc(HEAD_BYTES + bytes);
    CHECK(head != NULL);
    uint8_t *at = head + HEAD_BYTES;
    *index_of(at) = all_count;
    __asan_poison_memory_region(head, HEAD_BYTES);
    blocks[all_count++] = (struct block){.at = at, .bytes = bytes, .backing = backing};
    malloc_bytes += backing == NULL ? bytes : 0;
    return at;
}

static struct block *block_of(void *at)
{
    size_t index = *index_of(at);
    bool is_in_use = index < all_count && blocks[index].at == at && !blocks[index].is_freed;
    if (!is_in_use)
        __asan_describe_address(at);
    CHECK(is_in_use);
    return &blocks[index];
}

/* Returns its backing. */
static void *give_back(void *at)
{
    struct block *block = block_of(at);
    void *backing = block->backing;
    malloc_bytes -= backing == NULL ? block->bytes : 0;
    if (block < blocks + kept_count) {
        __asan_poison_memory_region(at, block->bytes);
        block->is_freed = true;
        freed_count++;
    } else {
        *block = blocks[--all_count];
        *index_of(block->at) = (size_t)(block - blocks);
        free(index_of(at));
    }
    return backing;
}

size_t blocks_count(void)
{
    return all_count - freed_count;
}

void blocks_describe(void)
{
    unsigned described = 0;
    for (size_t i = all_count; i-- > 0 && described < DESCRIBED_MAX;) {
        if (!blocks[i].is_freed) {
            __asan_describe_address(blocks[i].at);
            described++;
        }
    }
}

void blocks_keep(void)
{
    for (struct block *block = blocks; block < blocks + all_count; block++) {
        block->copy = malloc(block->bytes);
        CHECK(block->copy != NULL);
        __asan_unpoison_memory_region(block->at, block->bytes);
        memcpy(block->copy, block->at, block->bytes);
    }
    kept_count = all_count;
}

void blocks_restore(void)
{
    while (all_count > kept_count)
        free(index_of(blocks[--all_count].at));
    freed_count = malloc_bytes = 0;
    for (struct block *block = blocks; block < blocks + kept_count; block++) {
        __asan_unpoison_memory_region(block->at, block->bytes);
        memcpy(block->at, block->copy, block->bytes);
        block->is_freed = false;
        malloc_bytes += block->backing == NULL ? block->bytes : 0;
    }
}

/* --- What the world calls --------------------------------------------------------------------- */

/* Declares the function that the linker puts in the place of `name`, and begins its definition. */
#define WRAP(type, name, ...)        \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

WRAP(void *, hosted_malloc, size_t bytes)
{
    return bytes > MALLOC_BYTES_MAX - malloc_bytes || fails() ? NULL : take(bytes, NULL);
}

WRAP(void *, hosted_calloc, size_t count, size_t bytes)
{
    size_t all;
    void *at = __builtin_mul_overflow(count, bytes, &all) ? NULL : __wrap_hosted_malloc(all);
    return at == NULL ? NULL : memset(at, 0, all);
}

WRAP(void, hosted_free, void *at)
{
    if (at != NULL)
        CHECK(give_back(at) == NULL);
}

WRAP(void *, hosted_realloc, void *before, size_t bytes)
{
    void *at = __wrap_hosted_malloc(bytes);
    if (at != NULL && before != NULL) {
        size_t bytes_before = block_of(before)->bytes;
        memcpy(at, before, bytes < bytes_before ? bytes : bytes_before);
        __wrap_hosted_free(before);
    }
    return at;
}

WRAP(uint64_t, frames_take, uint64_t count)
{
    return fails() ? 0 : __real_frames_take(count);
}

WRAP(uint64_t, frames_take_near, uint64_t count)
{
    return fails() ? 0 : __real_frames_take_near(count);
}

WRAP(uint64_t, frames_take_content, uint64_t previous, uint64_t file_pages)
{
    return fails() ? 0 : __real_frames_take_content(previous, file_pages);
}

WRAP(uint64_t, frames_take_some, uint64_t *count)
{
    if (!fails())
        return __real_frames_take_some(count);
    *count = 0;
    return 0;
}

WRAP(void *, heap_take, size_t bytes)
{
    void *backing = fails() ? NULL : __real_heap_take(bytes);
    return backing == NULL ? NULL : take(bytes, backing);
}

WRAP(void *, heap_take_zeros, size_t count, size_t bytes)
{
    void *at = __wrap_heap_take(count * bytes);
    return at == NULL ? NULL : memset(at, 0, count * bytes);
}

WRAP(void, heap_give_back, void *at)
{
    __real_heap_give_back(give_back(at));
}

WRAP(void *, memp_malloc, memp_t pool)
{
    void *backing = fails() ? NULL : __real_memp_malloc(pool);
    const size_t behind = pool == MEMP_TCP_PCB ? sizeof(struct tcp_index_entry) : 0;
    return backing == NULL ? NULL : take(memp_pools[pool]->size + behind, backing);
}

WRAP(void, memp_free, memp_t pool, void *at)
{
    __real_memp_free(pool, at == NULL ? NULL : give_back(at));
}

/* A frame fills only a part of its buffer. Reading behind it is a defect, too, except for one
 * byte: lwIP reads the length of a last TCP option before it checks that there is one. */
struct netif;
WRAP(err_t, ethernet_input, struct pbuf *packet, struct netif *interface)
{
    const struct block *block = block_of(packet);
    uint8_t *end = (uint8_t *)packet->payload + packet->len + 1;
    __asan_poison_memory_region(end, (size_t)(block->at + block->bytes - end));
    return __real_ethernet_input(packet, interface);
}
