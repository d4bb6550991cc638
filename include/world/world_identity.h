/* Lets a program notice that its world was rewound, restored or cloned. The Linux layer, its
 * Python and the relay of object links include this file. */
#ifndef EIDOLON_WORLD_IDENTITY_H
#define EIDOLON_WORLD_IDENTITY_H

#include <assert.h>
#include <stdint.h>

/* prctl(WORLD_GET_IDENTITY, &identity). EINVAL: this is not a world. */
#define WORLD_GET_IDENTITY 0x45494449

struct world_identity {
    uint64_t history;    /* changes at each rewind and restore, and if it then loses grants */
    uint8_t cluster[16]; /* changes only in a clone; not secret */
};

static_assert(sizeof(struct world_identity) == 24, "the ABI");

/* The vDSO holds the history at this offset, for programs that cannot afford a system call. It is
 * current before any thread continues in a new history. */
#define WORLD_HISTORY_VDSO_OFFSET 0x8f8

#endif
