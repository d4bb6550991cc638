/* objects/ssh/kem.h: who has the private key opens the same secret. */
#include <string.h>

#include "objects/ssh/kem.h"
#include "objects/ssh/kem_library.h"
#include "tests/unit/support/random_set_up.h"
#include "tests/unit/support/test.h"

TEST(test_sntrup761_encapsulated_opens_to_the_same_secret)
{
    uint8_t public_key[KEM_SNTRUP761_PUBLIC_BYTES], private_key[KEM_SNTRUP761_PRIVATE_BYTES];
    uint8_t cipher[KEM_SNTRUP761_CIPHER_BYTES], other[KEM_SNTRUP761_CIPHER_BYTES];
    uint8_t secret[KEM_SECRET_BYTES], opened[KEM_SECRET_BYTES];
    crypto_kem_sntrup761_keypair(public_key, private_key);
    kem_sntrup761_encapsulate(cipher, secret, public_key);
    crypto_kem_sntrup761_dec(opened, cipher, private_key);
    assert_memory_equal(opened, secret, sizeof secret);
    kem_sntrup761_encapsulate(other, secret, public_key);
    assert_memory_not_equal(other, cipher, sizeof cipher);
    assert_memory_not_equal(opened, secret, sizeof secret);
}

TEST(test_sntrup761_any_public_key_is_taken)
{
    uint8_t public_key[KEM_SNTRUP761_PUBLIC_BYTES];
    uint8_t cipher[KEM_SNTRUP761_CIPHER_BYTES], secret[KEM_SECRET_BYTES];
    for (int value = 0; value < 256; value += 51) {
        memset(public_key, value, sizeof public_key);
        kem_sntrup761_encapsulate(cipher, secret, public_key);
    }
}

TEST(test_mlkem768_encapsulated_opens_to_the_same_secret)
{
    uint8_t public_key[KEM_MLKEM768_PUBLIC_BYTES], private_key[KEM_MLKEM768_PRIVATE_BYTES];
    uint8_t cipher[KEM_MLKEM768_CIPHER_BYTES], other[KEM_MLKEM768_CIPHER_BYTES];
    uint8_t secret[KEM_SECRET_BYTES], opened[KEM_SECRET_BYTES];
    crypto_kem_mlkem768_keypair(public_key, private_key);
    assert_true(kem_mlkem768_encapsulate(cipher, secret, public_key));
    crypto_kem_mlkem768_dec(opened, cipher, private_key);
    assert_memory_equal(opened, secret, sizeof secret);
    assert_true(kem_mlkem768_encapsulate(other, secret, public_key));
    assert_memory_not_equal(other, cipher, sizeof cipher);
    assert_memory_not_equal(opened, secret, sizeof secret);
}

/* A coefficient has 12 bits; the largest valid one is 3328. */
TEST(test_mlkem768_coefficient_of_the_modulus_is_refused)
{
    uint8_t public_key[KEM_MLKEM768_PUBLIC_BYTES], private_key[KEM_MLKEM768_PRIVATE_BYTES];
    uint8_t cipher[KEM_MLKEM768_CIPHER_BYTES], secret[KEM_SECRET_BYTES];
    crypto_kem_mlkem768_keypair(public_key, private_key);
    for (size_t at = 0; at < 1152; at += 384) {
        uint8_t changed[KEM_MLKEM768_PUBLIC_BYTES];
        memcpy(changed, public_key, sizeof changed);
        changed[at] = 3328 & 0xff;
        changed[at + 1] = (uint8_t)((changed[at + 1] & 0xf0) | 3328 >> 8);
        assert_true(kem_mlkem768_encapsulate(cipher, secret, changed));
        changed[at] = 3329 & 0xff;
        assert_false(kem_mlkem768_encapsulate(cipher, secret, changed));
    }
}

int main(void)
{
    return tests_run(test_random_set_up, NULL);
}
