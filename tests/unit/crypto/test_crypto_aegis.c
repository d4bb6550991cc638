/* AEGIS-128L at every length around its blocks, with and without AES-NI. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "crypto/aegis.h"
#include "include/disk/hash64.h"

enum { BYTES_MAX = 130, ASSOCIATED_BYTES_MAX = 70 };

static uint8_t input[256];

/* The expected hash is that of libsodium 1.0.22's output. */
static void test_aegis_every_length_matches_libsodium_and_decrypts(void **state)
{
    (void)state;
    uint64_t hash = 0;
    for (size_t bytes = 0; bytes <= BYTES_MAX; bytes++) {
        for (size_t associated = 0; associated <= ASSOCIATED_BYTES_MAX; associated++) {
            const struct aegis_parameters parameters = {input + bytes, input + associated,
                                                        input + 3, associated};
            uint8_t text[BYTES_MAX + 1] = {0}, tag[AEGIS_TAG_BYTES];
            aegis_encrypt(&parameters, input + 1, bytes, text, tag);
            hash = hash64(hash64(hash, tag, sizeof tag), text, sizeof text);
            assert_true(aegis_decrypt(&parameters, text, bytes, tag, NULL));
            assert_true(aegis_decrypt(&parameters, text, bytes, tag, text));
            assert_memory_equal(text, input + 1, bytes);
            assert_int_equal(text[bytes], 0);
        }
    }
    assert_int_equal(hash, 0xd9416ebc8fd401f7);
}

static void test_aegis_any_altered_bit_is_refused_and_leaves_zeros(void **state)
{
    (void)state;
    struct {
        uint8_t key[AEGIS_KEY_BYTES], nonce[AEGIS_NONCE_BYTES], associated[ASSOCIATED_BYTES_MAX];
        uint8_t cipher[BYTES_MAX], tag[AEGIS_TAG_BYTES];
    } all = {0};
    const struct aegis_parameters parameters = {all.key, all.nonce, all.associated,
                                                sizeof all.associated};
    aegis_encrypt(&parameters, input, BYTES_MAX, all.cipher, all.tag);
    for (size_t bit = 0; bit < 8 * sizeof all; bit++) {
        uint8_t plain[BYTES_MAX], *byte = (uint8_t *)&all + bit / 8;
        *byte ^= (uint8_t)(1 << bit % 8);
        assert_false(aegis_decrypt(&parameters, all.cipher, BYTES_MAX, all.tag, plain));
        assert_memory_equal(plain, (uint8_t[BYTES_MAX]){0}, BYTES_MAX);
        *byte ^= (uint8_t)(1 << bit % 8);
    }
}

int main(void)
{
    for (size_t at = 0; at < sizeof input; at++) {
        input[at] = (uint8_t)(at * 167 + 13);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_aegis_every_length_matches_libsodium_and_decrypts),
        cmocka_unit_test(test_aegis_any_altered_bit_is_refused_and_leaves_zeros),
    };
    const int failed = cmocka_run_group_tests_name("AEGIS", tests, NULL, NULL);
    aegis_select(false);
    return failed + cmocka_run_group_tests_name("AEGIS without AES-NI", tests, NULL, NULL);
}
