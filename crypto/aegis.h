/* libsodium's AEGIS-128L, with the 128-bit tag of its specification. Called by seal.c.
 *
 * Key, nonce and tag have the sizes of XChaCha20-Poly1305, so both fit the same formats. As there,
 * HChaCha20 derives a body's key from the key and the first 16 bytes of the nonce. AEGIS gets the
 * first half of that key, and the last 16 bytes of the nonce. */
#ifndef EIDOLON_CRYPTO_AEGIS_H
#define EIDOLON_CRYPTO_AEGIS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

enum { AEGIS_KEY_BYTES = 32, AEGIS_NONCE_BYTES = 24, AEGIS_TAG_BYTES = 16 };

/* All borrowed. */
struct aegis_parameters {
    const uint8_t *key, *nonce;
    const void *associated;
    size_t associated_bytes;
};

/* Choose the implementation, and CHECK it with a known answer. Without this call, the first use
 * does so, by the processor. */
void aegis_select(bool has_aes_ni);
/* Is AES-NI in use? Otherwise AEGIS is far slower than ChaCha20. */
bool aegis_is_fast(void);
/* Called by the library, in place of its own detection, which would demand AVX (aegis.mk). */
int aegis_may_use_aes_ni(void);

/* `cipher` may be `plain`. */
void aegis_encrypt(const struct aegis_parameters *parameters, const void *plain, size_t bytes,
                   void *cipher, uint8_t tag[AEGIS_TAG_BYTES]);
/* `plain` may be `cipher`, or NULL to verify only. False: the tag is wrong; `plain` is zeros. */
MUST_CHECK bool aegis_decrypt(const struct aegis_parameters *parameters, const void *cipher,
                              size_t bytes, const uint8_t tag[AEGIS_TAG_BYTES], void *plain);

#endif
