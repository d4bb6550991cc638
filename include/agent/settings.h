/* The record of `agent settings` and `agent configure` (include/agent/agent.h): what a node gets at
 * its next start. Fixed size, little-endian.
 *
 * The world's address, the network, the timers and the time server are *shared*: all nodes have the
 * same. `network.revision` orders their changes, and those of the sizes. It is part of the boot
 * configuration, so bundles and boot media carry it too. */
#ifndef EIDOLON_AGENT_SETTINGS_H
#define EIDOLON_AGENT_SETTINGS_H

#include <assert.h>
#include <stdint.h>

#include "include/disk/boot_network.h"

struct time_server {
    uint8_t address[4];
    uint16_t port; /* 0: there is none */
};

struct agent_settings {
    uint32_t world_mib, program_mib, disk_mib, cores; /* the sizes; see `resizes` */
    /* These cannot be configured. */
    uint16_t needs_restart; /* 1: the node runs with other settings */
    uint16_t host_cores;    /* 0 on bare metal */
    uint8_t key[32];        /* the node's public key */

    uint32_t memory_mib;  /* 0 on bare metal */
    uint32_t cores_limit; /* 0: none, as always on bare metal */
    uint8_t world_address[4];
    struct boot_network network; /* a change of shared settings needs a higher `revision` */
    /* Reads as zeros, which change nothing. The agent stores it. Once a committed roster has its
     * key, the agent takes that identity, and restarts the node with the same disk. */
    uint8_t next_seed[32];

    /* As in struct boot_config. */
    uint32_t heartbeat_ms;
    uint32_t election_timeout_ms;
    uint16_t timers_fixed;
    struct time_server time_server;
    uint8_t accel;         /* 1 + the host's enum accel; 0 on bare metal. Set only by a bundle */
    uint8_t cpu_level;     /* enum boot_cpu_level; one of the sizes */
    uint8_t cpu_level_max; /* what the node's machine offers */
    uint8_t lacks_sizes;   /* 1: the node is down, or runs with other sizes, memory or cores */

    /* These read as 0, and qualify a change. */
    uint8_t is_dry_run; /* 1: only check it. On bare metal, `memory_mib` is then the least RAM */
    /* 1: give the stopped node these sizes, and no other shared settings. The world, the disk and
     * the CPU level never shrink. A disk that cannot grow in place is erased. */
    uint8_t resizes;
    uint8_t reserved[74];
};

/* The seeds that an agent has stored, the latest first; the rest is zeros. Each administrator may
 * have sent one, and any of their rosters may win. Part of a disk format. */
enum { AGENT_SEEDS_MAX = 8 };
struct agent_seeds {
    uint8_t of[AGENT_SEEDS_MAX][32];
};

/* A compare-and-swap: it applies only if the node's settings are still `read`. */
struct agent_change {
    struct agent_settings read, wanted;
};

static_assert(sizeof(struct agent_settings) == 256, "layout of the agent's protocol");

#endif
