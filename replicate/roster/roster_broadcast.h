/* Spreads a committed roster to nodes that have no link, perhaps because they lack a peer's key.
 *
 * Such a node announces its generation, and whoever has a later one answers with it in fragments.
 * Datagrams are authenticated with the cluster's first key, so a stranger's cost at most one hash
 * each. Removed nodes know that key: the caller must check the roster itself. */
#ifndef EIDOLON_REPLICATE_ROSTER_BROADCAST_H
#define EIDOLON_REPLICATE_ROSTER_BROADCAST_H

#include "crypto/seal.h"
#include "include/disk/roster.h"
#include "include/machine.h"

#define ROSTER_DATAGRAM_MAGIC 0x31524945u /* "EIR1" */

enum {
    ROSTER_FRAGMENT_BYTES = 512,
    ROSTER_FRAGMENTS = ROSTER_BYTES / ROSTER_FRAGMENT_BYTES,
    ROSTER_ANNOUNCEMENT = ROSTER_FRAGMENTS, /* in place of a fragment's number */
    ROSTER_ANNOUNCE_MS = 1000,
    ROSTER_PAUSE_MS = 500,     /* after an answer, and after a complete roster */
    ROSTER_ASSEMBLY_MS = 3000, /* without a fragment, until an earlier generation may take over */
};

struct roster_datagram {
    uint32_t magic;
    uint32_t fragment;
    uint64_t generation;
    uint8_t data[ROSTER_FRAGMENT_BYTES]; /* zeros in an announcement */
    uint8_t tag[SEAL_TAG_BYTES];         /* seal_members of everything before */
};

static_assert(sizeof(struct roster_datagram) == 544, "datagram layout");
static_assert(sizeof(struct roster_datagram) <= MACHINE_DATAGRAM_BYTES_MAX, "a datagram fits");

/* The caller sets the three pointers, which are borrowed, and zeroes the rest. */
struct roster_broadcast {
    const struct machine *machine;
    const struct seal_keys *keys;
    const struct roster *own; /* of generation 0 while there is none */
    uint64_t announce_due_ns, answer_due_ns, assemble_due_ns;
    uint64_t assembly_generation, assembly_expires_ns;
    uint32_t fragments; /* a bit for each that has arrived */
    struct roster assembly;
};

/* Announce the own generation, if that is due. */
void roster_broadcast_announce(struct roster_broadcast *broadcast);
/* When that is; UINT64_MAX: the machine cannot broadcast. */
uint64_t roster_broadcast_due_ns(const struct roster_broadcast *broadcast);

/* Handle any bytes. Returns an unchecked roster, valid until the next call, or NULL. */
const struct roster *roster_broadcast_receive(struct roster_broadcast *broadcast, const void *data,
                                              size_t bytes);

#endif
