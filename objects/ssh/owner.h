/* The two SSH keys that the kernel provides: the host key, and the cluster owner's public key. */
#ifndef OBJECTS_SSH_OWNER_H
#define OBJECTS_SSH_OWNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Return the host key's 32-byte Ed25519 seed. NULL: there are no keys yet; nobody can log in. */
const uint8_t *owner_host_seed(void);

/* Is this public key (wire format, RFC 4253, 6.6) the owner's? */
bool owner_has_key(const uint8_t *key_blob, size_t key_bytes);

#endif
