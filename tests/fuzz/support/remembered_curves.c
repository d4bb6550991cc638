/* The curve operations of libsodium, each done once for the same arguments: a handshake costs a millisecond, and most runs begin with the same one.
 * The linker puts these in their place (--wrap, in tests.mk). */
#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#include "include/disk/hash64.h"

enum { PLACES = 1024, ARGUMENTS_MAX = 64 + 256, RESULT_MAX = 64 };

struct remembered {
    size_t bytes;
    uint8_t arguments[ARGUMENTS_MAX];
    uint8_t result[RESULT_MAX];
    int status;
};

int __real_crypto_scalarmult(unsigned char *q, const unsigned char *n, const unsigned char *p);
int __real_crypto_scalarmult_base(unsigned char *q, const unsigned char *n);
int __real_crypto_sign_ed25519_detached(unsigned char *sig, unsigned long long *siglen, const unsigned char *m, unsigned long long mlen, const unsigned char *sk);
int __real_crypto_sign_ed25519_verify_detached(const unsigned char *sig, const unsigned char *m, unsigned long long mlen, const unsigned char *pk);
int __wrap_crypto_scalarmult(unsigned char *q, const unsigned char *n, const unsigned char *p);
int __wrap_crypto_scalarmult_base(unsigned char *q, const unsigned char *n);
int __wrap_crypto_sign_ed25519_detached(unsigned char *sig, unsigned long long *siglen, const unsigned char *m, unsigned long long mlen, const unsigned char *sk);
int __wrap_crypto_sign_ed25519_verify_detached(const unsigned char *sig, const unsigned char *m, unsigned long long mlen, const unsigned char *pk);

struct key {
    size_t bytes;
    uint8_t arguments[ARGUMENTS_MAX];
};

static void add(struct key *key, const void *data, size_t bytes)
{
    if (key->bytes + bytes <= ARGUMENTS_MAX) {
        memcpy(key->arguments + key->bytes, data, bytes);
    }
    key->bytes += bytes;
}

/* Where the result for these arguments is, or belongs. */
static struct remembered *place_of(const struct key *key, int operation)
{
    static struct remembered places[4][PLACES];
    return &places[operation][hash64(1, key->arguments, key->bytes) % PLACES];
}

static bool known(const struct remembered *place, const struct key *key)
{
    return place->bytes == key->bytes && memcmp(place->arguments, key->arguments, key->bytes) == 0;
}

static void remember(struct remembered *place, const struct key *key, const void *result, size_t bytes, int status)
{
    place->bytes = key->bytes;
    memcpy(place->arguments, key->arguments, key->bytes);
    memcpy(place->result, result, bytes);
    place->status = status;
}

int __wrap_crypto_scalarmult(unsigned char *q, const unsigned char *n, const unsigned char *p)
{
    struct key key = {0};
    add(&key, n, 32);
    add(&key, p, 32);
    struct remembered *place = place_of(&key, 0);
    if (!known(place, &key)) {
        int status = __real_crypto_scalarmult(q, n, p);
        remember(place, &key, q, 32, status);
    }
    memcpy(q, place->result, 32);
    return place->status;
}

int __wrap_crypto_scalarmult_base(unsigned char *q, const unsigned char *n)
{
    struct key key = {0};
    add(&key, n, 32);
    struct remembered *place = place_of(&key, 1);
    if (!known(place, &key)) {
        int status = __real_crypto_scalarmult_base(q, n);
        remember(place, &key, q, 32, status);
    }
    memcpy(q, place->result, 32);
    return place->status;
}

int __wrap_crypto_sign_ed25519_detached(unsigned char *sig, unsigned long long *siglen, const unsigned char *m, unsigned long long mlen, const unsigned char *sk)
{
    struct key key = {0};
    add(&key, sk, 64);
    add(&key, m, mlen);
    if (key.bytes > ARGUMENTS_MAX || siglen != NULL) {
        return __real_crypto_sign_ed25519_detached(sig, siglen, m, mlen, sk);
    }
    struct remembered *place = place_of(&key, 2);
    if (!known(place, &key)) {
        int status = __real_crypto_sign_ed25519_detached(sig, NULL, m, mlen, sk);
        remember(place, &key, sig, 64, status);
    }
    memcpy(sig, place->result, 64);
    return place->status;
}

int __wrap_crypto_sign_ed25519_verify_detached(const unsigned char *sig, const unsigned char *m, unsigned long long mlen, const unsigned char *pk)
{
    struct key key = {0};
    add(&key, sig, 64);
    add(&key, pk, 32);
    add(&key, m, mlen);
    if (key.bytes > ARGUMENTS_MAX) {
        return __real_crypto_sign_ed25519_verify_detached(sig, m, mlen, pk);
    }
    struct remembered *place = place_of(&key, 3);
    if (!known(place, &key)) {
        int status = __real_crypto_sign_ed25519_verify_detached(sig, m, mlen, pk);
        remember(place, &key, pk, 0, status);
    }
    return place->status;
}
