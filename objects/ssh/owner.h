/* The SSH keys that the kernel provides: the host key, and the administrators' public keys. They
 * can change at any time (include/abi/admins.h). */
#ifndef OBJECTS_SSH_OWNER_H
#define OBJECTS_SSH_OWNER_H

#include "include/abi/admins.h"

struct owner_keys {
    struct abi_admins admins;
    uint8_t host_seed[ABI_KEY_BYTES]; /* Ed25519. Zeros: there are no keys yet; nobody can log in */
};

/* Get a consistent copy. */
void owner_read(struct owner_keys *out);

/* A number that changes with the keys. */
static inline uint32_t owner_changes(void)
{
    return ((const volatile struct abi_admins *)ABI_ADMINS_ADDRESS)->changes;
}

/* Is this public key (wire format, RFC 4253, 6.6) an administrator's? */
bool owner_has_key(const uint8_t *key_blob, size_t key_bytes);

#endif
