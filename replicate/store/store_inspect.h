/* What tests and the simulator need to see of a page store, to check it on their own. */
#ifndef EIDOLON_REPLICATE_STORE_INSPECT_H
#define EIDOLON_REPLICATE_STORE_INSPECT_H

#include "replicate/store/store.h"

enum store_role {
    STORE_ROLE_CHECKPOINT,
    STORE_ROLE_BASE,
    STORE_ROLE_PIN,
    STORE_ROLE_PART,
    STORE_ROLE_WORK, /* loaded, or built upon */
    STORE_ROLE_RESTORE_POINT,
    STORE_ROLE_DROPPED,
};

/* A map whose slots are in use (replicate/store/store_format.h). */
struct store_holder {
    enum store_role role;
    uint32_t moment; /* its number */
    uint32_t levels; /* 0: the image is empty */
    uint32_t cursor; /* it no longer holds pages below this, nor nodes whose pages are all below */
    struct disk_block_reference root;
};

/* The holder number `at`, from 0. False: there are no more. */
bool store_holder(const struct store *store, uint32_t at, struct store_holder *out);

enum store_head {
    STORE_HEAD_RECORD,
    STORE_HEAD_TABLE,
    STORE_HEAD_RESTORE_POINT,
    STORE_HEAD_LEDGER
};
/* Calls `each` for the blocks of the current superblock that belong to no map. */
void store_heads(const struct store *store,
                 void (*each)(void *user, enum store_head kind, uint32_t slot), void *user);

/* While store_idle, the *owned* slots are those of the holders, and more only if store_leaks. No
 * owned slot and no head is free. */
bool store_slot_owned(const struct store *store, uint32_t slot);
bool store_slot_free(const struct store *store, uint32_t slot);
uint32_t store_owned_slots(const struct store *store);
uint32_t store_free_slots(const struct store *store);
bool store_leaks(const struct store *store);
uint64_t store_slot_offset(const struct store *store, uint32_t slot);

#endif
