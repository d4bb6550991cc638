/* Changing rosters. All five machines exist then, and `--nodes` says how many are installed first.
 *
 *   roster_operator.c   signs and submits rosters, and installs the machines that they name
 *   roster_scenarios.c  chooses the changes, and aims faults at them
 *   roster_checks.c     the invariant ROSTER
 *   witness.c           the invariant WITNESS, and its scenarios */
#ifndef EIDOLON_CLUSTER_SIM_ROSTERS_H
#define EIDOLON_CLUSTER_SIM_ROSTERS_H

#include "crypto/roster.h"
#include "include/disk/boot_ssh.h"

struct sim;
struct sim_node;

enum { SIM_COMMANDS = 2 };

enum sim_signer {
    SIM_SIGNER_ADMIN,
    SIM_SIGNER_NODES,   /* the draft's administrator, endorsed by a majority */
    SIM_SIGNER_REVOKED, /* the previous administrator, endorsed by a minority: never valid */
};

/* Of each machine. */
struct sim_member {
    bool is_absent; /* nothing is installed, so it does not boot */
    bool is_new;    /* it has yet to be admitted, under an id of its choice */
    bool is_stolen; /* it ignores broadcasts, and forges its successor's MAC address */
    uint64_t install_ns;
    struct roster trailer; /* of its boot module; generation 0: none */
    uint8_t peer_macs[ROSTER_NODES_MAX][6];
    uint64_t generation; /* that it used last */
    uint64_t checked_change, checked_entry;
};

struct sim_rosters {
    bool are_used;
    bool keeps_three; /* no roster of this run has a sole voter */
    struct boot_ssh ssh;
    struct roster newest;      /* that is committed */
    struct roster_draft draft; /* the same, decrypted; also at generation 0 */
    uint64_t *checksums;       /* by generation */
    size_t checksum_count;
    struct roster proposals[SIM_COMMANDS]; /* generation 0: that command does not run */
    uint64_t admin_generation;             /* that changed the administrator last */
    uint64_t risky_generation;             /* the last for which a proposal lowers redundancy */
    struct seal_keys old_keys;             /* all but the newest */
    uint64_t rotated_ns, rotated_index;

    /* Raft's newest committed configuration. */
    uint64_t configuration_index, ids[ROSTER_NODES_MAX + 1];
    node_set voters;

    bool aims;       /* at the next leader that changes the voters */
    unsigned victim; /* that leader */
    unsigned changes, installs, new_keys, refusals, swaps, interruptions;
};

/* --- roster_operator.c --- */
/* Call when the machines exist, before any boots. */
void sim_rosters_start(struct sim *sim);
/* Before a boot, its agent may have put the newest roster into the boot module. */
void sim_roster_refresh(struct sim_node *node);
/* Call between node_create and node_start. */
void sim_roster_attach(struct sim_node *node);
/* Those that must take part: the roster's voters and spares, and whoever still votes. */
node_set sim_members(const struct sim *sim);
/* Is the machine installed with the key that the newest roster has for its number? */
bool sim_has_key(const struct sim_node *node);
/* With a new MAC address the operator installs a blank machine; otherwise the disk stays. */
void sim_draft_new_key(struct sim *sim, struct roster_draft *draft, unsigned node,
                       bool has_new_mac);
void sim_draft_next_admin(struct roster_draft *draft);
/* Submit `draft` as the next generation until it is decided, in place of what `command` did.
 * False: an operator would not, with a damaged disk or while a node lacks the administrator. */
bool sim_roster_propose(struct sim *sim, unsigned command, const struct roster_draft *draft,
                        enum sim_signer signer);
void sim_roster_committed(struct sim *sim, const struct roster *roster);
/* Would one damaged disk be a minority, whatever is under way? */
bool sim_rosters_allow_damage(const struct sim *sim);

/* --- roster_scenarios.c --- */
/* The roster is reached, and all its nodes are up to date. */
bool sim_rosters_are_healthy(struct sim *sim);
void sim_rosters_run(struct sim *sim);
/* This leader has just appended a change of the voters. */
void sim_rosters_aim(struct sim_node *node);
void sim_rosters_print(const struct sim *sim);

/* --- roster_checks.c --- */
void sim_check_roster(struct sim_node *node);
void sim_roster_require(struct sim_node *node, bool holds, const char *otherwise);

/* --- witness.c --- */
/* Call when `node` resumes the world, also for a dry run. */
void sim_check_witness(struct sim_node *node);
void sim_witness_run(struct sim *sim);
void sim_witness_faults_run(struct sim *sim);

#endif
