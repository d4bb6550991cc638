/* The sum of the Internet checksum (RFC 1071), as lwIP's LWIP_CHKSUM. Emulation makes each load and
 * each jump expensive; lwIP's own loop has both for every two bytes. */
#ifndef EIDOLON_INET_SUM_H
#define EIDOLON_INET_SUM_H

#include <stdint.h>

/* Not inverted, and in the byte order of `data`, which needs no alignment. `bytes`: 0 to 65,535. */
static inline uint16_t inet_sum(const void *data, int bytes)
{
    const uint8_t *at = data;
    uint64_t sum = 0, word;
#pragma GCC unroll 8
    for (; bytes >= 8; bytes -= 8, at += 8) {
        __builtin_memcpy(&word, at, sizeof word);
        sum += (word >> 32) + (uint32_t)word;
    }
    for (int i = 0; i < bytes; i++) {
        sum += (uint64_t)at[i] << i % 2 * 8;
    }
    while (sum > UINT16_MAX) {
        sum = (sum >> 16) + (uint16_t)sum;
    }
    return (uint16_t)sum;
}

#endif
