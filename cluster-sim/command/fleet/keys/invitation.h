/* An invitation: the file from which `eidolon admin join` builds a new administrator's directory.
 * Its only secrets are those of the roster, which needs an administrator's or a node's key. */
#ifndef EIDOLON_COMMAND_FLEET_KEYS_INVITATION_H
#define EIDOLON_COMMAND_FLEET_KEYS_INVITATION_H

#include "cluster-sim/command/fleet/keys/directory.h"

#define INVITATION_HEADING "eidolon-invitation 1\n"

struct invitation {
    char heading[24];
    char cluster[8192];        /* DIR/cluster; both texts are padded with zeros */
    struct node_module module; /* with zeros for its key, its seeds and their checksums */
    uint8_t signer[32];        /* an administrator of that roster */
    uint8_t signature[64];     /* of everything before */
};

static_assert(sizeof(struct invitation) == 16504 + sizeof(struct boot_owner_module), "no padding");

/* Write one for DIR's roster to `path`. FAILED: reported. */
MUST_CHECK enum outcome invitation_write(const struct cluster *cluster, const char *path);

/* Is `path` free, or an earlier invitation? */
bool invitation_may_replace(const char *path);

#endif
