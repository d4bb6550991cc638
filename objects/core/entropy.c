#include "objects/core/entropy.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"

static const char *name(void)
{
    return "kernel";
}

void entropy_fill(void *buffer, size_t bytes)
{
    static const uint8_t nonce[crypto_stream_chacha20_NONCEBYTES]; /* each key is used once */
    uint8_t key[crypto_stream_chacha20_KEYBYTES];
    abi_entropy(key, sizeof key);
    if (bytes <= sizeof key)
        memcpy(buffer, key, bytes);
    else
        CHECK(crypto_stream_chacha20(buffer, bytes, nonce, key) == 0);
    sodium_memzero(key, sizeof key);
}

static uint32_t word(void)
{
    uint32_t value = 0;
    entropy_fill(&value, sizeof value);
    return value;
}

/* libsodium's own, which sodium_init calls once in a world's life. */
int _crypto_generichash_blake2b_pick_best_implementation(void);
int _crypto_onetimeauth_poly1305_pick_best_implementation(void);
int _crypto_pwhash_argon2_pick_best_implementation(void);
int _crypto_scalarmult_curve25519_pick_best_implementation(void);
int _crypto_stream_chacha20_pick_best_implementation(void);
int _crypto_stream_salsa20_pick_best_implementation(void);

static struct randombytes_implementation implementation;

static void report_functions(void)
{
    implementation = (struct randombytes_implementation){
        .implementation_name = name,
        .random = word,
        .buf = entropy_fill,
    };
    CHECK(randombytes_set_implementation(&implementation) == 0);
}

void entropy_init(void)
{
    report_functions();
    CHECK(sodium_init() >= 0);
}

void entropy_take_over(void)
{
    report_functions();
    (void)_crypto_generichash_blake2b_pick_best_implementation();
    (void)_crypto_onetimeauth_poly1305_pick_best_implementation();
    (void)_crypto_pwhash_argon2_pick_best_implementation();
    (void)_crypto_scalarmult_curve25519_pick_best_implementation();
    (void)_crypto_stream_chacha20_pick_best_implementation();
    (void)_crypto_stream_salsa20_pick_best_implementation();
}
