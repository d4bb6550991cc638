#include "cluster-sim/command/nodes/status/leaders.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

node_set status_leader_claims(const struct cluster *cluster, const struct cluster_status *status)
{
    node_set claims = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->answered && about->majority && strcmp(about->role, "leader") == 0) {
            claims |= node_set_of(node);
        }
    }
    return claims;
}

bool status_is_electing(const struct cluster *cluster, const struct cluster_status *status)
{
    if (status_leader_claims(cluster, status) != 0) {
        return false;
    }
    const node_set voters = status_voters(cluster, status);
    node_set able = 0, hearing = 0;
    FOR_EACH_NODE (node, voters) {
        const struct node_status *about = &status->nodes[node];
        able |= about->answered && about->voter ? node_set_of(node) : 0;
    }
    FOR_EACH_NODE (node, able) {
        const struct node_status *about = &status->nodes[node];
        FOR_EACH_NODE (peer, voters) {
            if (about->majority && about->leader == peer && status->nodes[peer].host_silent) {
                return false; /* it has a leader, which cannot be asked */
            }
            hearing |= about->peers[peer].link && node_set_has(able, peer) ? node_set_of(node) : 0;
        }
    }
    return node_set_is_majority(hearing, voters);
}

/* Including `leader`. If a node's agent is silent, the leader's link has to speak for it. */
static node_set find_followers(const struct cluster *cluster, const struct cluster_status *status,
                               unsigned leader)
{
    const struct node_status *own = &status->nodes[leader];
    node_set followers = node_set_of(leader);
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->host_silent ? own->peers[node].link
                               : about->leader == leader && about->term == own->term) {
            followers |= node_set_of(node);
        }
    }
    return followers;
}

static bool is_deposed(const struct cluster *cluster, const struct cluster_status *status,
                       unsigned leader)
{
    const struct node_status *own = &status->nodes[leader];
    bool has_successor = false;
    FOR_EACH_NODE (node, status_leader_claims(cluster, status)) {
        has_successor |= status->nodes[node].term > own->term;
    }
    return has_successor &&
           !node_set_is_majority(find_followers(cluster, status, leader), own->roster.voters);
}

/* An old disk beside a current boot configuration has the latest roster, but its own voters. */
static bool has_wanted_voters(const struct roster_report *roster)
{
    return node_set_count(roster->voters) ==
           node_set_count(roster->members & ~roster->spares & ~roster->leaving);
}

/* The term comes last, because an old copy raises its own at each start. */
static bool is_newer(const struct cluster *cluster, const struct cluster_status *status,
                     unsigned one, unsigned other)
{
    const struct node_status *a = &status->nodes[one], *b = &status->nodes[other];
    if (a->roster.generation != b->roster.generation) {
        return a->roster.generation > b->roster.generation;
    }
    if (has_wanted_voters(&a->roster) != has_wanted_voters(&b->roster)) {
        return has_wanted_voters(&a->roster);
    }
    const unsigned of_a = node_set_count(find_followers(cluster, status, one));
    const unsigned of_b = node_set_count(find_followers(cluster, status, other));
    return of_a != of_b ? of_a > of_b : a->term > b->term;
}

unsigned status_find_leader(const struct cluster *cluster, const struct cluster_status *status)
{
    unsigned leader = 0;
    FOR_EACH_NODE (node, status_leader_claims(cluster, status)) {
        if (!is_deposed(cluster, status, node) &&
            (leader == 0 || is_newer(cluster, status, node, leader))) {
            leader = node;
        }
    }
    return leader;
}

void status_judge_rivals(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, status_leader_claims(cluster, status) & ~node_set_of(status->leader)) {
        struct node_status *about = &status->nodes[node];
        about->need = NEED_LOOK;
        if (is_deposed(cluster, status, node)) {
            (void)snprintf(about->reason, sizeof about->reason,
                           "it has not heard that node %u leads since term %" PRIu64,
                           status->leader, status->nodes[status->leader].term);
            continue;
        }
        (void)snprintf(about->reason, sizeof about->reason, "it leads an old copy of the world");
        struct condition *condition = &about->conditions[CONDITION_TWO_LEADERS];
        condition->number = node;
        (void)snprintf(condition->text, sizeof condition->text,
                       "two worlds run, and clients may reach either: node %u leads the current "
                       "one, and node %u a copy from before a change of the voters",
                       status->leader, node);
    }
}
