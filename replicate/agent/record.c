#include "replicate/agent/record.h"

#include <sodium.h>
#include <string.h>

void builtin_record_derive_key(struct builtin_agent *agent, const struct builtin_module *loaded)
{
    static const uint8_t purpose[] = "agent state";
    uint8_t derived[sizeof agent->key + sizeof agent->key_id];
    (void)crypto_generichash(derived, sizeof derived, purpose, sizeof purpose,
                             loaded->config.identity_seed, sizeof loaded->config.identity_seed);
    memcpy(agent->key, derived, sizeof agent->key);
    memcpy(agent->key_id, derived + sizeof agent->key, sizeof agent->key_id);
    sodium_memzero(derived, sizeof derived);
}

void builtin_record_encrypt(const struct builtin_agent *agent, uint64_t offset, const void *body,
                            size_t bytes, uint8_t *record)
{
    struct builtin_record_header header = {.magic = BUILTIN_RECORD_MAGIC};
    memcpy(header.key_id, agent->key_id, sizeof header.key_id);
    agent->platform->entropy(agent->platform->context, header.nonce, sizeof header.nonce);
    (void)crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
        record + sizeof header, header.tag, NULL, body, bytes, (const uint8_t *)&offset,
        sizeof offset, NULL, header.nonce, agent->key);
    memcpy(record, &header, sizeof header);
}

enum status builtin_record_decrypt(const struct builtin_agent *agent, uint64_t offset,
                                   const uint8_t *record, void *body, size_t bytes)
{
    struct builtin_record_header header;
    memcpy(&header, record, sizeof header);
    if (header.magic != BUILTIN_RECORD_MAGIC ||
        memcmp(header.key_id, agent->key_id, sizeof header.key_id) != 0) {
        return STATUS_EMPTY;
    }
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
               body, NULL, record + sizeof header, bytes, header.tag, (const uint8_t *)&offset,
               sizeof offset, header.nonce, agent->key) == 0
               ? STATUS_OK
               : STATUS_CORRUPT;
}
