#include "objects/ssh/owner.h"

#include <sodium.h>
#include <stdatomic.h>

#include "objects/ssh/wire.h"

void owner_read(struct owner_keys *out)
{
    const struct abi_info *info = (const struct abi_info *)ABI_INFO_ADDRESS;
    uint32_t changes;
    do {
        changes = owner_changes();
        atomic_signal_fence(memory_order_seq_cst);
        out->admins = *(const struct abi_admins *)ABI_ADMINS_ADDRESS;
        abi_admins_complete(&out->admins, info->ssh_owner_key);
        memcpy(out->host_seed, info->ssh_host_seed, sizeof out->host_seed);
        atomic_signal_fence(memory_order_seq_cst);
    } while (changes != owner_changes());
}

bool owner_has_key(const uint8_t *key_blob, size_t key_bytes)
{
    struct owner_keys keys;
    struct wire_reader reader = wire_reader(key_blob, key_bytes);
    struct wire_text type = wire_take_text(&reader), key = wire_take_text(&reader);
    owner_read(&keys);
    return !reader.bad && reader.at == reader.end && wire_is(type, "ssh-ed25519") &&
           key.bytes == ABI_KEY_BYTES && !sodium_is_zero(key.at, key.bytes) &&
           abi_admins_include(&keys.admins, key.at);
}
