#include "objects/ssh/kem.h"

#include <string.h>

#include "objects/ssh/kem_library.h"

/* The library draws a word for each of these. So many calls of the kernel would cost more than all
 * else that it does: they are drawn at once. */
#define SNTRUP761_COEFFICIENTS 761u

static const uint8_t *drawn; /* and not taken yet */
static size_t drawn_bytes;

void kem_generate(void *buffer, size_t bytes)
{
    if (drawn_bytes < bytes) {
        randombytes_buf(buffer, bytes);
        return;
    }
    memcpy(buffer, drawn, bytes);
    drawn += bytes;
    drawn_bytes -= bytes;
}

void kem_sntrup761_encapsulate(uint8_t cipher[KEM_SNTRUP761_CIPHER_BYTES],
                               uint8_t secret[KEM_SECRET_BYTES],
                               const uint8_t public_key[KEM_SNTRUP761_PUBLIC_BYTES])
{
    uint8_t random[4 * SNTRUP761_COEFFICIENTS];
    randombytes_buf(random, sizeof random);
    drawn = random;
    drawn_bytes = sizeof random;
    (void)crypto_kem_sntrup761_enc(cipher, secret, public_key);
    drawn = NULL;
    drawn_bytes = 0;
    sodium_memzero(random, sizeof random);
}

bool kem_mlkem768_encapsulate(uint8_t cipher[KEM_MLKEM768_CIPHER_BYTES],
                              uint8_t secret[KEM_SECRET_BYTES],
                              const uint8_t public_key[KEM_MLKEM768_PUBLIC_BYTES])
{
    return crypto_kem_mlkem768_enc(cipher, secret, public_key) == 0;
}
