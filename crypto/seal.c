#include "crypto/seal.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

#include <sodium.h>

#include "crypto/aegis.h"
#include "include/check.h"
#include "include/disk/hash64.h"

static_assert(SEAL_KEY_BYTES == crypto_aead_xchacha20poly1305_ietf_KEYBYTES, "key size of the cipher");
static_assert(SEAL_NONCE_BYTES == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES, "nonce size of the cipher");
static_assert(SEAL_TAG_BYTES == crypto_aead_xchacha20poly1305_ietf_ABYTES, "tag size of the cipher");
static_assert(SEAL_KEY_BYTES >= crypto_generichash_KEYBYTES_MIN && SEAL_KEY_BYTES <= crypto_generichash_KEYBYTES_MAX, "key of the hash");
static_assert((int)SEAL_KEY_BYTES == AEGIS_KEY_BYTES && (int)SEAL_TAG_BYTES == AEGIS_TAG_BYTES &&
                  (int)SEAL_NONCE_BYTES == AEGIS_NONCE_BYTES,
              "both ciphers fit the same formats");

/* The associated data of a sealed body. */
struct seal_label {
    uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES];
    uint32_t kind;
    uint32_t world;
    uint64_t epoch;
    uint32_t part;
    uint32_t parts;
    uint64_t position;
};
static_assert(sizeof(struct seal_label) == 48, "no padding in what is authenticated");

enum { NONCE_KEY_AT = SEAL_NONCE_BYTES - 1, METHODS_MAX = 4 };

/* How a body is encrypted. */
struct method {
    uint8_t key;
    bool is_aegis;
};

/* Subkey: BLAKE2b keyed with the sealing key, over the purpose (zero-padded to 32 bytes) and the cluster id. */
static void derive_subkey(uint8_t out[SEAL_KEY_BYTES], const uint8_t sealing_key[SEAL_KEY_BYTES], const char *purpose,
                          const uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES])
{
    uint8_t input[32 + SEAL_CLUSTER_ID_BYTES] = {0};
    CHECK(strlen(purpose) < 32);
    memcpy(input, purpose, strlen(purpose));
    memcpy(input + 32, cluster_id, SEAL_CLUSTER_ID_BYTES);
    CHECK(crypto_generichash(out, SEAL_KEY_BYTES, input, sizeof input, sealing_key, SEAL_KEY_BYTES) == 0);
}

void seal_keys_derive(struct seal_keys *out, const uint8_t sealing_key[SEAL_KEY_BYTES], const uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES])
{
    derive_subkey(out->delta, sealing_key, "eidolon seal delta", cluster_id);
    derive_subkey(out->block, sealing_key, "eidolon seal block", cluster_id);
    derive_subkey(out->superblock, sealing_key, "eidolon seal superblock", cluster_id);
    derive_subkey(out->members, sealing_key, "eidolon seal members", cluster_id);
    derive_subkey(out->summary, sealing_key, "eidolon seal summary", cluster_id);
    derive_subkey(out->aegis, sealing_key, "eidolon aegis", cluster_id);
    memset(out->rotated, 0, sizeof out->rotated);
    out->newest = 0;
    out->uses_aegis = false;
    memcpy(out->cluster_id, cluster_id, SEAL_CLUSTER_ID_BYTES);
}

void seal_keys_rotate(struct seal_keys *keys, const uint8_t key[SEAL_KEY_BYTES])
{
    CHECK(keys->newest + 1 < SEAL_KEYS_MAX);
    derive_subkey(keys->rotated[keys->newest].chacha, key, "eidolon chacha", keys->cluster_id);
    derive_subkey(keys->rotated[keys->newest].aegis, key, "eidolon aegis", keys->cluster_id);
    keys->newest++;
}

void seal_keys_allow_aegis(struct seal_keys *keys, bool is_allowed)
{
    keys->uses_aegis = is_allowed && aegis_is_fast();
}

void seal_keys_wipe(struct seal_keys *keys)
{
    sodium_memzero(keys, sizeof *keys);
}

static struct seal_label label_of(const struct seal_keys *keys, const struct seal_context *context)
{
    struct seal_label label = {
        .kind = (uint32_t)context->kind,
        .world = context->world,
        .epoch = context->epoch,
        .part = context->part,
        .parts = context->parts,
        .position = context->position,
    };
    memcpy(label.cluster_id, keys->cluster_id, sizeof label.cluster_id);
    return label;
}

static const uint8_t *key_of(struct method method, const struct seal_keys *keys,
                             const struct seal_context *context)
{
    if (method.key != 0) {
        const unsigned at = method.key - 1u;
        return method.is_aegis ? keys->rotated[at].aegis : keys->rotated[at].chacha;
    }
    return method.is_aegis ? keys->aegis : context->kind == SEAL_DELTA ? keys->delta : keys->block;
}

/* Those that a body with `nonce` can have, the most likely first. Returns their number. */
static size_t list_methods(const struct seal_keys *keys, const uint8_t *nonce,
                           struct method methods[METHODS_MAX])
{
    const uint8_t named = nonce[NONCE_KEY_AT];
    const bool ciphers[] = {keys->uses_aegis, !keys->uses_aegis};
    size_t count = 0;
    for (size_t at = 0; at < sizeof ciphers / sizeof *ciphers; at++) {
        if (named != 0 && named <= keys->newest) {
            methods[count++] = (struct method){named, ciphers[at]};
        }
        methods[count++] = (struct method){0, ciphers[at]};
    }
    return count;
}

static void encrypt_with(struct method method, const struct seal_keys *keys,
                         const struct seal_context *context, const uint8_t *nonce,
                         const void *plain, size_t bytes, void *cipher, uint8_t *tag)
{
    struct seal_label label = label_of(keys, context);
    uint8_t nothing = 0;
    void *to = bytes == 0 ? &nothing : cipher; /* the library takes no NULL for empty bytes */
    const void *from = bytes == 0 ? &nothing : plain;
    const uint8_t *key = key_of(method, keys, context);
    if (method.is_aegis) {
        const struct aegis_parameters parameters = {key, nonce, &label, sizeof label};
        aegis_encrypt(&parameters, from, bytes, to, tag);
        return;
    }
    CHECK(crypto_aead_xchacha20poly1305_ietf_encrypt_detached(to, tag, NULL, from, bytes, (const uint8_t *)&label, sizeof label,
                                                              NULL, nonce, key) == 0);
}

/* `plain` NULL: verify only. A failure fills `plain` with zeros. */
static bool decrypt_with(struct method method, const struct seal_keys *keys,
                         const struct seal_context *context, const uint8_t *nonce,
                         const void *cipher, size_t bytes, const uint8_t *tag, void *plain)
{
    const struct seal_label label = label_of(keys, context);
    const uint8_t nothing = 0;
    const void *from = bytes == 0 ? &nothing : cipher;
    const uint8_t *key = key_of(method, keys, context);
    if (method.is_aegis) {
        const struct aegis_parameters parameters = {key, nonce, &label, sizeof label};
        return aegis_decrypt(&parameters, from, bytes, tag, plain);
    }
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
               plain, NULL, from, bytes, tag, (const uint8_t *)&label, sizeof label, nonce,
               key) == 0;
}

void seal_body(const struct seal_keys *keys, const struct seal_context *context, uint8_t nonce[SEAL_NONCE_BYTES],
               const void *plain, size_t bytes, void *cipher, uint8_t tag[SEAL_TAG_BYTES])
{
    if (keys->newest != 0) {
        nonce[NONCE_KEY_AT] = keys->newest;
    }
    const struct method method = {keys->newest, keys->uses_aegis};
    encrypt_with(method, keys, context, nonce, plain, bytes, cipher, tag);
}

bool seal_reproduce_body(const struct seal_keys *keys, const struct seal_context *context,
                         const uint8_t nonce[SEAL_NONCE_BYTES], const void *plain, size_t bytes,
                         const uint8_t tag[SEAL_TAG_BYTES], void *cipher)
{
    struct method methods[METHODS_MAX];
    const size_t count = list_methods(keys, nonce, methods);
    CHECK(cipher != plain);
    for (size_t at = 0; at < count; at++) {
        uint8_t found[SEAL_TAG_BYTES];
        encrypt_with(methods[at], keys, context, nonce, plain, bytes, cipher, found);
        if (sodium_memcmp(found, tag, sizeof found) == 0) {
            return true;
        }
    }
    memset(cipher, 0, bytes); /* other content under a used nonce must not leave the node */
    return false;
}

enum status seal_open_body(const struct seal_keys *keys, const struct seal_context *context, const uint8_t nonce[SEAL_NONCE_BYTES],
                           const void *cipher, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES], void *plain)
{
    struct method methods[METHODS_MAX];
    const size_t count = list_methods(keys, nonce, methods);
    for (size_t at = 0; at < count; at++) {
        /* In place, an attempt with the wrong method would destroy the body. */
        const bool may_try =
            plain != cipher || at + 1 == count ||
            decrypt_with(methods[at], keys, context, nonce, cipher, bytes, tag, NULL);
        if (may_try && decrypt_with(methods[at], keys, context, nonce, cipher, bytes, tag, plain)) {
            return STATUS_OK;
        }
    }
    return STATUS_CORRUPT;
}

enum status seal_verify_body(const struct seal_keys *keys, const struct seal_context *context, const uint8_t nonce[SEAL_NONCE_BYTES],
                             const void *cipher, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES])
{
    return seal_open_body(keys, context, nonce, cipher, bytes, tag, NULL);
}

void seal_members(const struct seal_keys *keys, const void *body, size_t bytes, uint8_t tag[SEAL_TAG_BYTES])
{
    CHECK(crypto_generichash(tag, SEAL_TAG_BYTES, body, bytes, keys->members, SEAL_KEY_BYTES) == 0);
}

enum status seal_check_members(const struct seal_keys *keys, const void *body, size_t bytes, const uint8_t tag[SEAL_TAG_BYTES])
{
    uint8_t expected[SEAL_TAG_BYTES];
    seal_members(keys, body, bytes, expected);
    return sodium_memcmp(expected, tag, sizeof expected) == 0 ? STATUS_OK : STATUS_CORRUPT;
}

void seal_summary(const struct seal_keys *keys, const void *body, size_t bytes,
                  uint8_t summary[SEAL_TAG_BYTES])
{
    const int failed =
        crypto_generichash(summary, SEAL_TAG_BYTES, body, bytes, keys->summary, SEAL_KEY_BYTES);
    CHECK(failed == 0);
}

static void superblock_seal_of(const struct seal_keys *keys, const struct disk_superblock *superblock, uint8_t out[32])
{
    CHECK(crypto_generichash(out, 32, (const uint8_t *)superblock, offsetof(struct disk_superblock, seal), keys->superblock,
                             SEAL_KEY_BYTES) == 0);
}

static uint64_t superblock_checksum_of(const struct disk_superblock *superblock)
{
    return hash64(DISK_MAGIC, superblock, offsetof(struct disk_superblock, checksum));
}

void seal_superblock(const struct seal_keys *keys, struct disk_superblock *superblock)
{
    superblock->magic = DISK_MAGIC;
    superblock->version = superblock->version != 0 ? superblock->version : DISK_VERSION;
    superblock->bytes = sizeof *superblock;
    memcpy(superblock->cluster_id, keys->cluster_id, sizeof superblock->cluster_id);
    superblock_seal_of(keys, superblock, superblock->seal);
    superblock->checksum = superblock_checksum_of(superblock);
}

enum status seal_check_superblock(const struct seal_keys *keys, const struct disk_superblock *superblock)
{
    if (superblock->magic != DISK_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (superblock->version < DISK_VERSION_OLDEST || superblock->version > DISK_VERSION_NEWEST) {
        /* A flipped bit is no other version: nobody shall take a harmed disk for a newer one. */
        struct disk_superblock ours = *superblock;
        for (ours.version = DISK_VERSION_OLDEST; ours.version <= DISK_VERSION_NEWEST; ours.version++) {
            if (superblock->checksum == superblock_checksum_of(&ours)) {
                return STATUS_CORRUPT;
            }
        }
        return STATUS_UNKNOWN_VERSION;
    }
    if (superblock->bytes != sizeof *superblock || superblock->checksum != superblock_checksum_of(superblock)) {
        return STATUS_CORRUPT;
    }
    if (memcmp(superblock->cluster_id, keys->cluster_id, sizeof superblock->cluster_id) != 0) {
        return STATUS_FOREIGN;
    }
    uint8_t expected[32];
    superblock_seal_of(keys, superblock, expected);
    bool same = sodium_memcmp(expected, superblock->seal, sizeof expected) == 0;
    sodium_memzero(expected, sizeof expected);
    return same ? STATUS_OK : STATUS_CORRUPT;
}

static uint64_t vote_checksum_of(const struct disk_vote *vote)
{
    return hash64(DISK_VOTE_MAGIC, vote, offsetof(struct disk_vote, checksum));
}

void seal_vote(struct disk_vote *vote)
{
    vote->magic = DISK_VOTE_MAGIC;
    vote->version = DISK_VOTE_VERSION;
    vote->bytes = sizeof *vote;
    vote->checksum = vote_checksum_of(vote);
}

enum status seal_check_vote(const struct disk_vote *vote, const uint8_t cluster_id[SEAL_CLUSTER_ID_BYTES])
{
    if (vote->magic != DISK_VOTE_MAGIC) {
        return STATUS_CORRUPT;
    }
    if (vote->version != DISK_VOTE_VERSION) {
        struct disk_vote ours = *vote;
        ours.version = DISK_VOTE_VERSION;
        return vote->checksum == vote_checksum_of(&ours) ? STATUS_CORRUPT : STATUS_UNKNOWN_VERSION;
    }
    if (vote->bytes != sizeof *vote || vote->checksum != vote_checksum_of(vote)) {
        return STATUS_CORRUPT;
    }
    return memcmp(vote->cluster_id, cluster_id, SEAL_CLUSTER_ID_BYTES) == 0 ? STATUS_OK : STATUS_FOREIGN;
}
