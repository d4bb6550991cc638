/* The world ABI: the cluster's administrators, whom the world's ssh server admits.
 *
 * The kernel may change this and the ssh keys of struct abi_info between any two instructions.
 * Older code in the world admits only ssh_owner_key, so that is always an administrator's. */
#ifndef EIDOLON_ABI_ADMINS_H
#define EIDOLON_ABI_ADMINS_H

#include <stdbool.h>
#include <string.h>

#include "include/abi/abi.h"

#define ABI_ADMINS_ADDRESS (ABI_INFO_ADDRESS + 1024) /* in the ABI page */

enum { ABI_ADMINS_MAX = 8, ABI_KEY_BYTES = 32 };

struct abi_admins {
    uint32_t changes;                /* of this or of those keys, modulo 2^32 */
    uint32_t count;                  /* 0: the world has never had a roster */
    uint8_t identity[ABI_KEY_BYTES]; /* the first owner's key; only a clone gets another */
    uint8_t keys[ABI_ADMINS_MAX][ABI_KEY_BYTES]; /* Ed25519; ssh_owner_key is the first */
};

static_assert(sizeof(struct abi_admins) == 296, "the ABI");

/* Make a copy usable. The owner alone counts if it is unset, or an older kernel has set another. */
static inline void abi_admins_complete(struct abi_admins *admins, const uint8_t *ssh_owner_key)
{
    if (admins->count == 0 || memcmp(admins->keys[0], ssh_owner_key, ABI_KEY_BYTES) != 0) {
        *admins = (struct abi_admins){.changes = admins->changes, .count = 1};
        memcpy(admins->identity, ssh_owner_key, ABI_KEY_BYTES);
        memcpy(admins->keys[0], ssh_owner_key, ABI_KEY_BYTES);
    }
}

static inline bool abi_admins_include(const struct abi_admins *admins, const uint8_t *key)
{
    for (unsigned at = 0; at < admins->count && at < ABI_ADMINS_MAX; at++) {
        if (memcmp(admins->keys[at], key, ABI_KEY_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

#endif
