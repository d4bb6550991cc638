#include "cluster-sim/command/nodes/status/judge.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/status/behind.h"
#include "cluster-sim/command/nodes/status/leaders.h"
#include "include/agent/management.h"

/* --- One node --- */

/* Which words a disk that keeps its node out has for that: include/agent/management.h. */
static enum node_need need_of_disk(const struct cluster *cluster, const struct node_status *node)
{
    if (strcmp(node->disk_state, "failed") == 0) {
        return NEED_DISK_MENDED;
    }
    if (strcmp(node->disk_state, "corrupt") == 0) {
        return NEED_REPAIR;
    }
    if (strcmp(node->disk_state, "blank") == 0 && cluster_size(cluster) == 1) {
        return NEED_WORLD;
    }
    if (strstr(node->reason, "give the node more") != NULL) {
        return NEED_LOOK; /* the reason says what to do */
    }
    /* Every release has that word where it does not know what stands on the disk, and in no other
     * reason. */
    return strcmp(node->disk_state, "foreign") == 0 && strstr(node->reason, "version") != NULL
               ? NEED_RELEASE
               : NEED_OWN_DISK;
}

/* After a start a node reads its image and its log: then the disk has no time for anything else. */
static bool reads_its_disk(const struct node_status *node)
{
    return strcmp(node->world_state, "filling") == 0 ||
           node->last_index > node->applied_index + COMMAND_ENTRIES_BEHIND;
}

/* Check that an active node's disk responds in time. Only with a quorum can a slow disk be
 * distinguished from one that is being read. */
static void judge_disk_health(struct node_status *node, bool quorum)
{
    if (strcmp(node->disk_health, "slow") == 0 && !reads_its_disk(node) && quorum) {
        (void)snprintf(node->reason, sizeof node->reason,
                       "its disk is slow: it takes %.1f ms for a block, those of the other nodes "
                       "%.1f ms",
                       (double)node->disk_takes_us / 1000, (double)node->disk_others_us / 1000);
    } else if (strcmp(node->disk_health, "silent") == 0) {
        text_copy(node->reason, sizeof node->reason, "its disk does not answer");
    } else if (strcmp(node->disk_health, "refusing") == 0) {
        text_copy(node->reason, sizeof node->reason, "its disk reports errors");
    } else {
        return;
    }
    node->need = NEED_DISK_FASTER;
}

/* Worlds of Linux programs run on some processors only. */
static void judge_processor(const struct cluster *cluster, struct node_status *node)
{
    char lacks[STATUS_WORD_BYTES];
    text_copy(lacks, sizeof lacks, node->lacks);
    if (lacks[0] != 0 && cluster->world_program != BOOT_WORLD_PYTHON) {
        (void)snprintf(node->reason, sizeof node->reason,
                       "its processor lacks %s, and cannot run this cluster's world", lacks);
        node->need = NEED_PROCESSOR;
    }
}

/* For a running node that has reported its status. */
static void judge_answer(const struct cluster *cluster, struct node_status *node, bool quorum)
{
    bool kept_out = node->disk_state[0] != 0 && strcmp(node->disk_state, "ok") != 0;
    bool joining = strcmp(node->role, "joining") == 0 ||
                   !(node->voter || (node->is_spare && node->roster.is_ready));
    node->state = joining ? NODE_JOINING : NODE_UP;
    if (node->roster.is_removed) {
        node->state = NODE_JOINING;
        node->need = NEED_KEY;
        text_copy(node->reason, sizeof node->reason,
                  "it has halted, as the roster lacks the key that it runs with");
        return;
    }
    judge_processor(cluster, node);
    if (node->need != NEED_NOTHING) {
        return;
    }
    if (kept_out) {
        node->need = need_of_disk(cluster, node);
        return;
    }
    judge_disk_health(node, quorum);
    if (node->need != NEED_NOTHING) {
        return;
    }
    if (!node->majority && node->conditions[CONDITION_DIVERGED].text[0] != 0) {
        text_copy(node->reason, sizeof node->reason, "it has commits that others lack");
        return;
    }
    if (joining) {
        node->need = NEED_TIME;
        (void)snprintf(node->reason, sizeof node->reason, "not a %s yet: it %s",
                       node->is_spare ? "spare" : "voter",
                       quorum ? "catches up with the others"
                              : "waits for a majority, then catches up");
        return;
    }
    status_judge_start(node);
    if (node->reason[0] == 0 && !node->majority) {
        text_copy(node->reason, sizeof node->reason, "it does not hear a majority");
    }
    if (node->reason[0] == 0 && node->missing_features[0] != 0) {
        char missing[sizeof node->missing_features];
        text_copy(missing, sizeof missing, node->missing_features);
        (void)snprintf(node->reason, sizeof node->reason,
                       "it stores and votes, but cannot run the world: its processor lacks %.200s",
                       missing);
        node->need = NEED_FEATURES;
    }
}

static void judge_node(const struct cluster *cluster, struct node_status *node, bool quorum)
{
    node->unknown = node->host_silent;
    if (node->pid != 0 && node->answered) {
        judge_answer(cluster, node, quorum);
        status_store_explain(&node->store, node->reason, sizeof node->reason);
        return;
    }
    node->state = NODE_DOWN;
    node->need = node->host_silent ? NEED_HOST : node->pid == 0 ? NEED_START : NEED_ANSWER;
    text_copy(node->reason, sizeof node->reason, node->absence);
}

/* --- All of them --- */

/* What only matters to a node that may run the world. */
static void excuse_witness(struct node_status *node)
{
    node->lacks[0] = 0;
    node->conditions[CONDITION_WRONG_RESULTS].text[0] = 0;
    node->conditions[CONDITION_LOCKS_EXCEED_RAM].text[0] = 0;
    node->conditions[CONDITION_MELTDOWN].text[0] = 0;
}

static void note_lost_links(const struct cluster *cluster, struct cluster_status *status,
                            unsigned leader)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_peer *peer = &status->nodes[leader].peers[node];
        struct node_status *about = &status->nodes[node];
        about->unknown = about->unknown && !peer->known;
        if (about->host_silent && peer->known && peer->link) {
            const bool has_joined = peer->is_voter || (about->is_spare && about->roster.is_ready);
            about->state = has_joined ? NODE_UP : NODE_JOINING;
            text_copy(about->reason, sizeof about->reason, about->absence);
        }
        if (node != leader && peer->known && !peer->link && about->state == NODE_UP &&
            about->reason[0] == 0) {
            (void)snprintf(about->reason, sizeof about->reason,
                           "the leader, node %u, has no link to it", leader);
        }
    }
}

static void judge_world(struct cluster_status *status, unsigned leader)
{
    text_copy(status->world_state, sizeof status->world_state, "none");
    if (leader == 0 && status->world_answers) {
        text_copy(status->world_state, sizeof status->world_state, "running");
        return;
    }
    if (leader == 0 && status->blind) {
        return; /* the reason stands there already */
    }
    if (leader == 0) {
        text_copy(status->world_reason, sizeof status->world_reason, "no node leads a majority");
        return;
    }
    struct node_status *about = &status->nodes[leader];
    if (status_is_blocked(status)) {
        text_copy(about->reason, sizeof about->reason, "it waits for a block that it cannot read");
        text_copy(status->world_reason, sizeof status->world_reason, "it waits for a lost block");
        return;
    }
    if (about->world_host) {
        status->host = leader;
    }
    if (about->world_state[0] != 0) {
        text_copy(status->world_state, sizeof status->world_state, about->world_state);
        text_copy(status->world_reason, sizeof status->world_reason, about->world_reason);
    }
    if (status_lacks_address(status)) {
        text_copy(status->world_state, sizeof status->world_state, "none");
        text_copy(status->world_reason, sizeof status->world_reason,
                  "it is intact, and waits until its address is free");
    }
    if (about->missing_features[0] != 0) {
        text_copy(status->world_state, sizeof status->world_state, "none");
        text_copy(status->world_reason, sizeof status->world_reason,
                  "it is intact, and waits for a node whose processor has the features that it "
                  "has seen");
    }
}

/* A node with a `reason` and no other need gets NEED_LOOK. One that neither an agent nor another
 * node has ever reported is not installed yet. */
static void complete_needs(const struct cluster *cluster, struct cluster_status *status)
{
    unsigned never_seen = 0;
    FOR_EACH_NODE (node, cluster->members) {
        struct node_status *about = &status->nodes[node];
        if (status_is_suspended(status, node)) {
            about->need = NEED_LOOK;
            text_copy(about->reason, sizeof about->reason,
                      "it is suspended, as it has the world from before a `recover`");
        } else if (about->need == NEED_NOTHING && about->reason[0] != 0) {
            about->need = NEED_LOOK;
        } else if (about->never_seen && about->state == NODE_DOWN && !node_is_bare_metal(about) &&
                   !(about->unknown && status->world_answers)) {
            about->need = NEED_DEPLOY;
            never_seen++;
        }
    }
    status->undeployed = never_seen == cluster_size(cluster) && !status->world_answers;
    if (status->undeployed) {
        text_copy(status->world_reason, sizeof status->world_reason, "no host has its node yet");
    }
}

/* A node that is leaving needs nothing else, unless the quorum may depend on it. */
static void judge_leaving(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, status->leader != 0 ? cluster->leaving : 0) {
        struct node_status *about = &status->nodes[node];
        about->need = NEED_REMOVAL;
        text_copy(about->reason, sizeof about->reason, "it is being removed");
    }
}

static enum cluster_state judge_cluster(const struct cluster *cluster,
                                        const struct cluster_status *status)
{
    unsigned running = 0; /* or may run, on a host that does not answer */
    bool all_healthy = !status_is_changing(status) && !status_members_differ(cluster, status);
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        running += about->pid != 0 || about->host_silent;
        all_healthy = all_healthy && about->state == NODE_UP && about->reason[0] == 0;
    }
    if (running == 0 || status->undeployed) {
        return CLUSTER_STOPPED;
    }
    if (status->leader == 0 || status_is_blocked(status)) {
        return status->world_answers ? CLUSTER_DEGRADED : CLUSTER_NO_QUORUM;
    }
    bool world_healthy = status->host != 0 && strcmp(status->world_state, "stopped") != 0 &&
                         strcmp(status->world_state, "none") != 0;
    return all_healthy && world_healthy && status->background_alive ? CLUSTER_OK : CLUSTER_DEGRADED;
}

void status_judge(const struct cluster *cluster, struct cluster_status *status)
{
    unsigned leader = status_find_leader(cluster, status);
    status->leader = leader;
    const node_set spares = status_spares(cluster, status);
    FOR_EACH_NODE (node, cluster->members) {
        struct node_status *about = &status->nodes[node];
        about->is_spare = node_set_has(spares, node);
        about->roster.is_ready |=
            about->is_spare && node_set_has(status->nodes[leader].roster.ready, node);
        if (node_set_has(cluster_witnesses(cluster), node)) {
            excuse_witness(about);
        }
        judge_node(cluster, about, leader != 0 || status->world_answers);
        if (about->need == NEED_TIME && status_awaits_vote(status, node)) {
            text_copy(about->reason, sizeof about->reason,
                      "it has all data, and gets its vote when the missing nodes are there too");
        }
    }
    if (leader != 0) {
        status_judge_rivals(cluster, status);
        note_lost_links(cluster, status, leader);
    }
    status_judge_behind(cluster, status, leader);
    judge_world(status, leader);
    if (status->host == 0 && node_set_has(cluster_witnesses(cluster), leader)) {
        text_copy(status->world_reason, sizeof status->world_reason,
                  "a witness leads, so it waits until another voter has all its data");
    }
    complete_needs(cluster, status);
    judge_leaving(cluster, status);
    status->state = judge_cluster(cluster, status);
}

bool status_stays_stopped(const struct cluster_status *status)
{
    return status->host != 0 && strcmp(status->world_state, "stopped") == 0;
}

bool status_is_blocked(const struct cluster_status *status)
{
    return status->nodes[status->leader].conditions[CONDITION_WORLD_BLOCKED].text[0] != 0;
}

bool status_is_taken_over(const struct cluster_status *status)
{
    return strcmp(status->world_reason, MANAGEMENT_TAKEN_OVER) == 0;
}

bool status_lacks_address(const struct cluster_status *status)
{
    return status->nodes[status->leader].conditions[CONDITION_ADDRESS_TAKEN].text[0] != 0;
}

bool status_lacks_features(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if ((about->pid != 0 || about->host_silent) && about->missing_features[0] == 0) {
            return false;
        }
    }
    return status->leader != 0;
}

/* Those that are silent, and nodes that hear a majority, would be it. */
bool status_is_blind(const struct cluster *cluster, const struct cluster_status *status)
{
    node_set silent = 0, hearing = 0;
    FOR_EACH_NODE (node, cluster->members) {
        silent |= status->nodes[node].host_silent ? node_set_of(node) : 0;
        hearing |=
            status->nodes[node].answered && status->nodes[node].majority ? node_set_of(node) : 0;
    }
    return silent != 0 && node_set_is_majority(silent | hearing, status_voters(cluster, status)) &&
           status_leader_claims(cluster, status) == 0;
}

enum outcome status_outcome(const struct cluster_status *status)
{
    static const enum outcome outcomes[] = {
        [CLUSTER_OK] = OUTCOME_OK,
        [CLUSTER_DEGRADED] = OUTCOME_DEGRADED,
        [CLUSTER_NO_QUORUM] = OUTCOME_NO_QUORUM,
        [CLUSTER_STOPPED] = OUTCOME_NO_QUORUM,
    };
    return outcomes[status->state];
}

/* --- Names of states --- */

const char *cluster_state_name(enum cluster_state state)
{
    static const char *const names[] = {"ok", "degraded", "no-quorum", "stopped"};
    return names[state];
}

const char *node_state_name(enum node_state state)
{
    static const char *const names[] = {"down", "joining", "up"};
    return names[state];
}

const char *node_state_shown(const struct node_status *node)
{
    return node->unknown ? "unknown" : node_state_name(node->state);
}
