/* The data of the reply to `agent disk-keys` (include/agent/agent.h): all that a reader of a node's
 * disk needs, and nothing that proves the node's identity. Secret. Fixed size, little-endian. */
#ifndef EIDOLON_AGENT_DISK_KEYS_H
#define EIDOLON_AGENT_DISK_KEYS_H

#include "include/disk/boot_ssh.h"
#include "include/disk/roster.h"

struct agent_disk_keys {
    struct boot_config config; /* its identity seed and its checksum are zeros */
    struct boot_ssh ssh;       /* the world's, whose memory has them too */
    uint64_t count;            /* of `keys`; 0: there is no roster */
    uint8_t keys[ROSTER_KEYS_MAX][32];
};

static_assert(sizeof(struct agent_disk_keys) == 4560, "layout of the agent's protocol");

#endif
