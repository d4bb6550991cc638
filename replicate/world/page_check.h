/* A page's check: what tells two contents of a page apart where their hashes do not.
 *
 * hash64 multiplies words of the content with each other. Where a factor is 0 or 2^64 - 1, as it
 * is if the content has one of the hash's own constants there, the product is the same whatever
 * the other factor is, and what stands before is forgotten. Nodes of release 0.1 compare and
 * store that hash, so it stays what it is, and the check stands beside it.
 *
 * Here the second factor is always the same constant, so no content can choose it: each word
 * goes into a state that keeps what it had. It guards against faults, not against attackers, and
 * is part of the formats on disk and on the wire: it must never change. */
#ifndef EIDOLON_REPLICATE_PAGE_CHECK_H
#define EIDOLON_REPLICATE_PAGE_CHECK_H

#include <stdint.h>

#include "include/hash64.h"
#include "replicate/limits.h"

/* The check of `content` (a whole page) as page number `page`. Never 0. About 1.2 us under software
 * emulation. */
static inline uint32_t page_check(uint32_t page, const uint8_t *content)
{
    const uint64_t factor = 0x9fb21c651e98df25ull;
    uint64_t a = hash64_fold(page + 1ull, factor), b = ~a, c = a << 1, d = ~c;
#pragma GCC unroll 4
    for (const uint8_t *at = content; at < content + REPLICATE_PAGE_BYTES; at += 32) {
        a = hash64_fold(a ^ hash64_load(at), factor);
        b = hash64_fold(b ^ hash64_load(at + 8), factor);
        c = hash64_fold(c ^ hash64_load(at + 16), factor);
        d = hash64_fold(d ^ hash64_load(at + 24), factor);
    }
    a = hash64_fold(hash64_fold(hash64_fold(a, factor) ^ b, factor) ^ c, factor) ^ d;
    uint32_t check = (uint32_t)(hash64_fold(a, factor) >> 32);
    return check != 0 ? check : 1;
}

#endif
