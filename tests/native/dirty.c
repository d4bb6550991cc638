#include "tests/native/dirty.h"

#include <string.h>
#include <sys/mman.h>
#include <wmmintrin.h>

#include "include/disk/hash64.h"
#include "kernel/memory/memory.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/world_memory.h"
#include "tests/native/host.h"
#include "tests/native/layout.h"

enum { LANES = 8 }; /* independent chains, which the processor overlaps */

/* By page of RAM. A hash is valid if the page has stayed writable since it was taken. */
static PERSISTENT __m128i *hashes;
static PERSISTENT bool *is_valid;

__typeof__(world_memory_page_protect) __real_world_memory_page_protect,
    __wrap_world_memory_page_protect;
__typeof__(world_memory_page_take_dirty) __real_world_memory_page_take_dirty,
    __wrap_world_memory_page_take_dirty;

void dirty_create(void)
{
    hashes = host_allocate(memory_total() / PAGE_BYTES * sizeof *hashes, MAP_SHARED);
    is_valid = host_allocate(memory_total() / PAGE_BYTES * sizeof *is_valid, MAP_SHARED);
}

static uint64_t index_of(const void *frame)
{
    return ((uint64_t)frame - NATIVE_RAM_BASE) / PAGE_BYTES;
}

void __wrap_world_memory_page_protect(void *context, uint32_t page, enum page_rights rights)
{
    __real_world_memory_page_protect(context, page, rights);
    is_valid[index_of(world_memory_page_frame(context, page))] = false;
}

/* Two rounds of AES spread a changed byte over the whole state, before the next block enters.
 * Without the constant, a page of equal bytes would keep all bytes of the state equal, and such
 * pages would collide. */
static __attribute__((target("aes"))) __m128i absorb(__m128i state, __m128i block)
{
    const __m128i uneven = _mm_set_epi64x((long long)HASH64_K0, (long long)HASH64_K1);
    return _mm_aesenc_si128(_mm_aesenc_si128(state, uneven), block);
}

/* It reads half as much memory as a comparison with a copy, and writes none. It is four times as
 * fast as page_sums_of. It has no secret, so a program could hide a write on purpose. */
static __attribute__((target("aes"))) __m128i hash_of(const __m128i *page)
{
    __m128i lanes[LANES], hash = _mm_setzero_si128();
    memcpy(lanes, page, sizeof lanes);
    for (unsigned at = LANES; at < PAGE_BYTES / sizeof *page; at += LANES) {
#pragma GCC unroll 8
        for (unsigned lane = 0; lane < LANES; lane++) {
            lanes[lane] = absorb(lanes[lane], page[at + lane]);
        }
    }
    for (unsigned lane = 0; lane < LANES; lane++) {
        hash = absorb(absorb(hash, lanes[lane]), _mm_setzero_si128());
    }
    return hash;
}

bool __wrap_world_memory_page_take_dirty(void *context, uint32_t page)
{
    const bool is_marked = __real_world_memory_page_take_dirty(context, page);
    const void *frame = world_memory_page_frame(context, page);
    const uint64_t index = index_of(frame);
    const __m128i hash = hash_of(frame), changes = hash ^ hashes[index];
    const bool is_same = is_valid[index] && (changes[0] | changes[1]) == 0;
    hashes[index] = hash;
    is_valid[index] = true;
    return is_marked || !is_same;
}
