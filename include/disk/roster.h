/* The roster: a cluster's wanted members, its administrators and its keys, signed as a whole.
 *
 * The Raft log decides which roster each generation has. Once committed, a roster may travel by any
 * path: anybody may read it, and a receiver checks it against the one that it has
 * (crypto/roster.h). Generation 0 is never stored: it is what the boot configuration says.
 * Fixed size, little-endian. */
#ifndef EIDOLON_ROSTER_H
#define EIDOLON_ROSTER_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "include/disk/boot_config.h"
#include "include/node_set.h"

#define ROSTER_MAGIC 0x54534f524e444945ull /* "EIDNROST" */

enum {
    ROSTER_VERSION = 1,
    ROSTER_BYTES = 8192,
    ROSTER_NODES_MAX = BOOT_CONFIG_NODES_MAX,
    ROSTER_ADMINS_MAX = 8,
    ROSTER_ADMIN_NAME_BYTES = 32,
    ROSTER_KEYS_MAX = 128,
    ROSTER_SETTINGS_BYTES = 2016,
    ROSTER_SPARE_AFTER_S = 60, /* the default */
    ROSTER_SPARE_AFTER_S_MAX = 7 * 24 * 3600,
};

/* The number of ROSTER_VOTER nodes is how many are to vote: 1, 3 or 5. A spare can exchange places
 * with one of them without a new roster, so only Raft's configuration says who votes now. */
enum roster_role {
    ROSTER_NONE, /* the number is free, and the entry is zeros */
    ROSTER_VOTER,
    ROSTER_SPARE,
    ROSTER_LEAVING, /* it keeps its links while the leader takes it out of the configuration */
};

/* A node with ROSTER_LEAD_NEVER is a witness: it stores everything, and never resumes the world. */
enum roster_lead { ROSTER_LEAD_ANY, ROSTER_LEAD_PREFER, ROSTER_LEAD_AVOID, ROSTER_LEAD_NEVER };

static inline const char *roster_lead_name(enum roster_lead lead)
{
    static const char *const names[] = {"any", "prefer", "avoid", "never"};
    return names[lead];
}

struct roster_node {
    uint8_t key[32]; /* Ed25519 */
    uint8_t mac[6];
    uint8_t role; /* enum roster_role */
    uint8_t lead; /* enum roster_lead */
};

struct roster_admin {
    uint8_t key[32];                    /* Ed25519 */
    char name[ROSTER_ADMIN_NAME_BYTES]; /* padded with zeros; empty: the entry is free */
};

struct roster_head {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes; /* ROSTER_BYTES */
    uint8_t cluster_id[16];
    uint8_t lineage[16]; /* a hash of the first key, as `recover` keeps the cluster's id */
    uint64_t generation;
    uint32_t key_count;                         /* from 1 */
    uint32_t spare_after_s;                     /* a voter's silence until a spare replaces it */
    struct roster_node nodes[ROSTER_NODES_MAX]; /* node 1 first */
    struct roster_admin admins[ROSTER_ADMINS_MAX];
};

/* What members and administrators can decrypt. */
struct roster_secrets {
    uint8_t keys[ROSTER_KEYS_MAX][32]; /* the first is that of the boot configuration */
    uint8_t ssh_host_seed[32];
    char settings[ROSTER_SETTINGS_BYTES]; /* the command's text; no kernel reads it */
};

/* What only administrators can decrypt: the nodes' identity seeds. Zeros: not known. */
struct roster_seeds {
    uint8_t of[ROSTER_NODES_MAX][32];
};

/* A key for one of those two parts, encrypted to one recipient. */
struct roster_box {
    uint8_t cipher[32], tag[16];
};

struct roster {
    struct roster_head head;
    uint8_t ephemeral[32]; /* X25519, for all boxes */
    struct roster_box node_boxes[ROSTER_NODES_MAX], admin_boxes[ROSTER_ADMINS_MAX];
    uint8_t secrets[sizeof(struct roster_secrets)], secrets_tag[16];
    uint8_t seeds[sizeof(struct roster_seeds)], seeds_tag[16];
    uint8_t signer[32];
    uint8_t signature[64];                      /* of everything before */
    uint8_t endorsements[ROSTER_NODES_MAX][64]; /* the same by nodes, or zeros */
    uint64_t checksum;                          /* hash64(ROSTER_MAGIC, everything before) */
};

static_assert(sizeof(struct roster_head) == 776, "roster layout");
static_assert(sizeof(struct roster) == ROSTER_BYTES, "roster layout");

static inline node_set roster_with_role(const struct roster_head *head, enum roster_role role)
{
    node_set set = 0;
    for (unsigned node = 1; node <= ROSTER_NODES_MAX; node++) {
        set |= head->nodes[node - 1].role == role ? node_set_of(node) : 0;
    }
    return set;
}

static inline node_set roster_with_lead(const struct roster_head *head, enum roster_lead lead)
{
    node_set set = 0;
    for (unsigned node = 1; node <= ROSTER_NODES_MAX; node++) {
        set |= head->nodes[node - 1].lead == lead ? node_set_of(node) : 0;
    }
    return set;
}

static inline node_set roster_witnesses(const struct roster_head *head)
{
    return roster_with_lead(head, ROSTER_LEAD_NEVER);
}

/* All that have a key, including those that are leaving. */
static inline node_set roster_members(const struct roster_head *head)
{
    return node_set_up_to(ROSTER_NODES_MAX) & ~roster_with_role(head, ROSTER_NONE);
}

/* Voters and spares. */
static inline node_set roster_staying(const struct roster_head *head)
{
    return roster_with_role(head, ROSTER_VOTER) | roster_with_role(head, ROSTER_SPARE);
}

/* The administrator with this key, or NULL. */
static inline const struct roster_admin *roster_find_admin(const struct roster_head *head,
                                                           const uint8_t key[32])
{
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        const struct roster_admin *admin = &head->admins[at];
        if (admin->name[0] != '\0' && memcmp(admin->key, key, sizeof admin->key) == 0) {
            return admin;
        }
    }
    return NULL;
}

/* A boot module may end with a committed roster. The length of the parts before it. */
static inline size_t roster_module_offset(size_t module_bytes)
{
    return module_bytes > ROSTER_BYTES ? module_bytes - ROSTER_BYTES : module_bytes;
}

#endif
