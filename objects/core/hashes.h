/* Incremental hashing for the world's protocols.
 *
 * SHA-256 and SHA-512 come from libsodium, SHA-1 and MD5 from lwIP. The last two are only for
 * protocols that require them, such as WebSocket, not for security. A struct hash may be copied. */
#ifndef OBJECTS_HASHES_H
#define OBJECTS_HASHES_H

#include <stddef.h>
#include <stdint.h>

enum hash_kind { HASH_SHA256, HASH_SHA512, HASH_SHA1, HASH_MD5 };

#define HASH_DIGEST_BYTES_MAX 64u
#define HASH_STATE_BYTES 208u

struct hash {
    enum hash_kind kind;
    _Alignas(8) unsigned char state[HASH_STATE_BYTES];
};

void hash_begin(struct hash *hash, enum hash_kind kind);
void hash_add(struct hash *hash, const void *data, size_t bytes);
/* Computes the digest so far, and returns its length. More data may follow. */
size_t hash_digest(const struct hash *hash, uint8_t digest[HASH_DIGEST_BYTES_MAX]);

size_t hash_digest_bytes(enum hash_kind kind);

#endif
