#include "objects/ssh/owner.h"

#include <sodium.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/ssh/wire.h"

#define KEY_BYTES 32u

/* Return a key that the kernel provides, or NULL if it is unset. It can change while being read, if
 * the cluster restarts with new keys, but no login is in progress then. */
static const uint8_t *reported_key(const volatile uint8_t key[KEY_BYTES])
{
    const uint8_t *bytes = (const uint8_t *)(uintptr_t)key;
    return sodium_is_zero(bytes, KEY_BYTES) ? NULL : bytes;
}

const uint8_t *owner_host_seed(void)
{
    return reported_key(abi_info()->ssh_host_seed);
}

bool owner_has_key(const uint8_t *key_blob, size_t key_bytes)
{
    const uint8_t *owner = reported_key(abi_info()->ssh_owner_key);
    struct wire_reader reader = wire_reader(key_blob, key_bytes);
    struct wire_text type = wire_take_text(&reader), key = wire_take_text(&reader);
    return owner != NULL && !reader.bad && reader.at == reader.end &&
           wire_is(type, "ssh-ed25519") && key.bytes == KEY_BYTES &&
           memcmp(key.at, owner, KEY_BYTES) == 0;
}
