#include "replicate/store/substitute.h"

#include <string.h>

#include "replicate/world/image/world_record.h"

enum {
    REST_BYTES = DISK_BLOCK_BYTES - SUBSTITUTE_NODE_BYTES,
    REST_WORDS = REST_BYTES / sizeof(uint32_t),
};

static struct seal_context context_of(uint32_t level, uint32_t index,
                                      const struct disk_block_reference *reference)
{
    struct seal_context context = seal_context_map_node(WORLD_NUMBER, level, index);
    memcpy(&context.epoch, reference->tag, sizeof context.epoch);
    memcpy(&context.part, reference->tag + 8, sizeof context.part);
    memcpy(&context.parts, reference->tag + 12, sizeof context.parts);
    return context;
}

void substitute_seal(const struct seal_keys *keys, uint32_t level, uint32_t index,
                     const struct disk_block_reference *reference, const union store_node *node,
                     const uint8_t nonce[SEAL_NONCE_BYTES], union store_node *block)
{
    const struct seal_context context = context_of(level, index, reference);
    *block = *node;
    for (size_t at = 0; at < REST_WORDS && level > 1; at++) {
        memcpy(&block->nodes[at].reserved,
               node->bytes + SUBSTITUTE_NODE_BYTES + at * sizeof(uint32_t), sizeof(uint32_t));
    }
    uint8_t *stored_nonce = block->bytes + offsetof(struct substitute, nonce);
    memcpy(stored_nonce, nonce, SEAL_NONCE_BYTES);
    seal_body(keys, &context, stored_nonce, block, SUBSTITUTE_NODE_BYTES, block,
              block->bytes + offsetof(struct substitute, tag));
}

enum status substitute_open_node(const struct seal_keys *keys, uint32_t level, uint32_t index,
                                 const struct disk_block_reference *reference, const uint8_t *block,
                                 union store_node *out)
{
    const struct seal_context original = seal_context_map_node(WORLD_NUMBER, level, index);
    if (seal_open_body(keys, &original, reference->nonce, block, sizeof *out, reference->tag,
                       out) == STATUS_OK) {
        return STATUS_OK;
    }
    const struct seal_context context = context_of(level, index, reference);
    if (seal_open_body(keys, &context, block + offsetof(struct substitute, nonce), block,
                       SUBSTITUTE_NODE_BYTES, block + offsetof(struct substitute, tag),
                       out) != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    memset(out->bytes + SUBSTITUTE_NODE_BYTES, 0, REST_BYTES);
    for (size_t at = 0; at < REST_WORDS && level > 1; at++) {
        memcpy(out->bytes + SUBSTITUTE_NODE_BYTES + at * sizeof(uint32_t), &out->nodes[at].reserved,
               sizeof(uint32_t));
        out->nodes[at].reserved = 0;
    }
    return STATUS_OK;
}
