/* The rotated keys that a reader of a node's disk needs. They come from the roster on that disk, or
 * from the one in DIR if that has more. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_DISKS_KEY_RING_H
#define EIDOLON_COMMAND_DISKS_KEY_RING_H

#include "cluster-sim/command/disks/store_file.h"
#include "include/disk/roster.h"

/* Secret. */
struct key_ring {
    struct roster on_disk; /* generation 0: the disk has none */
    unsigned count;        /* 0: no roster could be decrypted */
    uint8_t keys[ROSTER_KEYS_MAX][SEAL_KEY_BYTES];
};

/* Add them to those that `ring` has. False: a roster has rotated keys that it lacks, and neither
 * the node's key nor DIR/ssh/owner decrypts them. */
MUST_CHECK bool key_ring_read(struct key_ring *ring, const struct store_source *disk,
                              const struct boot_config *boot);

#endif
