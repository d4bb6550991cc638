#include "cluster-sim/command/nodes/roster/client.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/nodes/roster/agent.h"
#include "cluster-sim/command/nodes/roster/choice.h"
#include "cluster-sim/command/nodes/roster/follow.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "include/agent/management.h"

enum {
    POLL_MS = 100,
    SUBMIT_MS = 60000, /* several failovers */
    BUSY_MS = 20000,   /* then a leader's objection is final */
    REFRESHES_MAX = 4, /* each can reveal hosts that have a still later roster */
    BASE64 = sodium_base64_VARIANT_ORIGINAL,
};

static struct background_call call;
static struct owner_client *routes[COMMAND_NODES_MAX + 1];

void roster_client_route(unsigned node, struct owner_client *client)
{
    routes[node] = client;
}

/* The reply or the error is in `call`. */
static enum status ask(unsigned node, const char *line)
{
    if (routes[node] == NULL) {
        return node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "%s", line);
    }
    struct owner_reply reply;
    const enum status result =
        owner_client_ask(routes[node], line, COMMAND_MANAGEMENT_DEADLINE_MS, &reply);
    text_copy(call.text, sizeof call.text, result == STATUS_OK ? reply.text : "");
    text_copy(call.sentence, sizeof call.sentence, owner_client_error(routes[node]));
    return result;
}

/* --- Refresh --- */

static bool fetch_from_node(unsigned node, struct roster *out)
{
    size_t filled = 0, before;
    do {
        char line[32];
        before = filled;
        (void)snprintf(line, sizeof line, "roster get %zu", filled);
        if (ask(node, line) != STATUS_OK) {
            return false;
        }
        for (const char *at = call.text; (at = strstr(at, "\ndata ")) != NULL;) {
            size_t bytes;
            at += strlen("\ndata ");
            if (sodium_base642bin((uint8_t *)out + filled, sizeof *out - filled, at,
                                  strcspn(at, "\n"), NULL, &bytes, NULL, BASE64) != 0) {
                return false;
            }
            filled += bytes;
        }
    } while (filled > before && filled < sizeof *out);
    return filled == sizeof *out;
}

static bool fetch_from_agent(const struct cluster *cluster, unsigned node, struct roster *out)
{
    char reason[REASON_BYTES_MAX];
    return placement_of(cluster)->has_agents &&
           agent_roster_fetch(cluster->hosts.names[node - 1], cluster_agent_port(cluster, node),
                              out, reason) == STATUS_OK;
}

/* Rosters that claim to be later than DIR's. */
struct offers {
    struct roster of[COMMAND_NODES_MAX + 1];
    node_set nodes, authenticated;
};

/* Agents are asked if they have keys that DIR does not know, or, without a leader, if their nodes
 * are stopped or removed. */
static void collect_offers(const struct cluster *cluster, const struct cluster_status *status,
                           uint64_t generation, struct offers *offers)
{
    offers->nodes = offers->authenticated = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        struct roster *roster = &offers->of[node];
        const bool is_fetched =
            about->answered
                ? about->roster.generation > generation && fetch_from_node(node, roster)
                : (about->host_refuses || (status->leader == 0 && !about->host_silent)) &&
                      fetch_from_agent(cluster, node, roster);
        if (is_fetched && roster->head.generation > generation) {
            offers->nodes |= node_set_of(node);
            offers->authenticated |= about->answered ? node_set_of(node) : 0;
        }
    }
}

/* Do most of `members` offer the same as `node`? That is worth as much as their endorsements. */
static bool is_vouched_for(const struct offers *offers, unsigned node, node_set members)
{
    const struct roster *roster = &offers->of[node];
    node_set holders = 0;
    FOR_EACH_NODE (other, offers->authenticated) {
        holders |= memcmp(&offers->of[other], roster, sizeof *roster) == 0 ? node_set_of(other) : 0;
    }
    return node_set_is_majority(holders, members);
}

static enum outcome adopt(struct cluster *cluster, const struct roster *roster)
{
    TRY(roster_adopt(cluster, roster));
    progress("%s was out of date; it now has the cluster's current nodes and keys", cluster->shown);
    return OUTCOME_OK;
}

enum outcome roster_client_adopt(struct cluster *cluster, const struct roster *roster,
                                 const char *host)
{
    struct roster_head known;
    TRY(roster_file_head(cluster, &known));
    const char *refusal = roster->head.generation > known.generation
                              ? roster_check_later(roster, &known)
                              : "it is not later than that directory's";
    if (refusal != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s cannot take the roster of %s: %s; name a current host, or see: %s "
                            "help admin",
                            cluster->shown, host, refusal, command_name());
    }
    return adopt(cluster, roster);
}

/* *out: the offer that replaces `known`, or NULL. */
static enum outcome choose(const struct cluster *cluster, const struct offers *offers,
                           const struct roster_head *known, const struct roster **out)
{
    node_set valid = 0, vouched = 0;
    FOR_EACH_NODE (node, offers->nodes) {
        const struct roster *roster = &offers->of[node];
        /* DIR may not know the signer yet. */
        const bool is_vouched = is_vouched_for(offers, node, roster_staying(known));
        const char *refusal =
            is_vouched ? roster_check(roster, known) : roster_check_later(roster, known);
        if (refusal == NULL) {
            valid |= node_set_of(node);
            vouched |= is_vouched ? node_set_of(node) : 0;
        } else if (memcmp(roster->head.lineage, known->lineage, sizeof known->lineage) == 0) {
            progress("warning: the later roster of node %u is ignored: %s", node, refusal);
        }
    }
    const unsigned chosen = roster_choose(offers->of, vouched != 0 ? vouched : valid, known);
    if (valid != 0 && chosen == 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s is out of date, and the hosts' rosters revoke each other's signers, "
            "so one may be forged; get a current directory: %s help admin",
            cluster->shown, command_name());
    }
    *out = chosen != 0 ? &offers->of[chosen] : NULL;
    return OUTCOME_OK;
}

static enum outcome adopt_newest(struct cluster *cluster, const struct cluster_status *status,
                                 bool *is_changed)
{
    static struct offers offers;
    const struct roster *chosen = NULL;
    struct roster_head known;
    const uint64_t before = cluster->generation;
    collect_offers(cluster, status, before, &offers);
    if (offers.nodes != 0) {
        TRY(roster_file_head(cluster, &known));
        TRY(choose(cluster, &offers, &known, &chosen));
    }
    const enum outcome outcome = chosen != NULL ? adopt(cluster, chosen) : OUTCOME_OK;
    *is_changed = cluster->generation != before;
    return outcome;
}

/* The same for a read-only directory. */
static enum outcome follow_newest(struct cluster *cluster, const struct cluster_status *status,
                                  bool *is_changed)
{
    static struct offers offers;
    const struct roster *chosen = NULL;
    struct roster_head known;
    const bool has_head = monitor_read_head(cluster, &known);
    collect_offers(cluster, status, has_head ? known.generation : cluster->generation, &offers);
    if (offers.nodes != 0) {
        const unsigned first = node_set_next(offers.authenticated, 0);
        TRY(roster_follow_known(cluster, &offers.of[first].head, &known));
        TRY(choose(cluster, &offers, &known, &chosen));
    }
    return roster_follow(cluster, status, chosen != NULL ? &chosen->head : NULL, is_changed);
}

enum outcome roster_client_refresh(struct cluster *cluster, struct cluster_status *status)
{
    enum outcome outcome = OUTCOME_OK;
    status_collect(cluster, status);
    for (unsigned round = 0; round < REFRESHES_MAX && outcome == OUTCOME_OK; round++) {
        bool is_changed = false;
        outcome = (monitor_is_here() ? follow_newest : adopt_newest)(cluster, status, &is_changed);
        if (!is_changed) {
            break;
        }
        status_collect(cluster, status);
    }
    return outcome;
}

bool roster_client_is_unconfirmed(const struct cluster *cluster,
                                  const struct cluster_status *status)
{
    bool all_silent = true;
    FOR_EACH_NODE (node, cluster->members) {
        all_silent &= status->nodes[node].host_silent;
    }
    return all_silent;
}

static enum outcome update(struct cluster *cluster, bool takes_settings)
{
    static struct cluster_status status;
    bool has_run = false;
    FOR_EACH_NODE (node, cluster->members) {
        has_run |= bundle_node_is_known(node);
    }
    if (!has_run || node_identity_here() != 0) {
        return OUTCOME_OK;
    }
    TRY(roster_client_refresh(cluster, &status));
    if (takes_settings) {
        node_settings_refresh(cluster, &status, false);
    }
    return OUTCOME_OK;
}

enum outcome roster_client_update(struct cluster *cluster)
{
    return update(cluster, true);
}

enum outcome roster_client_update_members(struct cluster *cluster)
{
    return update(cluster, false);
}

/* --- Preconditions --- */

/* Only the previous release can be unfinalized. `upgrade` needs all nodes, so its leader finalizes
 * if a roster replaces or removes a dead one, unless a kernel on trial may still fall back. */
static bool leader_may_finalize(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].answered && status->nodes[node].kernel.is_trial) {
            return false;
        }
    }
    return (cluster->members & ~status->nodes[status->leader].roster.ready) != 0;
}

static const char *find_obstacle(const struct cluster *cluster, const struct cluster_status *status,
                                 bool may_finalize)
{
    const struct node_status *leader = &status->nodes[status->leader];
    if (status->leader == 0) {
        return "no leader with a quorum answers; `status` says what to do";
    }
    if (leader->roster.generation > cluster->generation) {
        return "the directory could not get the leader's later roster; after a `recover` in "
               "another copy of it, use that one; otherwise try again";
    }
    return leader->is_finalized || may_finalize
               ? NULL
               : "the cluster is not finalized; run `upgrade` first";
}

const char *roster_client_obstacle(const struct cluster *cluster,
                                   const struct cluster_status *status)
{
    return find_obstacle(cluster, status, false);
}

/* DIR's roster may have come from an unauthenticated agent. Sign nothing on top of a forged one. */
static enum outcome require_same_roster(const struct cluster *cluster,
                                        const struct cluster_status *status)
{
    static struct roster own, theirs;
    if (cluster->generation == 0 || roster_file_read(ROSTER_FILE, &own) != 0) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].answered && fetch_from_node(node, &theirs) &&
            theirs.head.generation == own.head.generation &&
            memcmp(&own, &theirs, sizeof own) != 0 && roster_check(&theirs, &own.head) == NULL) {
            return outcome_fail(
                OUTCOME_FAILED,
                "%s and node %u have different rosters of one generation, so one is "
                "forged; nothing was changed; stop that node, or use another "
                "administrator's directory",
                cluster->shown, node);
        }
    }
    return OUTCOME_OK;
}

/* An election may be in progress, or the leader has not yet noticed that a node is down. */
static bool is_unsteady(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members & status->nodes[status->leader].roster.ready) {
        if (status->nodes[node].need == NEED_START) {
            return true;
        }
    }
    return status->leader == 0 && status->state != CLUSTER_STOPPED;
}

enum outcome roster_client_begin(struct cluster *cluster, struct cluster_status *status,
                                 const char *verb, struct roster_draft *draft)
{
    if (node_identity_here() != 0) {
        return node_identity_refuse(cluster, node_identity_here());
    }
    TRY(files_require_room(cluster, verb));
    TRY(background_process_prepare(cluster));
    TRY(operation_claim(cluster, verb));
    TRY(roster_client_refresh(cluster, status));
    const uint64_t deadline_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    while (is_unsteady(cluster, status) && clock_ms() < deadline_ms) {
        sleep_ms(POLL_MS);
        TRY(roster_client_refresh(cluster, status));
    }
    if (status->leader == 0 || !status->background_alive) {
        TRY(status_require_world(cluster, status, verb));
    }
    const char *obstacle = find_obstacle(cluster, status, leader_may_finalize(cluster, status));
    if (obstacle != NULL) {
        return outcome_fail(OUTCOME_FAILED, "%s refused: %s; nothing was changed", verb, obstacle);
    }
    return roster_file_load(cluster, draft);
}

/* --- Commit --- */

struct submission {
    const struct cluster *cluster;
    const struct roster *roster;
    unsigned node;          /* the one that is asked next */
    node_set uploaded;      /* only their refusals are about the roster; others are an agent's */
    node_set accepted;      /* they have begun to commit it */
    uint64_t busy_since_ms; /* 0: the last answer was no objection */
    char reason[sizeof call.sentence];
};

static bool upload(unsigned node, const struct roster *roster)
{
    for (size_t offset = 0; offset < sizeof *roster; offset += MANAGEMENT_ROSTER_LINE_BYTES) {
        char line[MANAGEMENT_LINE_BYTES_MAX];
        const size_t used = (size_t)snprintf(line, sizeof line, "roster put %zu ", offset);
        (void)sodium_bin2base64(line + used, sizeof line - used, (const uint8_t *)roster + offset,
                                MANAGEMENT_ROSTER_LINE_BYTES, BASE64);
        if (ask(node, line) != STATUS_OK) {
            return false;
        }
    }
    return true;
}

/* A committed roster can stop a node, or make its agent refuse this directory. */
static bool agent_has_it(const struct submission *job)
{
    static struct roster found;
    return node_set_has(job->accepted, job->node) &&
           fetch_from_agent(job->cluster, job->node, &found) &&
           memcmp(&found, job->roster, sizeof found) == 0;
}

/* One request. OK: committed. STALE, REFUSED: final. BUSY: call again. */
static enum status submit_once(struct submission *job)
{
    char line[64];
    (void)snprintf(line, sizeof line, "roster submit %" PRIu64 " %" PRIu64,
                   job->roster->head.generation, job->roster->checksum);
    const enum status result = ask(job->node, line);
    const bool has_it = node_set_has(job->uploaded, job->node);
    text_copy(job->reason, sizeof job->reason,
              result == STATUS_OK ? "the leader waits for a majority's disks" : call.sentence);
    if (result == STATUS_BUSY && has_it) {
        job->busy_since_ms = job->busy_since_ms != 0 ? job->busy_since_ms : clock_ms();
        return clock_ms() > job->busy_since_ms + BUSY_MS ? STATUS_REFUSED : STATUS_BUSY;
    }
    job->busy_since_ms = 0;
    if (result == STATUS_OK) {
        job->accepted |= node_set_of(job->node);
        return strstr(call.text, "committed 1\n") != NULL ? STATUS_OK : STATUS_BUSY;
    }
    if (result == STATUS_NOT_FOUND && upload(job->node, job->roster)) {
        job->uploaded |= node_set_of(job->node);
        return STATUS_BUSY;
    }
    if (result != STATUS_TIMED_OUT && result != STATUS_STALE && agent_has_it(job)) {
        return STATUS_OK;
    }
    if (result == STATUS_STALE || (result == STATUS_REFUSED && has_it)) {
        return result;
    }
    const unsigned next = node_set_next(job->cluster->members, job->node);
    job->node = next != 0 ? next : cluster_first_node(job->cluster);
    return STATUS_BUSY;
}

/* Asks the nodes in turn until one leads. Reports all failures but a lost race. */
static enum outcome submit(const struct cluster *cluster, const struct cluster_status *status,
                           const struct roster *roster, bool *is_overtaken)
{
    struct submission job = {
        .cluster = cluster,
        .roster = roster,
        .node = status->leader != 0 ? status->leader : cluster_first_node(cluster),
    };
    const uint64_t deadline_ms = clock_ms() + SUBMIT_MS;
    enum status result;
    while ((result = submit_once(&job)) == STATUS_BUSY) {
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "the change is not committed after %d s, but may still be: %s; "
                                "look at `%s status %s`, then run this command again",
                                SUBMIT_MS / 1000, job.reason, command_name(), cluster->shown);
        }
        if (job.busy_since_ms != 0 && progress_is_due()) {
            progress("waiting for the leader's consent: %s", job.reason);
        }
        sleep_ms(POLL_MS);
    }
    *is_overtaken = result == STATUS_STALE;
    return result == STATUS_REFUSED
               ? outcome_fail(OUTCOME_FAILED, "the leader refuses the change: %s", job.reason)
               : OUTCOME_OK;
}

static enum outcome fail_overtaken(const struct cluster *cluster)
{
    return outcome_fail(OUTCOME_FAILED,
                        "another command has changed the cluster's nodes or keys at the same time; "
                        "look at `%s status %s`, and run this one again if it is still needed",
                        command_name(), cluster->shown);
}

enum outcome roster_client_submit(const struct cluster *cluster, struct cluster_status *status,
                                  const struct roster *roster)
{
    bool is_overtaken = false;
    TRY(submit(cluster, status, roster, &is_overtaken));
    return is_overtaken ? fail_overtaken(cluster) : OUTCOME_OK;
}

/* Agents follow their nodes, but those of stopped or disconnected nodes would not hear of it. */
static void tell_agents(const struct cluster *before, const struct cluster_status *status,
                        const struct roster *roster)
{
    char reason[REASON_BYTES_MAX];
    FOR_EACH_NODE (node, placement_of(before)->has_agents ? before->members : 0) {
        if (!status->nodes[node].host_silent &&
            agent_roster_give(before->hosts.names[node - 1], cluster_agent_port(before, node),
                              roster, reason) != STATUS_OK &&
            !status->nodes[node].answered) {
            progress("warning: the agent of node %u has not heard of the change: %s", node, reason);
        }
    }
}

/* The winner of a race may be a killed run of this very command. */
static enum outcome accept_equal_winner(struct cluster *cluster, struct cluster_status *status,
                                        const struct roster_draft *draft)
{
    struct roster_draft winner;
    TRY(roster_client_refresh(cluster, status));
    TRY(roster_file_load(cluster, &winner));
    const bool is_equal = sodium_memcmp(&winner, draft, sizeof winner) == 0;
    sodium_memzero(&winner, sizeof winner);
    return is_equal ? OUTCOME_OK : fail_overtaken(cluster);
}

enum outcome roster_client_commit(struct cluster *cluster, struct cluster_status *status,
                                  struct roster_draft *draft)
{
    static struct roster roster;
    struct cluster copy = *cluster;
    bool is_overtaken = false;
    TRY(require_same_roster(cluster, status));
    draft->head.generation++;
    TRY(roster_file_apply(&copy, draft)); /* commit nothing that DIR cannot adopt */
    TRY(roster_file_sign(cluster, draft, &roster));
    TRY(submit(cluster, status, &roster, &is_overtaken));
    if (is_overtaken) {
        return accept_equal_winner(cluster, status, draft);
    }
    if (!status->nodes[status->leader].is_finalized) {
        progress("this change has also finalized the cluster");
    }
    tell_agents(cluster, status, &roster);
    if (roster_adopt(cluster, &roster) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "the change is committed, but %s lacks it; fix that, then run this "
                            "command again",
                            cluster->shown);
    }
    status_collect(cluster, status);
    return OUTCOME_OK;
}
