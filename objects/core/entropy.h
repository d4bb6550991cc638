/* Randomness for cryptography in the world: libsodium's `randombytes_buf`, drawn from the kernel at
 * each call. The world keeps none in store, so no two resumes of one image draw the same. */
#ifndef OBJECTS_ENTROPY_H
#define OBJECTS_ENTROPY_H

#include <stddef.h>

/* Fill `buffer`, which may be a program's, with the ChaCha20 stream of a new key from the kernel.
 * One kernel call for any size; the key is wiped. */
void entropy_fill(void *buffer, size_t bytes);

/* Once, at the world's birth, before anything draws. */
void entropy_init(void);

/* New code for a running world: where libsodium's functions stand now (objects/core/gates.h). */
void entropy_take_over(void);

#endif
