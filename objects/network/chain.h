/* A TCP receive queue: a chain of lwIP's pbufs, or NULL if empty.
 *
 * It may exceed 64 KiB. lwIP's `tot_len` then wraps, so use these functions instead of its own.
 * Each is linear in the buffers that it visits. */
#ifndef OBJECTS_NETWORK_CHAIN_H
#define OBJECTS_NETWORK_CHAIN_H

#include <stddef.h>

struct pbuf;

size_t chain_bytes(const struct pbuf *chain);

/* Copies up to `bytes` from `offset` on, and returns their number. */
size_t chain_copy(const struct pbuf *chain, size_t offset, void *to, size_t bytes);

/* Frees the first `bytes`, and returns the rest. `chain` is taken. The bytes are zeroed, so that data
 * which arrives and is read within one epoch is not replicated. */
struct pbuf *chain_drop(struct pbuf *chain, size_t bytes);

#endif
