/* A TLSF allocator (Masmano, Ripoll, Crespo and Real, ECRTS 2004): 16 free lists per power of two,
 * and a bitmap of the non-empty lists.
 *
 * 1. Blocks are contiguous. The last is a sentinel: empty and in use.
 * 2. No two adjacent blocks are free. */
#include "objects/network/heap.h"
#include "objects/core/state.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/network/limits.h"
#include "objects/network/pools.h"

#define UNIT 16u /* sizes and addresses are multiples of it */
#define LISTS_A_DOUBLING 16u
#define LISTS (LISTS_A_DOUBLING * 24u) /* up to 2 GiB */
#define IS_FREE 1u                     /* beside the size */

struct chunk {
    struct chunk *before;          /* in the heap; NULL: it is the first */
    size_t bytes;                  /* behind this head, with IS_FREE */
    struct chunk *next, *previous; /* in its list, while it is free */
};

#define HEAD_BYTES offsetof(struct chunk, next)

static uint8_t heap[NETWORK_HEAP_BYTES + sizeof(struct chunk)] __attribute__((aligned(UNIT)));
static size_t in_use;
STATE_VARIABLE(size_t, malloc_bytes);
static struct chunk *lists[LISTS];
static uint64_t filled[LISTS / 64]; /* a bit for each list */

_Static_assert(HEAD_BYTES == UNIT && NETWORK_HEAP_BYTES % UNIT == 0, "what is given is aligned");
_Static_assert(NETWORK_HEAP_BYTES <= 1u << 31, "each size has a list");

static size_t bytes_of(const struct chunk *chunk)
{
    return chunk->bytes & ~(size_t)IS_FREE;
}

static struct chunk *behind(struct chunk *chunk)
{
    return (struct chunk *)(void *)((uint8_t *)chunk + HEAD_BYTES + bytes_of(chunk));
}

/* The list for pieces of this size. Below 256 bytes each size has its own. */
static unsigned list_of(size_t bytes)
{
    if (bytes < UNIT * LISTS_A_DOUBLING)
        return (unsigned)(bytes / UNIT);
    unsigned log = 63u - (unsigned)__builtin_clzll(bytes);
    return (log - 7) * LISTS_A_DOUBLING + (unsigned)(bytes >> (log - 4)) % LISTS_A_DOUBLING;
}

/* The first list whose pieces are all at least so large. */
static unsigned list_from(size_t bytes)
{
    if (bytes < UNIT * LISTS_A_DOUBLING)
        return list_of(bytes);
    unsigned log = 63u - (unsigned)__builtin_clzll(bytes);
    return list_of(bytes + ((size_t)1 << (log - 4)) - 1);
}

static void enlist(struct chunk *chunk)
{
    unsigned list = list_of(chunk->bytes);
    chunk->bytes |= IS_FREE;
    chunk->previous = NULL;
    chunk->next = lists[list];
    if (chunk->next != NULL)
        chunk->next->previous = chunk;
    lists[list] = chunk;
    filled[list / 64] |= 1ull << list % 64;
}

static void take_off(struct chunk *chunk)
{
    unsigned list = list_of(bytes_of(chunk));
    chunk->bytes = bytes_of(chunk);
    if (chunk->next != NULL)
        chunk->next->previous = chunk->previous;
    if (chunk->previous != NULL)
        chunk->previous->next = chunk->next;
    else if ((lists[list] = chunk->next) == NULL)
        filled[list / 64] &= ~(1ull << list % 64);
}

/* Gives what lies behind the first `bytes` back, if it can be a piece of its own. */
static void cut(struct chunk *chunk, size_t bytes)
{
    if (chunk->bytes - bytes < HEAD_BYTES + UNIT)
        return;
    struct chunk *rest = (struct chunk *)(void *)((uint8_t *)chunk + HEAD_BYTES + bytes);
    rest->before = chunk;
    rest->bytes = chunk->bytes - bytes - HEAD_BYTES;
    behind(rest)->before = rest;
    chunk->bytes = bytes;
    enlist(rest);
}

/* At the start all of it is one piece. */
static void begin(void)
{
    struct chunk *all = (struct chunk *)(void *)heap;
    all->bytes = NETWORK_HEAP_BYTES - HEAD_BYTES;
    behind(all)->before = all;
    enlist(all);
}

static struct chunk *find(size_t bytes)
{
    unsigned list = list_from(bytes), word = list / 64;
    uint64_t bits = word < LISTS / 64 ? filled[word] & ~0ull << list % 64 : 0;
    while (bits == 0 && ++word < LISTS / 64)
        bits = filled[word];
    return bits == 0 ? NULL : lists[word * 64 + (unsigned)__builtin_ctzll(bits)];
}

static void *take_static(size_t bytes)
{
    if (((struct chunk *)(void *)heap)->bytes == 0)
        begin();
    struct chunk *chunk = find(bytes);
    if (chunk == NULL)
        return NULL;
    take_off(chunk);
    cut(chunk, bytes);
    in_use += HEAD_BYTES + chunk->bytes;
    return (uint8_t *)chunk + HEAD_BYTES;
}

/* Packets also arrive while no program runs, and malloc would then give root's reserve away. */
static void *take_from_malloc(size_t bytes)
{
    if (heap_used() + bytes > pools_heap_bytes_max() || pools_world_is_full())
        return NULL;
    struct chunk *chunk = malloc(HEAD_BYTES + bytes);
    if (chunk == NULL)
        return NULL;
    chunk->before = chunk; /* as no piece of the static heap has */
    chunk->bytes = bytes;
    STATE(malloc_bytes) += HEAD_BYTES + bytes;
    return (uint8_t *)chunk + HEAD_BYTES;
}

void *heap_take(size_t bytes)
{
    if (bytes >= NETWORK_HEAP_BYTES)
        return NULL;
    bytes = bytes == 0 ? UNIT : (bytes + UNIT - 1) / UNIT * UNIT;
    const bool fits =
        bytes + sizeof(struct chunk) + NETWORK_HEAP_RESERVE_BYTES <= heap_static_left();
    void *memory = fits ? take_static(bytes) : NULL;
    if (memory == NULL)
        memory = take_from_malloc(bytes);
    return memory != NULL ? memory : take_static(bytes);
}

void *heap_take_zeros(size_t count, size_t bytes)
{
    if (bytes != 0 && count > NETWORK_HEAP_BYTES / bytes)
        return NULL;
    void *memory = heap_take(count * bytes);
    if (memory != NULL)
        memset(memory, 0, count * bytes);
    return memory;
}

size_t heap_used(void)
{
    return in_use + STATE(malloc_bytes);
}

size_t heap_static_left(void)
{
    return NETWORK_HEAP_BYTES - in_use;
}

void heap_give_back(void *memory)
{
    struct chunk *chunk = (struct chunk *)(void *)((uint8_t *)memory - HEAD_BYTES);
    if (chunk->before == chunk) {
        STATE(malloc_bytes) -= HEAD_BYTES + chunk->bytes;
        free(chunk);
        return;
    }
    CHECK((chunk->bytes & IS_FREE) == 0);
    struct chunk *next = behind(chunk), *before = chunk->before;
    CHECK(next->before == chunk);
    in_use -= HEAD_BYTES + chunk->bytes;
    if ((next->bytes & IS_FREE) != 0) {
        take_off(next);
        chunk->bytes += HEAD_BYTES + next->bytes;
    }
    if (before != NULL && (before->bytes & IS_FREE) != 0) {
        take_off(before);
        before->bytes += HEAD_BYTES + chunk->bytes;
        chunk = before;
    }
    behind(chunk)->before = chunk;
    enlist(chunk);
}
