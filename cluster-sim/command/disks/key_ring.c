#include "cluster-sim/command/disks/key_ring.h"

#include <string.h>

#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "crypto/roster.h"
#include "replicate/roster/roster_disk.h"

static void read_from_disk(struct roster *roster, const struct store_source *disk,
                           const struct boot_config *boot)
{
    struct roster_disk stored;
    struct seal_keys keys;
    for (uint64_t at = 0; at < DISK_ROSTER_COPIES; at++) {
        if (disk->read(disk->context, ROSTER_DISK_OFFSET + at * ROSTER_BYTES, &stored.copies[at],
                       ROSTER_BYTES) != STATUS_OK) {
            memset(&stored.copies[at], 0, ROSTER_BYTES);
        }
    }
    seal_keys_derive(&keys, boot->sealing_key, boot->cluster_id);
    if (!roster_disk_decode(&keys, &stored, roster)) {
        memset(roster, 0, sizeof *roster);
    }
    seal_keys_wipe(&keys);
}

/* Returns how many keys `roster` has, or 0 if it is invalid. */
static unsigned take_keys(struct key_ring *ring, const struct roster *roster,
                          const struct boot_config *boot)
{
    struct roster_draft draft;
    struct identity identity;
    roster_initial(&draft.head, boot, NULL);
    if (roster_check(roster, &draft.head) != NULL) {
        return 0;
    }
    identity_from_seed(&identity, boot->identity_seed);
    if (roster->head.key_count > ring->count &&
        (roster_open_as_node(roster, boot->node_number, &identity, &draft.secrets) == STATUS_OK ||
         (ssh_keys_read_owner(&identity) == 0 &&
          roster_open_as_admin(roster, &identity, &draft) == STATUS_OK))) {
        ring->count = roster->head.key_count;
        memcpy(ring->keys, draft.secrets.keys, sizeof ring->keys);
    }
    identity_wipe(&identity);
    explicit_bzero(&draft, sizeof draft);
    return roster->head.key_count;
}

bool key_ring_read(struct key_ring *ring, const struct store_source *disk,
                   const struct boot_config *boot)
{
    char path[NODE_PATH_BYTES];
    struct roster trailer;
    read_from_disk(&ring->on_disk, disk, boot);
    unsigned needed = take_keys(ring, &ring->on_disk, boot);
    if (disk_read_roster(node_path(path, boot->node_number, "boot.conf"), &trailer) == 0) {
        const unsigned count = take_keys(ring, &trailer, boot);
        needed = needed != 0 ? needed : count;
    }
    return needed <= 1 || ring->count >= needed;
}
