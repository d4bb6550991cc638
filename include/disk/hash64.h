/* The one fast checksum: a 64-bit multiply-and-fold hash.
 *
 * It guards against faults (torn, stale, flipped bytes), never against an attacker: sealing does that (crypto/seal.h). Used for
 * page hashes (seed = page number), log records, superblocks and slots. The result is part of the formats on disk and on
 * the wire: it must never change without a new version. About 0.65 us for a page under software emulation.
 *
 * A word that equals K1 or K3, or has all bits of one inverted, hides what stands before it. So where
 * others choose the bytes another hash is needed besides: for pages replicate/world/image/page_check.h. */
#ifndef EIDOLON_HASH64_H
#define EIDOLON_HASH64_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The exclusive or of the product's halves. With __int128, gcc 12 may pass each product through the
 * stack, which makes a loop up to half slower under emulation. */
static inline uint64_t hash64_fold(uint64_t a, uint64_t b)
{
    uint64_t high;
    __asm__("mulq %2" : "+a"(a), "=d"(high) : "r"(b) : "cc");
    return a ^ high;
}

static inline uint64_t hash64_load(const uint8_t *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    return word;
}

#define HASH64_K0 0x9e3779b97f4a7c15ull
#define HASH64_K1 0xc2b2ae3d27d4eb4full
#define HASH64_K2 0xd6e8feb86659fd93ull
#define HASH64_K3 0xa0761d6478bd642full

/* The steps of hash64, for a loop that computes more from the same bytes. */
struct hash64_lanes {
    uint64_t a, b;
};

static inline struct hash64_lanes hash64_begin(uint64_t seed)
{
    return (struct hash64_lanes){seed ^ HASH64_K0, hash64_fold(seed ^ HASH64_K1, HASH64_K2)};
}

/* Adds 32 bytes. */
static inline struct hash64_lanes hash64_add(struct hash64_lanes lanes, const uint8_t *at)
{
    lanes.a = hash64_fold(hash64_load(at) ^ HASH64_K1, hash64_load(at + 8) ^ lanes.a);
    lanes.b = hash64_fold(hash64_load(at + 16) ^ HASH64_K3, hash64_load(at + 24) ^ lanes.b);
    return lanes;
}

static inline uint64_t hash64_end(struct hash64_lanes lanes, uint64_t bytes)
{
    return hash64_fold(lanes.a ^ HASH64_K2, lanes.b ^ bytes ^ HASH64_K3);
}

/* Hash `bytes` bytes at `data` under `seed`. No alignment is needed. */
static inline uint64_t hash64(uint64_t seed, const void *data, size_t bytes)
{
    const uint8_t *at = data;
    struct hash64_lanes lanes = hash64_begin(seed);
    size_t left = bytes;
    for (; left >= 32; left -= 32, at += 32) {
        lanes = hash64_add(lanes, at);
    }
    if (left > 0) {
        uint8_t tail[32] = {0};
        memcpy(tail, at, left);
        lanes = hash64_add(lanes, tail);
    }
    return hash64_end(lanes, bytes);
}

#endif
