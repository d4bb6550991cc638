/* Post-quantum key encapsulation (KEM): the server's side of SSH's hybrid key exchanges. No state,
 * no allocation; randomness comes from libsodium's `randombytes_buf`. Uses up to 48 KiB of stack.
 *
 * Both functions accept untrusted public keys. A bad key weakens only the secret of that client's
 * connection, and X25519 is mixed in. */
#ifndef OBJECTS_SSH_KEM_H
#define OBJECTS_SSH_KEM_H

#include <stdbool.h>
#include <stdint.h>

#define KEM_SECRET_BYTES 32u
#define KEM_SNTRUP761_PUBLIC_BYTES 1158u
#define KEM_SNTRUP761_CIPHER_BYTES 1039u
#define KEM_MLKEM768_PUBLIC_BYTES 1184u
#define KEM_MLKEM768_CIPHER_BYTES 1088u

/* Streamlined NTRU Prime: `sntrup761x25519-sha512`. */
void kem_sntrup761_encapsulate(uint8_t cipher[KEM_SNTRUP761_CIPHER_BYTES],
                               uint8_t secret[KEM_SECRET_BYTES],
                               const uint8_t public_key[KEM_SNTRUP761_PUBLIC_BYTES]);

/* ML-KEM-768 (FIPS 203): `mlkem768x25519-sha256`. False: a coefficient of the public key is not
 * below the modulus (section 7.2); nothing was written, and the exchange has to end. */
bool kem_mlkem768_encapsulate(uint8_t cipher[KEM_MLKEM768_CIPHER_BYTES],
                              uint8_t secret[KEM_SECRET_BYTES],
                              const uint8_t public_key[KEM_MLKEM768_PUBLIC_BYTES]);

#endif
