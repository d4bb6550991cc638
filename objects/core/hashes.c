#include "objects/core/hashes.h"

#include <limits.h>
#include <string.h>

#define LWIP_INCLUDED_POLARSSL_MD5 1
#define LWIP_INCLUDED_POLARSSL_SHA1 1
#include <netif/ppp/polarssl/md5.h>
#include <netif/ppp/polarssl/sha1.h>
#include <sodium/crypto_hash_sha256.h>
#include <sodium/crypto_hash_sha512.h>

#define PIECE_BYTES ((size_t)1 << 30) /* lwIP's take an int */

union state {
    crypto_hash_sha256_state sha256;
    crypto_hash_sha512_state sha512;
    sha1_context sha1;
    md5_context md5;
};
_Static_assert(sizeof(union state) <= HASH_STATE_BYTES, "each state has room");
_Static_assert(PIECE_BYTES <= INT_MAX, "a piece is an int");

void hash_begin(struct hash *hash, enum hash_kind kind)
{
    union state *state = (union state *)hash->state;
    memset(hash, 0, sizeof *hash);
    hash->kind = kind;
    switch (kind) {
    case HASH_SHA256:
        (void)crypto_hash_sha256_init(&state->sha256);
        break;
    case HASH_SHA512:
        (void)crypto_hash_sha512_init(&state->sha512);
        break;
    case HASH_SHA1:
        sha1_starts(&state->sha1);
        break;
    case HASH_MD5:
        md5_starts(&state->md5);
        break;
    }
}

static void add_piece(struct hash *hash, const unsigned char *data, size_t bytes)
{
    union state *state = (union state *)hash->state;
    switch (hash->kind) {
    case HASH_SHA256:
        (void)crypto_hash_sha256_update(&state->sha256, data, bytes);
        break;
    case HASH_SHA512:
        (void)crypto_hash_sha512_update(&state->sha512, data, bytes);
        break;
    case HASH_SHA1:
        sha1_update(&state->sha1, data, (int)bytes);
        break;
    case HASH_MD5:
        md5_update(&state->md5, data, (int)bytes);
        break;
    }
}

void hash_add(struct hash *hash, const void *data, size_t bytes)
{
    const unsigned char *at = data;
    for (size_t piece; bytes > 0; at += piece, bytes -= piece) {
        piece = bytes < PIECE_BYTES ? bytes : PIECE_BYTES;
        add_piece(hash, at, piece);
    }
}

size_t hash_digest(const struct hash *hash, uint8_t digest[HASH_DIGEST_BYTES_MAX])
{
    struct hash copy = *hash;
    union state *state = (union state *)copy.state;
    switch (copy.kind) {
    case HASH_SHA256:
        (void)crypto_hash_sha256_final(&state->sha256, digest);
        break;
    case HASH_SHA512:
        (void)crypto_hash_sha512_final(&state->sha512, digest);
        break;
    case HASH_SHA1:
        sha1_finish(&state->sha1, digest);
        break;
    case HASH_MD5:
        md5_finish(&state->md5, digest);
        break;
    }
    return hash_digest_bytes(copy.kind);
}

size_t hash_digest_bytes(enum hash_kind kind)
{
    static const uint8_t bytes[] = {
        [HASH_SHA256] = 32, [HASH_SHA512] = 64, [HASH_SHA1] = 20, [HASH_MD5] = 16};
    return bytes[kind];
}
