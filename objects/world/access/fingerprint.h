/* How the access record names a key, a grant or a token. It never changes: records are stored. */
#ifndef OBJECTS_WORLD_ACCESS_FINGERPRINT_H
#define OBJECTS_WORLD_ACCESS_FINGERPRINT_H

#include <sodium.h>
#include <stdint.h>
#include <string.h>

/* The beginning of the SHA-256. The top bit is set, so it is never 0. */
static inline uint64_t fingerprint(const void *data, size_t bytes)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    uint64_t value;
    (void)crypto_hash_sha256(digest, data, bytes);
    memcpy(&value, digest, sizeof value);
    return value | 1ull << 63;
}

#endif
