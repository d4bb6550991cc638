#include "crypto/aegis.h"

#include <assert.h>
#include <string.h>

#include <sodium.h>

#include <aegis/crypto_aead_aegis128l.h>

#include "include/check.h"
#include "include/disk/cpu_features.h"

enum { NONCE_OFFSET = AEGIS_NONCE_BYTES - crypto_aead_aegis128l_NPUBBYTES, CPUID_AES = 1 << 25 };

static_assert(crypto_aead_aegis128l_ABYTES == AEGIS_TAG_BYTES, "set by our patch");

static bool is_selected, uses_aes_ni;

/* That release's sodium_init would call this. It is weak, so that a successor without it still
 * builds, and works with AES in software. */
__attribute__((weak)) int
pick_implementation(void) __asm__("_crypto_aead_aegis128l_pick_best_implementation");

int aegis_may_use_aes_ni(void)
{
    return uses_aes_ni;
}

/* Test vector 1 of "The AEGIS Family of Authenticated Encryption Algorithms" (CFRG). */
static bool passes_self_test(void)
{
    static const uint8_t key[16] = {0x10, 0x01}, nonce[16] = {0x10, 0x00, 0x02}, zeros[16];
    static const char expected[] =
        "\xc1\xc0\xe5\x8b\xd9\x13\x00\x6f\xeb\xa0\x0f\x4b\x3c\xc3\x59\x4e"
        "\xab\xe0\xec\xe8\x0c\x24\x86\x8a\x22\x6a\x35\xd1\x6b\xda\xe3\x7a";
    uint8_t out[sizeof zeros + AEGIS_TAG_BYTES], *tag = out + sizeof zeros;
    return crypto_aead_aegis128l_encrypt_detached(out, tag, NULL, zeros, sizeof zeros, NULL, 0,
                                                  NULL, nonce, key) == 0 &&
           memcmp(out, expected, sizeof out) == 0 &&
           crypto_aead_aegis128l_decrypt_detached(NULL, NULL, out, sizeof zeros, tag, NULL, 0,
                                                  nonce, key) == 0;
}

void aegis_select(bool has_aes_ni)
{
    if (pick_implementation != NULL) {
        uses_aes_ni = has_aes_ni;
        (void)pick_implementation();
    }
    is_selected = true;
    CHECK(passes_self_test());
}

static void select_once(void)
{
    if (!is_selected) {
        aegis_select((cpu_features_word(1, 0, CPU_ECX) & CPUID_AES) != 0);
    }
}

bool aegis_is_fast(void)
{
    select_once();
    return uses_aes_ni;
}

void aegis_encrypt(const struct aegis_parameters *parameters, const void *plain, size_t bytes,
                   void *cipher, uint8_t tag[AEGIS_TAG_BYTES])
{
    uint8_t key[crypto_core_hchacha20_OUTPUTBYTES];
    crypto_core_hchacha20(key, parameters->nonce, parameters->key, NULL);
    select_once();
    const int result = crypto_aead_aegis128l_encrypt_detached(
        cipher, tag, NULL, plain, bytes, parameters->associated, parameters->associated_bytes, NULL,
        parameters->nonce + NONCE_OFFSET, key);
    sodium_memzero(key, sizeof key);
    CHECK(result == 0);
}

bool aegis_decrypt(const struct aegis_parameters *parameters, const void *cipher, size_t bytes,
                   const uint8_t tag[AEGIS_TAG_BYTES], void *plain)
{
    uint8_t key[crypto_core_hchacha20_OUTPUTBYTES];
    crypto_core_hchacha20(key, parameters->nonce, parameters->key, NULL);
    select_once();
    const int result = crypto_aead_aegis128l_decrypt_detached(
        plain, NULL, cipher, bytes, tag, parameters->associated, parameters->associated_bytes,
        parameters->nonce + NONCE_OFFSET, key);
    sodium_memzero(key, sizeof key);
    return result == 0;
}
