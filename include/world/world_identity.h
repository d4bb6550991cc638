/* Lets a program notice that its world was rewound, restored or cloned. The Linux layer and the
 * relay of object links include this file. */
#ifndef EIDOLON_WORLD_IDENTITY_H
#define EIDOLON_WORLD_IDENTITY_H

#include <assert.h>
#include <stdint.h>

/* prctl(WORLD_GET_IDENTITY, &identity). EINVAL: this is not a world. */
#define WORLD_GET_IDENTITY 0x45494449

struct world_identity {
    uint64_t history;    /* changes at each rewind and restore */
    uint8_t cluster[16]; /* changes only in a clone; not secret */
};

static_assert(sizeof(struct world_identity) == 24, "the ABI");

#endif
