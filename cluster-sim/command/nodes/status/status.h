/* The state of a cluster: asked of every node over its management port at the same time, then judged (judge.h).
 *
 * A node that is down or silent is listed like any other, with the reason in words. Nodes are asked through the background process, or
 * directly when there is none. */
#ifndef EIDOLON_COMMAND_STATUS_H
#define EIDOLON_COMMAND_STATUS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/confinement.h"
#include "cluster-sim/command/nodes/status/past.h"
#include "cluster-sim/command/nodes/status/roster.h"
#include "cluster-sim/command/nodes/status/store.h"
#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/follow_report.h"
#include "cluster-sim/command/state/host_space.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "include/abi/abi.h"
#include "include/agent/operation.h"
#include "include/condition.h"
#include "replicate/agent/kernel_slot.h"

enum cluster_state { CLUSTER_OK, CLUSTER_DEGRADED, CLUSTER_NO_QUORUM, CLUSTER_STOPPED };
enum node_state { NODE_DOWN, NODE_JOINING, NODE_UP };

/* What a node needs before it is well again; status_advice.c has the words. */
enum node_need {
    NEED_NOTHING,
    NEED_TIME,         /* it catches up, or reads its disk */
    NEED_LOOK,         /* `reason` is all that is known */
    NEED_DEPLOY,       /* nobody has ever heard of it */
    NEED_HOST,         /* its host's agent does not answer */
    NEED_START,
    NEED_ANSWER,       /* it runs, and says nothing */
    NEED_DISK_MENDED,  /* reads or writes failed */
    NEED_DISK_FASTER,  /* slow, silent or refusing; the node still takes part */
    NEED_PROCESSOR,    /* its own cannot run what this cluster's world runs */
    NEED_FEATURES,     /* its processor lacks some that the world has seen; it stores and votes */
    NEED_RELEASE,      /* another release wrote its disk, which is whole */
    NEED_OWN_DISK,     /* the disk is another one, or cut short */
    NEED_REPAIR,       /* the disk is damaged */
    NEED_WORLD,        /* the disk of a cluster's only node is blank */
    NEED_REMOVAL,      /* it is leaving */
    NEED_KEY,          /* the roster lacks the key that it runs with */
    NODE_NEEDS,
};

enum { STATUS_WORD_BYTES = 32, STATUS_REASON_BYTES = 320 };

struct node_peer {
    bool known;
    bool link;
    bool is_voter;
    bool is_unmatched;                       /* from a leader: the peer's match index is still 0 */
    bool behind_known;                       /* it leads, and tells how far the peer is behind */
    uint64_t behind_ms;
    uint64_t silent_ms;                      /* since it was heard, or since this node's start */
};

struct world_notice {                        /* struct abi_notice, as its node tells it: printable */
    bool overdue;
    char text[ABI_NOTICE_TEXT_BYTES + 1];
};

struct world_health {                        /* include/agent/management.h, `health` */
    char isolation[STATUS_WORD_BYTES];       /* empty: it does not run the world */
    uint64_t stalled_ms, damaged_ms;
    char exhausted[STATUS_REASON_BYTES];     /* empty: nothing */
    uint64_t objects_lost_ms, objects_point; /* objects/session/notices.h; 0: none */
    uint64_t servers_lost_ms, servers_point;
    bool objects_upgrading;
    uint64_t throttled_pid;                  /* 0: none */
    char throttled[STATUS_WORD_BYTES];
};

struct condition {
    char text[CONDITION_TEXT_BYTES];         /* what is wrong; empty: nothing */
    const char *first_step;                  /* a line before the advice of its kind, or NULL */
    uint64_t number;                         /* for NUMBER in the advice */
};

/* The lines `kernel` and `watchdog` of include/agent/agent.h. Empty: not reported. */
struct node_kernel {
    char hash[KERNEL_HASH_TEXT_BYTES], next[KERNEL_HASH_TEXT_BYTES], failed[KERNEL_HASH_TEXT_BYTES];
    bool is_trial;
    char watchdog[STATUS_WORD_BYTES], watchdog_device[STATUS_WORD_BYTES];
};

struct node_status {
    enum node_state state;
    enum node_need need;
    pid_t pid;                               /* 0: no QEMU */
    bool host_silent;                        /* of a cluster on hosts: the agent did not answer, so no one knows whether QEMU runs */
    bool host_refuses;                       /* ... as its key or ours is not the expected one */
    bool never_seen;                         /* ... nor did any agent ever tell of the node */
    bool is_replaced;                        /* ... since `recover` gave it a blank disk */
    bool stays_down;                         /* its agent was told to stop it */
    bool bundle_waits;                       /* on its host: `recover` or `world renew` has not finished */
    uint64_t bundle_left_mib;                /* that its built-in agent still has to copy */
    enum machine_kind machine;               /* as remembered, if its agent is silent */
    bool awaits_first_disk;                  /* first_disk.h */
    bool unknown;                            /* nobody tells of the node: `state` says down */
    char absence[STATUS_REASON_BYTES];       /* why there is no QEMU, or no answer */
    bool answered;                           /* its management port did; what follows is then set */
    char release[STATUS_WORD_BYTES];
    bool is_finalized;                       /* include/agent/management.h, `formats` */
    char reason[STATUS_REASON_BYTES];        /* why it is not well; empty if it is */
    char lacks[STATUS_WORD_BYTES];           /* include/agent/management.h, `processor`; empty: nothing */
    uint64_t cpu_features;                   /* of that line */
    char missing_features[STATUS_REASON_BYTES]; /* the same, `features` */
    char role[STATUS_WORD_BYTES];
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t last_index;
    uint64_t leader;                         /* node number, 0: knows none */
    bool voter;
    bool majority;
    char incarnation[STATUS_WORD_BYTES];
    uint64_t boot, uptime_ms;
    char disk_state[STATUS_WORD_BYTES];
    char time_source[STATUS_WORD_BYTES]; /* include/agent/management.h; empty: as above */
    uint64_t cores_configured, cores_online; /* 0: not reported, so one */
    char accelerator[STATUS_WORD_BYTES];     /* include/agent/management.h; empty: not reported */
    char timers_cause[STATUS_WORD_BYTES];    /* the same */
    uint64_t election_timeout_ms;
    char reach[STATUS_WORD_BYTES]; /* as hosts_reach_text; empty: it is always online */
    char vlan[STATUS_WORD_BYTES]; /* as hosts_vlan_text; empty: the node can have none */
    char time_server[STATUS_WORD_BYTES]; /* `-`: it has none */
    char time_refusal[STATUS_WORD_BYTES];
    char disk_health[STATUS_WORD_BYTES];     /* include/agent/management.h; empty: its disk is not ok */
    uint64_t disk_takes_us;
    uint64_t disk_others_us;
    bool tells_behind;                       /* include/agent/management.h, `behind`; no: its disk is not ok */
    uint64_t own_behind_ms, disk_behind_ms;
    char start[STATUS_WORD_BYTES];
    uint64_t start_done, start_all;
    bool behind_known;                       /* by itself, or by the leader */
    uint64_t behind_ms;                      /* how old the newest state is that it has; 0: it has everything */
    struct node_peer peers[COMMAND_NODES_MAX + 1];
    char world_name[STATUS_WORD_BYTES];
    char world_state[STATUS_WORD_BYTES];
    bool world_host;
    uint64_t world_epoch;
    uint64_t world_committed;
    uint64_t world_resumed;
    char world_digest[STATUS_WORD_BYTES];
    char world_reason[STATUS_REASON_BYTES];
    char move_state[STATUS_WORD_BYTES];
    uint64_t move_stopped_us;
    char move_reason[STATUS_REASON_BYTES];
    char last_words[STATUS_REASON_BYTES];
    struct roster_report roster;
    bool is_spare;                           /* status_spares; it can be NODE_UP without a vote */
    struct node_past past;
    struct node_store store;
    struct node_kernel kernel;
    struct host_space space;
    struct confinement_gaps unconfined;
    struct world_health health;
    struct condition conditions[CONDITION_KINDS];
    unsigned notice_count;
    struct world_notice notices[ABI_NOTICES_MAX];
};

/* Does it have a built-in agent? */
static inline bool node_is_bare_metal(const struct node_status *node)
{
    return node->machine != MACHINE_HOSTED;
}

struct cluster_status {
    unsigned only;                           /* the one node that can be told of, on its host (agent/node_status.h); 0: all */
    enum cluster_state state;
    bool background_alive;                   /* the background process answers */
    bool background_runs;                    /* ... or its process is there at least */
    struct system_look system;               /* of a world of Linux programs, when it was asked */
    unsigned attach_port;                    /* of 127.0.0.1, for the world's terminal; 0: none */
    unsigned ssh_port;                       /* the same for ssh */
    unsigned world_sender;                   /* the node of the world's last frame; 0: unknown */
    char faults[COMMAND_FAULTS_BYTES];           /* cuts in words; empty: none */
    bool undeployed;                         /* no node was ever seen, nor does the world answer */
    uint64_t backup_ms;                      /* when the last backup was made, since 1970; 0: nobody knows of one */
    struct follow_report follow;
    bool may_have_repository;                /* a backup was incremental, or of an unknown kind */
    bool blind;                              /* too few agents answer to see a majority */
    bool world_answers;                      /* ... and does, so there is a majority */
    unsigned leader;                         /* node that leads a majority; 0: none */
    unsigned host;                           /* node that runs the world; 0: none */
    char world_state[STATUS_WORD_BYTES];
    char world_reason[STATUS_REASON_BYTES];
    struct agent_operation operation;        /* status_operation_derive */
    struct node_status nodes[COMMAND_NODES_MAX + 1];   /* [node number] */
};

/* Ask and judge; takes at most COMMAND_STATUS_DEADLINE_MS longer than the slowest node that answers, and twice that if agents are silent.
 * Prints nothing. */
void status_collect(const struct cluster *cluster, struct cluster_status *status);

/* Take a node's answer to `status`, without judging it. */
void status_take_answer(struct node_status *node, const char *answer);

/* Fills in only what the background process knows. */
void status_ask_background(struct cluster_status *status);

/* The exit code that stands for the state. A stopped cluster has no quorum. */
enum outcome status_outcome(const struct cluster_status *status);

const char *cluster_state_name(enum cluster_state state);
const char *node_state_name(enum node_state state);
/* The same for people: a node of which nobody tells is `unknown`. */
const char *node_state_shown(const struct node_status *node);

/* Collect until the world is there, at most COMMAND_ELECTION_WAIT_MS, or until clock_ms() is `deadline_ms` (0: none), and only while a majority of nodes runs at
 * all: in the middle of a takeover no node leads. Then as status_require_world. */
MUST_CHECK enum outcome status_await_world(const struct cluster *cluster, struct cluster_status *status, const char *what, uint64_t deadline_ms);

/* The same for who needs the world alone: only `attach_port` of the status is sure to be set. A
 * cluster on hosts is not asked while its world answers, as one host that is silent would keep
 * everybody waiting. Of a local cluster, only the leader is asked if the switch knows it. */
MUST_CHECK enum outcome status_reach_world(const struct cluster *cluster,
                                           struct cluster_status *status, const char *what,
                                           uint64_t deadline_ms);

/* The world is needed for `what` and is not there: say why and what to do. Returns the outcome; OK if it is there. */
MUST_CHECK enum outcome status_require_world(const struct cluster *cluster, const struct cluster_status *status, const char *what);

/* Is there a quorum, but no node in it whose processor can run the world? */
bool status_lacks_features(const struct cluster *cluster, const struct cluster_status *status);

/* Is the world stopped, so that waiting for it is useless? A new leader that is still applying its
 * log reports a past state, which a reset or a rewind may have ended. */
bool status_stays_stopped(const struct cluster_status *status);

/* Does the world wait, because another machine has its address? */
bool status_lacks_address(const struct cluster_status *status);

/* Does the world wait for a block that no disk can read? The state is then NO_QUORUM, as nothing
 * can be committed, although there is a leader. */
bool status_is_blocked(const struct cluster_status *status);
/* Has `restore --take-over` suspended the world? */
bool status_is_taken_over(const struct cluster_status *status);

/* Does the cluster wait for a world of an earlier release's kind, which its nodes cannot bear? */
static inline bool status_needs_new_world(const struct cluster *cluster,
                                          const struct cluster_status *status)
{
    return cluster->world_program == BOOT_WORLD_PYTHON &&
           strstr(status->world_reason, MANAGEMENT_NO_PROGRAM) != NULL;
}

#endif
