/* Fast, insecure models of libsodium's ciphers, signatures and key exchange. Only eidolon-sim-fast
 * links them: the real ones take over a third of a simulation's time.
 *
 * They keep what the simulator's faults depend on. Ciphertext differs from plaintext, and opens
 * only unaltered, with its own key, nonce and associated data. tests/sim/campaign checks that a
 * seed has the same trace with these as with libsodium. */
#include <sodium.h>
#include <string.h>

#include "include/disk/hash64.h"

enum { KEY_BYTES = 32, TAG_BYTES = 16 };

typedef unsigned long long length;
typedef crypto_secretstream_xchacha20poly1305_state stream_state;

/* Encrypts and decrypts. `to` may be `from`. */
static void mask(uint64_t secret, uint8_t *to, const uint8_t *from, size_t bytes)
{
    const uint64_t step = hash64_fold(secret, secret) | 1;
    size_t at = 0;
    for (; at + sizeof secret <= bytes; at += sizeof secret, secret += step) {
        const uint64_t word = hash64_load(from + at) ^ secret;
        memcpy(to + at, &word, sizeof word);
    }
    for (; at < bytes; at++, secret >>= 8) {
        to[at] = from[at] ^ (uint8_t)secret;
    }
}

/* Fills `out`, whose size is a multiple of 8, with a keyed checksum of `data`. */
static void digest(uint64_t secret, const uint8_t *data, size_t bytes, uint8_t *out, size_t size)
{
    uint64_t word = hash64(secret, data, bytes);
    for (size_t at = 0; at < size; at += sizeof word, word += secret) {
        memcpy(out + at, &word, sizeof word);
    }
}

static uint64_t secret_of(const uint8_t *key, const uint8_t *nonce, size_t nonce_bytes,
                          const uint8_t *associated, size_t associated_bytes)
{
    const uint64_t of_nonce = hash64(hash64(0, key, KEY_BYTES), nonce, nonce_bytes);
    return hash64(of_nonce, associated, associated_bytes);
}

static int verify(uint64_t secret, const uint8_t *data, size_t bytes, const uint8_t *tag,
                  size_t tag_bytes)
{
    uint8_t expected[crypto_sign_ed25519_BYTES];
    digest(secret, data, bytes, expected, tag_bytes);
    return memcmp(expected, tag, tag_bytes) == 0 ? 0 : -1;
}

static void report_length(length *out, length value)
{
    if (out != NULL) {
        *out = value;
    }
}

/* --- Blocks and log entries. Parameters have libsodium's names. --- */

int crypto_aead_xchacha20poly1305_ietf_encrypt_detached(uint8_t *c, uint8_t *mac, length *maclen_p,
                                                        const uint8_t *m, length mlen,
                                                        const uint8_t *ad, length adlen,
                                                        const uint8_t *nsec, const uint8_t *npub,
                                                        const uint8_t *k)
{
    const uint64_t secret =
        secret_of(k, npub, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES, ad, adlen);
    (void)nsec;
    mask(secret, c, m, mlen);
    digest(secret, c, mlen, mac, TAG_BYTES);
    report_length(maclen_p, TAG_BYTES);
    return 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libsodium's prototype */
int crypto_aead_xchacha20poly1305_ietf_decrypt_detached(uint8_t *m, uint8_t *nsec, const uint8_t *c,
                                                        length clen, const uint8_t *mac,
                                                        const uint8_t *ad, length adlen,
                                                        const uint8_t *npub, const uint8_t *k)
{
    const uint64_t secret =
        secret_of(k, npub, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES, ad, adlen);
    const int result = verify(secret, c, clen, mac, TAG_BYTES);
    (void)nsec;
    if (m != NULL && result == 0) {
        mask(secret, m, c, clen);
    } else if (m != NULL) {
        memset(m, 0, clen);
    }
    return result;
}

/* --- Links. A message is its type, its body and a tag, which is also the next nonce. --- */

int crypto_secretstream_xchacha20poly1305_init_pull(
    stream_state *state, const uint8_t header[crypto_secretstream_xchacha20poly1305_HEADERBYTES],
    const uint8_t k[KEY_BYTES])
{
    memcpy(state->k, k, sizeof state->k);
    memcpy(state->nonce, header, sizeof state->nonce);
    return 0;
}

int crypto_secretstream_xchacha20poly1305_push(stream_state *state, uint8_t *c, length *clen_p,
                                               const uint8_t *m, length mlen, const uint8_t *ad,
                                               length adlen, uint8_t tag)
{
    const uint64_t secret = secret_of(state->k, state->nonce, sizeof state->nonce, ad, adlen);
    c[0] = tag;
    mask(secret, c + 1, m, mlen);
    digest(secret, c, 1 + mlen, c + 1 + mlen, TAG_BYTES);
    memcpy(state->nonce, c + 1 + mlen, sizeof state->nonce);
    report_length(clen_p, 1 + mlen + TAG_BYTES);
    return 0;
}

int crypto_secretstream_xchacha20poly1305_pull(stream_state *state, uint8_t *m, length *mlen_p,
                                               uint8_t *tag_p, const uint8_t *c, length clen,
                                               const uint8_t *ad, length adlen)
{
    const uint64_t secret = secret_of(state->k, state->nonce, sizeof state->nonce, ad, adlen);
    const length mlen = clen - 1 - TAG_BYTES;
    if (clen <= TAG_BYTES || verify(secret, c, 1 + mlen, c + 1 + mlen, TAG_BYTES) != 0) {
        return -1;
    }
    *tag_p = c[0];
    memcpy(state->nonce, c + 1 + mlen, sizeof state->nonce);
    mask(secret, m, c + 1, mlen);
    report_length(mlen_p, mlen);
    return 0;
}

/* --- Handshakes. A public key equals its secret key. --- */

int crypto_scalarmult_base(uint8_t *q, const uint8_t *n)
{
    memcpy(q, n, KEY_BYTES);
    return 0;
}

int crypto_scalarmult(uint8_t *q, const uint8_t *n, const uint8_t *p)
{
    for (size_t at = 0; at < KEY_BYTES; at++) {
        q[at] = n[at] ^ p[at];
    }
    return 0;
}

int crypto_sign_ed25519_seed_keypair(uint8_t *pk, uint8_t *sk, const uint8_t *seed)
{
    memcpy(pk, seed, KEY_BYTES);
    memcpy(sk, seed, KEY_BYTES);
    memcpy(sk + KEY_BYTES, seed, KEY_BYTES);
    return 0;
}

int crypto_sign_ed25519_detached(uint8_t *sig, length *siglen_p, const uint8_t *m, length mlen,
                                 const uint8_t *sk)
{
    digest(hash64(0, sk, KEY_BYTES), m, mlen, sig, crypto_sign_ed25519_BYTES);
    report_length(siglen_p, crypto_sign_ed25519_BYTES);
    return 0;
}

int crypto_sign_ed25519_verify_detached(const uint8_t *sig, const uint8_t *m, length mlen,
                                        const uint8_t *pk)
{
    return verify(hash64(0, pk, KEY_BYTES), m, mlen, sig, crypto_sign_ed25519_BYTES);
}

int crypto_sign_ed25519_pk_to_curve25519(uint8_t *curve25519_pk, const uint8_t *ed25519_pk)
{
    memcpy(curve25519_pk, ed25519_pk, KEY_BYTES);
    return 0;
}

int crypto_sign_ed25519_sk_to_curve25519(uint8_t *curve25519_sk, const uint8_t *ed25519_sk)
{
    memcpy(curve25519_sk, ed25519_sk, KEY_BYTES);
    return 0;
}
