/* Gives the world its ssh host key and its administrators (include/abi/admins.h).
 *
 * They come from the roster, or else from the boot module. They are written at every resume, so
 * neither a failover nor a rewind brings a revoked key back. */
#ifndef EIDOLON_REPLICATE_WORLD_KEYS_H
#define EIDOLON_REPLICATE_WORLD_KEYS_H

#include "include/abi/admins.h"

struct roster_head;
struct world;

struct world_keys {
    struct abi_admins admins; /* the roster's; count 0: there is none */
    uint8_t host_seed[ABI_KEY_BYTES];
    bool is_due; /* the world has not got them yet */
};

/* Copy the keys of a committed roster. A running world gets them before its next frame. */
void world_set_roster(struct world *world, const struct roster_head *head,
                      const uint8_t host_seed[ABI_KEY_BYTES]);

/* --- For replicate/world --- */

/* Update the ABI page. The open epoch must have room. */
void world_keys_write(struct world *world);

/* That, if it is due. False: there is no room yet. */
bool world_keys_deliver(struct world *world);

#endif
