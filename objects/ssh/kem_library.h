/* Shim that builds Dropbear's two KEM files alone, with libsodium in place of the rest of Dropbear.
 * Included before each of them (objects/ssh/libraries.mk), and by their callers. */
#ifndef OBJECTS_SSH_KEM_LIBRARY_H
#define OBJECTS_SSH_KEM_LIBRARY_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <sodium.h>

/* Suppress Dropbear's own headers. */
#define DROPBEAR_COMPAT_H_
#define DROPBEAR_DBUTIL_H_
#define DROPBEAR_INCLUDES_H_
#define DROPBEAR_KEX_H_
#define DROPBEAR_RANDOM_H_

#define DROPBEAR_MLKEM768 1
#define DROPBEAR_SNTRUP761 1

#define genrandom(buffer, bytes) kem_generate(buffer, bytes)
#define m_burn(memory, bytes) sodium_memzero(memory, bytes)
#define dropbear_exit(reason) abort()

#define hash_state crypto_hash_sha512_state
#define sha512_init(state) crypto_hash_sha512_init(state)
#define sha512_process(state, data, bytes) crypto_hash_sha512_update(state, data, bytes)
#define sha512_done(state, digest) crypto_hash_sha512_final(state, digest)

/* Rename Dropbear's functions that clash with libsodium's. */
#define crypto_hash_sha512 kem_hash_sha512
#define randombytes kem_randombytes

/* Random bytes (kem.c). */
void kem_generate(void *buffer, size_t bytes);

/* These return 0 unless noted. Only tests generate keys and decapsulate. */
int crypto_kem_sntrup761_keypair(unsigned char *public_key, unsigned char *private_key);
int crypto_kem_sntrup761_enc(unsigned char *cipher, unsigned char *secret,
                             const unsigned char *public_key);
int crypto_kem_sntrup761_dec(unsigned char *secret, const unsigned char *cipher,
                             const unsigned char *private_key);
int crypto_kem_mlkem768_keypair(unsigned char *public_key, unsigned char *private_key);
/* -1: the public key is not valid. */
int crypto_kem_mlkem768_enc(unsigned char *cipher, unsigned char *secret,
                            const unsigned char *public_key);
int crypto_kem_mlkem768_dec(unsigned char *secret, const unsigned char *cipher,
                            const unsigned char *private_key);

#define KEM_SNTRUP761_PRIVATE_BYTES 1763u
#define KEM_MLKEM768_PRIVATE_BYTES 2400u

#endif
