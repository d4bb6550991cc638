/* The format of a substitute: a map node that was rebuilt in the slot of a damaged one.
 *
 * A parent holds the nonce and tag of its child, which a rebuilt child cannot match: its own
 * children are in other slots. So a substitute carries its nonce and tag, and is sealed for the tag
 * that the parent holds. No parent changes, and every map that shares the slot is repaired at once.
 */
#ifndef EIDOLON_REPLICATE_SUBSTITUTE_H
#define EIDOLON_REPLICATE_SUBSTITUTE_H

#include <stddef.h>

#include "crypto/seal.h"
#include "replicate/store/store_format.h"

enum { SUBSTITUTE_NODE_BYTES = DISK_BLOCK_BYTES - SEAL_NONCE_BYTES - SEAL_TAG_BYTES };

struct substitute {
    /* The start of the node. The rest of a leaf is zeros, and that of an inner node is in the
     * `reserved` fields of its first references. */
    uint8_t cipher[SUBSTITUTE_NODE_BYTES];
    uint8_t nonce[SEAL_NONCE_BYTES];
    uint8_t tag[SEAL_TAG_BYTES];
};

static_assert(sizeof(struct substitute) == DISK_BLOCK_BYTES, "a substitute is a slot");
static_assert(offsetof(struct substitute, nonce) == 4056, "substitute layout");
static_assert(sizeof(struct store_page_reference) * STORE_FANOUT <= SUBSTITUTE_NODE_BYTES,
              "a leaf needs none of the rest");

/* Seal `node` into `block`, for the place and reference of the damaged node. `nonce` is fresh. */
void substitute_seal(const struct seal_keys *keys, uint32_t level, uint32_t index,
                     const struct disk_block_reference *reference, const union store_node *node,
                     const uint8_t nonce[SEAL_NONCE_BYTES], union store_node *block);
/* Verify and decrypt the block that `reference` names: the original node, or its substitute.
 * CORRUPT: it is neither, and *out is undefined. */
MUST_CHECK enum status substitute_open_node(const struct seal_keys *keys, uint32_t level,
                                            uint32_t index,
                                            const struct disk_block_reference *reference,
                                            const uint8_t *block, union store_node *out);

#endif
