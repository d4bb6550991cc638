#include "replicate/world/image/page_check.h"

#include "include/disk/hash64.h"
#include "replicate/limits.h"

enum { STEP_BYTES = 32 };

struct lanes {
    uint64_t a, b, c, d;
};

static inline uint64_t mix(uint64_t word)
{
    return hash64_fold(word, 0x9fb21c651e98df25ull);
}

static inline struct lanes check_begin(uint32_t page)
{
    const uint64_t seed = mix(page + 1ull);
    return (struct lanes){seed, ~seed, seed << 1, ~(seed << 1)};
}

static inline struct lanes check_add(struct lanes lanes, const uint8_t *at)
{
    lanes.a = mix(lanes.a ^ hash64_load(at));
    lanes.b = mix(lanes.b ^ hash64_load(at + 8));
    lanes.c = mix(lanes.c ^ hash64_load(at + 16));
    lanes.d = mix(lanes.d ^ hash64_load(at + 24));
    return lanes;
}

static inline uint32_t check_end(struct lanes lanes)
{
    const uint64_t all = mix(mix(mix(mix(lanes.a) ^ lanes.b) ^ lanes.c) ^ lanes.d);
    return all >> 32 != 0 ? (uint32_t)(all >> 32) : 1;
}

WITHIN_A_PAGE uint32_t page_check(uint32_t page, const uint8_t *content)
{
    struct lanes check = check_begin(page);
#pragma GCC unroll 4
    for (size_t at = 0; at < REPLICATE_PAGE_BYTES; at += STEP_BYTES) {
        check = check_add(check, content + at);
    }
    return check_end(check);
}

WITHIN_A_PAGE struct page_sums page_sums_of(uint32_t page, const uint8_t *content)
{
    struct hash64_lanes lanes = hash64_begin(page);
    struct lanes check = check_begin(page);
#pragma GCC unroll 4
    for (size_t at = 0; at < REPLICATE_PAGE_BYTES; at += STEP_BYTES) {
        lanes = hash64_add(lanes, content + at);
        check = check_add(check, content + at);
    }
    const uint64_t hash = hash64_end(lanes, REPLICATE_PAGE_BYTES);
    return (struct page_sums){.hash = hash != 0 ? hash : 1, .check = check_end(check)};
}
