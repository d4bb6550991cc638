/* Clears large, mostly zero arrays without writing to pages that are already zero, so that a host
 * that allocates on first write need not back them. */
#ifndef EIDOLON_REPLICATE_SPARSE_H
#define EIDOLON_REPLICATE_SPARSE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum { SPARSE_PART_BYTES = 4096 };

static inline void sparse_clear(void *to, size_t bytes)
{
    static const uint8_t zeros[SPARSE_PART_BYTES];
    uint8_t *at = to;
    for (size_t part; bytes > 0; at += part, bytes -= part) {
        part = bytes < SPARSE_PART_BYTES ? bytes : SPARSE_PART_BYTES;
        if (memcmp(at, zeros, part) != 0) {
            memset(at, 0, part);
        }
    }
}

#endif
