#include "cluster-sim/command/fleet/members/change.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/scrub.h"
#include "cluster-sim/command/fleet/members/journal.h"
#include "cluster-sim/command/fleet/members/machines.h"
#include "cluster-sim/command/fleet/members/members.h"
#include "cluster-sim/command/fleet/members/wait.h"
#include "cluster-sim/command/nodes/move.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"

enum { POLL_MS = 200 };

static const char *const verbs[] = {
    [PLAN_ADD] = "node add", [PLAN_REMOVE] = "node remove", [PLAN_REPLACE] = "node replace"};

struct change {
    struct cluster *cluster;
    const struct plan_request *request;
    const struct install_options *install;
    bool is_confirmed;
    char words[JOURNAL_REQUEST_BYTES];
    struct cluster_status status;
    struct roster_draft draft;
    struct plan_facts facts; /* its members follow each step */
    struct journal journal;
    unsigned steps_done;
};

static const char *verb_of(const struct change *change)
{
    return verbs[change->request->verb];
}

/* What follows DIR, with its space. */
static const char *options_of(const struct change *change)
{
    return change->words + strlen(verb_of(change)) + strlen(" DIR");
}

static const struct roster_report *leader_report(const struct change *change)
{
    return &change->status.nodes[change->status.leader].roster;
}

/* As arguments of a command. */
static const char *numbers_of(char text[NODE_LIST_BYTES], node_set nodes)
{
    char *end = text;
    FOR_EACH_NODE (node, nodes) {
        end += sprintf(end, " %u", node);
    }
    return nodes != 0 ? text + 1 : "none";
}

/* --- Planning --- */

static void append(char *words, const char *word)
{
    const size_t used = strlen(words);
    (void)snprintf(words + used, JOURNAL_REQUEST_BYTES - used, " %s", word);
}

static void append_number(char *words, const char *option, unsigned number)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%s %u", option, number);
    if (number != 0) {
        append(words, text);
    }
}

/* Without the options that may differ in a repetition, such as --code. */
static void describe_request(const struct plan_request *request, char *words)
{
    (void)snprintf(words, JOURNAL_REQUEST_BYTES, "%s DIR", verbs[request->verb]);
    for (unsigned at = 0; at < request->word_count; at++) {
        append(words, request->words[at]);
    }
    append_number(words, "--count", request->count);
    append_number(words, "--memory", request->memory_mib);
    if (request->lead != ROSTER_LEAD_ANY) {
        append(words, "--lead");
        append(words, roster_lead_name(request->lead));
    }
    if (request->is_spare) {
        append(words, "--spare");
    }
}

/* Just after a failover or a start, a healthy node must not be planned for as a dead one. */
static enum outcome await_steady_state(struct change *change)
{
    const struct cluster *cluster = change->cluster;
    struct cluster_status *status = &change->status;
    const uint64_t deadline_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    for (;; status_collect(cluster, status)) {
        node_set running = 0;
        FOR_EACH_NODE (node, cluster->members & ~cluster->leaving) {
            running |= status->nodes[node].pid != 0 ? node_set_of(node) : 0;
        }
        running &= ~(leader_report(change)->ready | leader_report(change)->waiting);
        if ((status->leader != 0 && running == 0) || clock_ms() > deadline_ms) {
            break;
        }
        sleep_ms(POLL_MS);
    }
    change->facts.ready = leader_report(change)->ready;
    change->facts.voting = leader_report(change)->voters;
    change->facts.leader = status->leader;
    return status->leader != 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_NO_QUORUM,
                              "the cluster has lost its leader; nothing was changed; look at: %s "
                              "status %s",
                              command_name(), cluster->shown);
}

static enum outcome ask_user(const struct member_plan *plan)
{
    static const char *const survives[] = {"no failure of that voter", "the failure of one voter",
                                           "the failure of two voters"};
    const node_set voters = member_plan_final(plan, ROSTER_VOTER),
                   spares = member_plan_final(plan, ROSTER_SPARE);
    char lists[3][NODE_LIST_BYTES];
    progress("to be removed and erased: %s; voters afterwards: %s; spares: %s",
             numbers_of(lists[0], plan->departing), numbers_of(lists[1], voters),
             numbers_of(lists[2], spares));
    progress("the cluster loses redundancy: it then survives %s",
             survives[node_set_count(voters) / 2]);
    return confirm_ask("Remove?", "not removed: the cluster is unchanged");
}

static enum outcome make_plan(struct change *change)
{
    struct journal *journal = &change->journal;
    const char *verb = verb_of(change);
    char refusal[PLAN_REFUSAL_BYTES];
    TRY(await_steady_state(change));
    memset(journal, 0, sizeof *journal);
    change->steps_done = 0;
    const enum outcome outcome =
        member_plan_make(&change->facts, change->request, &journal->plan, refusal);
    if (outcome != OUTCOME_OK) {
        return outcome_fail(outcome, "%s refused: %s", verb, refusal);
    }
    if (journal->plan.loses_redundancy != 0 && !change->is_confirmed) {
        TRY(ask_user(&journal->plan));
    }
    TRY(machines_check(change->cluster, &change->status, verb, change->install, &journal->plan));
    text_copy(journal->request, sizeof journal->request, change->words);
    memcpy(journal->entropy, change->facts.entropy, sizeof journal->entropy);
    return journal->plan.step_count > 0 ? journal_write(change->cluster, journal) : OUTCOME_OK;
}

/* --- Departing nodes --- */

/* A node stores and votes even if its processor cannot run the world. */
static enum outcome require_capable_voter(const struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    const node_set capable = members_capable(change->cluster, &change->status);
    return capable == 0 || (capable & member_plan_final(plan, ROSTER_VOTER) & ~plan->departing) != 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "no remaining voter could run the world: each is down or a witness, "
                              "or its processor lacks features; look at: %s status %s",
                              command_name(), change->cluster->shown);
}

/* While they can still give the others what those lack. */
static enum outcome prepare_departure(struct change *change)
{
    const struct cluster *cluster = change->cluster;
    const struct member_plan *plan = &change->journal.plan;
    TRY(wait_copied(cluster, &change->status, plan->departing));
    TRY(require_capable_voter(change));
    const node_set ready = leader_report(change)->ready, rest = ready & ~plan->departing;
    if (node_set_count(rest) == 1 && rest != ready &&
        strcmp(change->status.world_state, "running") == 0) {
        progress("verifying the disk of node %u, which will have the only copy",
                 node_set_next(rest, 0));
        TRY(scrub_nodes(cluster, rest, false));
    }
    if (machines_reused(plan) != 0) {
        const char *lack;
        TRY(wait_inventory(cluster, &change->status, plan->departing, &lack));
        if (lack != NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "the node's disk would be erased, but %s; name another host, or "
                                "see: %s status %s",
                                lack, command_name(), cluster->shown);
        }
    }
    if (node_set_has(plan->joining, change->status.leader)) {
        const node_set heirs = rest & leader_report(change)->voters & ~cluster_witnesses(cluster);
        if (heirs != 0 && move_world_away(cluster, node_set_next(heirs, 0)) != OUTCOME_OK) {
            progress("continuing: the node may have failed, and refuses the change if it leads");
        }
    }
    return OUTCOME_OK;
}

static enum outcome dispose(struct change *change, node_set nodes)
{
    struct journal *journal = &change->journal;
    const char *lack;
    nodes &= ~journal->disposed;
    if (nodes == 0) {
        return OUTCOME_OK;
    }
    TRY(wait_inventory(change->cluster, &change->status, journal->plan.departing, &lack));
    FOR_EACH_NODE (node, nodes) {
        if (lack != NULL) {
            machines_keep(change->cluster, &journal->plan, node, lack);
        }
        const bool is_erased =
            lack == NULL && machines_erase(change->cluster, &change->status, &journal->plan, node);
        if (!is_erased && node_set_has(machines_reused(&journal->plan), node)) {
            return outcome_fail(OUTCOME_FAILED, "the host must be cleared for the new node");
        }
        journal->disposed |= node_set_of(node);
        TRY(journal_write(change->cluster, journal));
    }
    return OUTCOME_OK;
}

/* Their agents are only reachable while the roster has their keys. */
static node_set departing_metal(const struct member_plan *plan)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, plan->departing) {
        nodes |= plan->before[node - 1].machine != MACHINE_HOSTED ? node_set_of(node) : 0;
    }
    return nodes;
}

/* --- Unfinished plans --- */

/* Only the journal knows the machines of nodes that the roster has dropped. */
static void warn_of_leftovers(const struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    FOR_EACH_NODE (node, plan->departing & ~change->journal.disposed) {
        const struct roster_node *old = &plan->before[node - 1].entry;
        if (memcmp(old->mac, change->facts.members[node - 1].entry.mac, sizeof old->mac) != 0) {
            machines_keep(change->cluster, plan, node, "an earlier command did not finish");
        }
    }
}

/* The request may by now name the node that it has brought in. If that one is down or unhealthy,
 * nothing shows whether it has run with its key, so it is replaced in turn. */
static enum outcome continue_plan(struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    const unsigned node = node_set_next(plan->joining & plan->departing, 0);
    if (node != 0 && member_plan_find(change->facts.members, change->request->words[0]) == node) {
        TRY(await_steady_state(change));
        const enum node_need need = change->status.nodes[node].need;
        if (need != NEED_NOTHING && need != NEED_TIME) {
            progress("node %u, the new node of an unfinished `node replace`, is not healthy; it is "
                     "replaced too",
                     node);
            TRY(dispose(change, plan->departing));
            return make_plan(change);
        }
    }
    progress("continuing the unfinished change");
    return OUTCOME_OK;
}

/* A removal or a replacement may supersede an unfinished plan: that is how it is undone. */
static enum outcome choose_plan(struct change *change)
{
    struct journal *journal = &change->journal;
    TRY(journal_read(change->cluster, journal));
    if (journal->request[0] == '\0') {
        return make_plan(change);
    }
    const bool is_same = strcmp(journal->request, change->words) == 0;
    const bool is_valid =
        member_plan_locate(&journal->plan, change->facts.members, &change->steps_done);
    if (!operation_is_unfinished(change->cluster, change->cluster->members, OPERATION_MEMBERS) &&
        (!is_valid || (!is_same && change->steps_done == journal->plan.step_count))) {
        warn_of_leftovers(change); /* it has ended, perhaps in another directory */
        TRY(journal_remove(change->cluster));
        return make_plan(change);
    }
    if (is_same && change->steps_done > 0) {
        return continue_plan(change);
    }
    if (change->steps_done > 0 && change->request->verb == PLAN_ADD) {
        return outcome_fail(OUTCOME_FAILED,
                            "node add refused: `%s` is unfinished; run that again, or undo it with "
                            "`node remove`",
                            journal->request);
    }
    warn_of_leftovers(change);
    if (is_same && !is_valid) {
        TRY(operation_done(change->cluster, verb_of(change)));
        TRY(journal_remove(change->cluster));
        return outcome_fail(OUTCOME_FAILED,
                            "the nodes have changed since this command was interrupted; look at "
                            "`%s status %s`; if you run it again, it begins a new change",
                            command_name(), change->cluster->shown);
    }
    if (is_same) { /* its first roster may still be on its way, so make an equal one */
        TRY(operation_done(change->cluster, verb_of(change))); /* in case that is refused now */
        memcpy(change->facts.entropy, journal->entropy, sizeof journal->entropy);
    }
    return make_plan(change);
}

/* --- Steps --- */

static enum outcome commit_step(struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    const unsigned step = change->steps_done, first = node_set_next(plan->departing, 0);
    const unsigned role = first != 0 ? plan->roles[step][first - 1] : ROSTER_VOTER;
    if (role == ROSTER_LEAVING || (plan->joining & plan->departing) != 0) {
        TRY(prepare_departure(change));
    } else if (role == ROSTER_NONE) {
        TRY(wait_settled(change->cluster, &change->status));
        TRY(wait_copied(change->cluster, &change->status, plan->departing));
        TRY(dispose(change, departing_metal(plan)));
    }
    TRY(operation_step(change->cluster, verb_of(change), options_of(change)));
    member_plan_apply(plan, step, change->facts.members);
    const uint64_t generation = change->cluster->generation;
    const enum outcome outcome =
        members_commit(change->cluster, &change->status, &change->draft, change->facts.members);
    if (outcome == OUTCOME_FAILED && step == 0) {
        status_collect(change->cluster, &change->status);
        if (change->status.leader != 0 && leader_report(change)->generation == generation) {
            TRY(operation_done(change->cluster, verb_of(change))); /* the leader has refused it */
        }
    }
    TRY(outcome);
    change->steps_done++;
    FOR_EACH_NODE (node, step == 0 ? plan->joining : 0) {
        progress("node %u joins%s", node,
                 node == first ? " with a new key; a copy of the world is missing until it is ready"
                               : "");
    }
    FOR_EACH_NODE (node, role == ROSTER_LEAVING || role == ROSTER_NONE ? plan->departing : 0) {
        progress("node %u %s", node, role == ROSTER_LEAVING ? "is leaving" : "is removed");
    }
    return OUTCOME_OK;
}

static enum outcome bring_in(struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    enum outcome outcome = OUTCOME_OK;
    TRY(dispose(change, machines_reused(plan)));
    FOR_EACH_NODE (node, plan->joining) {
        const enum outcome one =
            machines_install(change->cluster, &change->status, change->install, node);
        outcome = outcome == OUTCOME_OK ? one : outcome;
    }
    TRY(outcome);
    TRY(wait_ready(change->cluster, &change->status, plan->awaited));
    machines_finish(change->cluster, &change->status, plan->joining);
    return OUTCOME_OK;
}

static enum outcome run_plan(struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    if (change->steps_done == 0) {
        TRY(commit_step(change));
    }
    if (change->steps_done == 1) {
        TRY(bring_in(change));
    }
    while (change->steps_done < plan->step_count) {
        TRY(commit_step(change));
    }
    TRY(dispose(change, plan->departing));
    FOR_EACH_NODE (node, plan->departing & ~plan->joining) {
        status_past_move_backup(node, cluster_first_node(change->cluster));
        files_remove_node(node);
    }
    return OUTCOME_OK;
}

/* --- Results --- */

static void advise_after_failure(const struct change *change)
{
    const struct member_plan *plan = &change->journal.plan;
    char numbers[NODE_LIST_BYTES];
    if (change->steps_done == 0) {
        return;
    }
    progress("the change is unfinished; to continue it, run the same command again");
    if ((plan->joining & plan->departing) != 0) {
        progress("to give that node up, `node remove` it, or `node replace` it with another host");
    } else if (plan->joining != 0 && change->steps_done == 1) {
        progress("to undo it: %s node remove %s %s", command_name(), change->cluster->shown,
                 numbers_of(numbers, plan->joining));
    }
}

static void print_result(const struct change *change, const char *prefix)
{
    const struct cluster *cluster = change->cluster;
    char voters[NODE_LIST_BYTES], spares[NODE_LIST_BYTES];
    if (change->journal.plan.departing != 0) {
        progress("a removed node had the cluster's keys; if somebody else may get its disk: %s "
                 "keys rotate %s",
                 command_name(), cluster->shown);
    }
    if (change->steps_done > 0 && access(MONITOR_KEPT_FILE, F_OK) == 0 &&
        (cluster->members & ~change->journal.plan.joining) == 0) {
        progress("no former host is left to tell read-only directories of the new ones; if one "
                 "has missed that, make it again: %s monitor-key %s FOLDER",
                 command_name(), cluster->shown);
    }
    printf("%svoters: %s; spares: %s\n", prefix, numbers_of(voters, cluster_voters(cluster)),
           numbers_of(spares, cluster->spares));
    (void)fflush(stdout);
}

/* The hosts have their nodes already, from a finished command or from another directory. */
static enum outcome confirm_unchanged(struct change *change)
{
    const struct cluster *cluster = change->cluster;
    FOR_EACH_NODE (node, change->journal.plan.awaited) {
        const char *host = cluster->hosts.names[node - 1];
        if (change->status.nodes[node].host_silent) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "%s is node %u already, but does not answer; to install it: %s "
                                "deploy %s %s",
                                host, node, command_name(), cluster->shown, host);
        }
    }
    TRY(wait_ready(cluster, &change->status, change->journal.plan.awaited));
    if (change->request->verb == PLAN_REPLACE) {
        progress("%s has a healthy node, and `%s` is not a member", change->request->words[1],
                 change->request->words[0]);
    }
    print_result(change, "nothing to do; ");
    return OUTCOME_OK;
}

/* A replacement that began in another directory has no plan here. If its node has taken over the
 * number, a repetition is refused, but nothing is left to do. */
static bool is_on_new_host(const struct change *change)
{
    const struct plan_request *request = change->request;
    if (request->verb != PLAN_REPLACE || request->word_count != 2 ||
        change->journal.plan.step_count != 0) {
        return false;
    }
    const unsigned node = member_plan_find(change->facts.members, request->words[1]);
    return node == member_plan_find(change->facts.members, request->words[0]) &&
           node_set_has(change->facts.ready, node);
}

static enum outcome run_change(struct change *change)
{
    /* New hosts get DIR's settings, which can only be refreshed before the claim. */
    if (placement_of(change->cluster)->has_agents && change->request->verb != PLAN_REMOVE) {
        TRY(roster_client_update(change->cluster));
    }
    TRY(roster_client_begin(change->cluster, &change->status, verb_of(change), &change->draft));
    TRY(members_read(&change->draft, &change->status, &change->facts));
    enum outcome outcome = choose_plan(change);
    if (outcome == OUTCOME_OK && change->journal.plan.step_count == 0) {
        TRY(confirm_unchanged(change));
        return operation_drop(change->cluster, verb_of(change), options_of(change));
    }
    outcome = outcome == OUTCOME_OK ? run_plan(change) : outcome;
    if (outcome == OUTCOME_NOT_FOUND || is_on_new_host(change)) {
        TRY(operation_drop(change->cluster, verb_of(change), options_of(change)));
    }
    if (outcome != OUTCOME_OK) {
        advise_after_failure(change);
        return outcome;
    }
    /* In this order, a command that has printed no result can always be repeated. */
    print_result(change, "");
    TRY(operation_done(change->cluster, verb_of(change)));
    return journal_remove(change->cluster);
}

enum outcome change_members(struct cluster *cluster, const struct plan_request *request,
                            const struct install_options *install, bool is_confirmed)
{
    static struct change change;
    change.cluster = cluster;
    change.request = request;
    change.install = install;
    change.is_confirmed = is_confirmed;
    describe_request(request, change.words);
    const enum outcome outcome = run_change(&change);
    explicit_bzero(&change, sizeof change);
    return outcome;
}
