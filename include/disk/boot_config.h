/* The boot configuration of one node: who it is, who its peers are, and the keys.
 *
 * Written by `eidolon create`, one file for each node, and handed to the kernel by the boot loader as its first module (PVH module 0).
 * Of it only the time server changes during a cluster's life. It holds secrets (this node's identity key, the cluster's sealing key): it is never written
 * to the node's disk. Fixed size, little-endian. The kernel checks everything before it uses anything. */
#ifndef EIDOLON_BOOT_CONFIG_H
#define EIDOLON_BOOT_CONFIG_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/abi.h"

#define BOOT_CONFIG_MAGIC 0x544f4f424e444945ull /* "EIDNBOOT" */
#define BOOT_CONFIG_VERSION 1u
#define BOOT_CONFIG_NODES_MAX 5u

/* Which program the cluster's worlds are born of. A kernel that does not have it gives birth to none. */
enum boot_world_program {
    BOOT_WORLD_PYTHON = 0,          /* of earlier releases: such worlds go on, none is born */
    BOOT_WORLD_LINUX = 1,           /* answers the system calls of Linux programs */
};

/* The instructions that programs of the cluster's worlds may use, as the x86-64 psABI names them. */
enum boot_cpu_level { BOOT_CPU_V2 = 0, BOOT_CPU_V3 = 1 };

struct boot_config {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;                 /* sizeof(struct boot_config) */
    uint8_t cluster_id[16];
    uint32_t node_number;           /* 1..node_count */
    uint32_t node_count;            /* 1, 3 or 5 */
    uint64_t world_memory_bytes;    /* multiple of 1 MiB, 16 MiB..boot_config_world_bytes_max */
    uint32_t heartbeat_ms;          /* 10..1000 */
    uint32_t election_timeout_ms;   /* 30..10000, at least 3 * heartbeat_ms */
    uint8_t sealing_key[32];
    uint8_t identity_seed[32];      /* Ed25519 seed of this node */
    uint8_t identities[5][32];      /* Ed25519 public keys of nodes 1..5 */
    uint8_t node_addresses[5][4];   /* IPv4 */
    uint8_t node_macs[5][6];
    uint8_t netmask[4];
    uint8_t gateway[4];
    uint8_t world_address[4];
    uint8_t world_mac[6];
    uint8_t timers_fixed : 4;       /* 1: heartbeat and election timeout do not adapt */
    /* The cluster's cores less one, in the upper half of that byte. */
    uint8_t extra_cores : 4;
    uint8_t time_server[4];         /* IPv4 */
    uint8_t time_server_port[2];    /* little-endian; 0: there is none */
    uint8_t world_program;          /* enum boot_world_program */
    uint8_t cpu_level;              /* enum boot_cpu_level */
    uint8_t program_mib[3];         /* little-endian: ABI_PAGING_PROGRAM_MIB */
    uint64_t checksum;              /* hash64(BOOT_CONFIG_MAGIC, everything before this field) */
};

/* What the timers are unless somebody sets them. */
#define BOOT_CONFIG_HEARTBEAT_MS 50u
#define BOOT_CONFIG_ELECTION_TIMEOUT_MS 200u

/* On the kernel's command line: the node competes for its host's cores, and may stall. */
#define BOOT_SHARED_HOST "host=shared"

/* May the nodes use faster timers where what they measure allows it (consensus/timers.h)? Not where somebody has set them. */
static inline bool boot_config_adapts(const struct boot_config *config)
{
    return config->timers_fixed == 0 && config->heartbeat_ms == BOOT_CONFIG_HEARTBEAT_MS &&
           config->election_timeout_ms == BOOT_CONFIG_ELECTION_TIMEOUT_MS;
}

/* The most memory that a world of that program can have. */
static inline uint64_t boot_config_world_bytes_max(unsigned world_program)
{
    return world_program == BOOT_WORLD_PYTHON ? ABI_WORLD_BYTES_MAX_OLDEST : ABI_WORLD_BYTES_MAX;
}

static inline uint32_t boot_config_program_mib(const struct boot_config *config)
{
    const uint8_t *bytes = config->program_mib;
    return bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16;
}

/* The cluster's setting, 1 to ABI_CORES_MAX. A node's machine may have more or fewer. */
static inline unsigned boot_config_cores(const struct boot_config *config)
{
    return config->extra_cores + 1u;
}

static inline void boot_config_set_cores(struct boot_config *config, unsigned cores)
{
    config->extra_cores = (cores - 1) & 0xfu;
}

/* The ABI version of the cluster's worlds that run programs. */
static inline uint32_t boot_config_abi(const struct boot_config *config)
{
    return config->cpu_level == BOOT_CPU_V3 ? ABI_VERSION_AVX : ABI_VERSION_PROGRAMS;
}

static_assert(sizeof(struct boot_config) == 368, "boot configuration layout");
static_assert(offsetof(struct boot_config, world_program) == 355, "a byte that was zero");
static_assert(offsetof(struct boot_config, checksum) == 360, "boot configuration layout");

#endif
