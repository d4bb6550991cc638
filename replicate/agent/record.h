/* Encrypts and decrypts the records of the state region (state_format.h). `offset` is a record's
 * place in that region. `bytes` is the size of its body, which follows the header in `record`. */
#ifndef EIDOLON_REPLICATE_AGENT_RECORD_H
#define EIDOLON_REPLICATE_AGENT_RECORD_H

#include "replicate/agent/request.h"

void builtin_record_derive_key(struct builtin_agent *agent, const struct builtin_module *loaded);

void builtin_record_encrypt(const struct builtin_agent *agent, uint64_t offset, const void *body,
                            size_t bytes, uint8_t *record);

/* EMPTY: this node never wrote one there. CORRUPT: it is damaged. `body` is undefined then. */
MUST_CHECK enum status builtin_record_decrypt(const struct builtin_agent *agent, uint64_t offset,
                                              const uint8_t *record, void *body, size_t bytes);

#endif
