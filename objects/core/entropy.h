/* The world's cryptographic randomness: the backend of libsodium's `randombytes_buf`. Each call
 * asks the kernel. There is no pool, so two resumes of one image never get the same bytes. */
#ifndef OBJECTS_ENTROPY_H
#define OBJECTS_ENTROPY_H

#include <stddef.h>

/* Fill `buffer`, which may be a program's, with the ChaCha20 stream of a new key from the kernel.
 * One kernel call for any size; the key is wiped. */
void entropy_fill(void *buffer, size_t bytes);

/* Call once at first boot, before any use. */
void entropy_init(void);

/* After a live update: sets libsodium's function pointers again (objects/core/gates.h). */
void entropy_take_over(void);

#endif
