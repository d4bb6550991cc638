#include "crypto/aegis.h"

#include <string.h>

#include <sodium.h>

/* The library's private interface: the public one needs AVX, and has only the 256-bit tag. */
#include <aegis/quirks.h>

#include <aegis/aegis128l_aesni.h>
#include <aegis/aegis128l_soft.h>

#include "include/check.h"
#include "include/cpu_features.h"

enum { NONCE_OFFSET = AEGIS_NONCE_BYTES - crypto_aead_aegis128l_NPUBBYTES, CPUID_AES = 1 << 25 };

static const struct aegis128l_implementation *library;

/* Test vector 1 of "The AEGIS Family of Authenticated Encryption Algorithms" (CFRG). */
static bool passes_self_test(void)
{
    static const uint8_t key[16] = {0x10, 0x01}, nonce[16] = {0x10, 0x00, 0x02}, zeros[16];
    static const char expected[] =
        "\xc1\xc0\xe5\x8b\xd9\x13\x00\x6f\xeb\xa0\x0f\x4b\x3c\xc3\x59\x4e"
        "\xab\xe0\xec\xe8\x0c\x24\x86\x8a\x22\x6a\x35\xd1\x6b\xda\xe3\x7a";
    uint8_t out[sizeof zeros + AEGIS_TAG_BYTES], *tag = out + sizeof zeros;
    return library->encrypt_detached(out, tag, AEGIS_TAG_BYTES, zeros, sizeof zeros, NULL, 0, nonce,
                                     key) == 0 &&
           memcmp(out, expected, sizeof out) == 0 &&
           library->decrypt_detached(NULL, out, sizeof zeros, tag, AEGIS_TAG_BYTES, NULL, 0, nonce,
                                     key) == 0;
}

void aegis_select(bool has_aes_ni)
{
    library = has_aes_ni ? &aegis128l_aesni_implementation : &aegis128l_soft_implementation;
    CHECK(passes_self_test());
}

static const struct aegis128l_implementation *selected(void)
{
    if (library == NULL) {
        aegis_select((cpu_features_word(1, 0, CPU_ECX) & CPUID_AES) != 0);
    }
    return library;
}

bool aegis_is_fast(void)
{
    return selected() == &aegis128l_aesni_implementation;
}

void aegis_encrypt(const struct aegis_parameters *parameters, const void *plain, size_t bytes,
                   void *cipher, uint8_t tag[AEGIS_TAG_BYTES])
{
    uint8_t key[crypto_core_hchacha20_OUTPUTBYTES];
    crypto_core_hchacha20(key, parameters->nonce, parameters->key, NULL);
    const int result = selected()->encrypt_detached(
        cipher, tag, AEGIS_TAG_BYTES, plain, bytes, parameters->associated,
        parameters->associated_bytes, parameters->nonce + NONCE_OFFSET, key);
    sodium_memzero(key, sizeof key);
    CHECK(result == 0);
}

bool aegis_decrypt(const struct aegis_parameters *parameters, const void *cipher, size_t bytes,
                   const uint8_t tag[AEGIS_TAG_BYTES], void *plain)
{
    uint8_t key[crypto_core_hchacha20_OUTPUTBYTES];
    crypto_core_hchacha20(key, parameters->nonce, parameters->key, NULL);
    const int result = selected()->decrypt_detached(
        plain, cipher, bytes, tag, AEGIS_TAG_BYTES, parameters->associated,
        parameters->associated_bytes, parameters->nonce + NONCE_OFFSET, key);
    sodium_memzero(key, sizeof key);
    return result == 0;
}
