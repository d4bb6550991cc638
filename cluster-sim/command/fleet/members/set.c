#include "cluster-sim/command/fleet/members/set.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/fleet/members/machines.h"
#include "cluster-sim/command/fleet/members/members.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/nodes/hosts/check.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/roster_file.h"
#include "include/agent/settings.h"

static struct {
    struct cluster_status status;
    struct roster_draft draft;
    struct plan_facts facts;
    struct plan_member before; /* of `node` */
    unsigned node;
    bool has_restarted;          /* its other sizes may differ all the same, during a `resize` */
    struct owner_client *client; /* under its new name */
    char options[64];            /* that finish a restart */
} job;

/* The renamed host may be the leader's, which no status can show then. */
static enum outcome begin(struct cluster *cluster, const struct set_request *request)
{
    if (request->host != NULL) {
        TRY(operation_claim(cluster, "node set"));
        TRY(roster_client_refresh(cluster, &job.status));
    }
    TRY(job.status.blind ? roster_file_load(cluster, &job.draft)
                         : roster_client_begin(cluster, &job.status, "node set", &job.draft));
    return members_read(&job.draft, &job.status, &job.facts);
}

static enum outcome find_node(const struct cluster *cluster, const struct set_request *request)
{
    const unsigned there =
        request->host != NULL ? member_plan_find(job.facts.members, request->host) : 0;
    job.node = member_plan_find(job.facts.members, request->node);
    job.node = job.node != 0 ? job.node : there; /* an earlier run has renamed it */
    if (job.node == 0) {
        (void)snprintf(job.options, sizeof job.options, " %s", request->node);
        TRY(operation_drop(cluster, "node set", job.options));
        return outcome_fail(OUTCOME_NOT_FOUND, "the cluster has no node %s; see: %s status %s",
                            request->node, command_name(), cluster->shown);
    }
    return there == 0 || there == job.node
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "%s is the host of node %u; name another one",
                              request->host, there);
}

static enum outcome edit_member(const struct cluster *cluster, const struct set_request *request)
{
    struct plan_member *member = &job.facts.members[job.node - 1];
    if (request->memory_mib != 0 && member->machine != MACHINE_HOSTED) {
        return outcome_fail(OUTCOME_USAGE,
                            "node %u runs on bare metal, and uses all its RAM; leave --memory out",
                            job.node);
    }
    if (request->cores != 0 && member->machine != MACHINE_HOSTED) {
        return outcome_fail(
            OUTCOME_USAGE,
            "node %u runs on bare metal, and is limited by its machine's cores; leave --cores out",
            job.node);
    }
    if (request->host != NULL) {
        char reason[REASON_BYTES_MAX];
        job.client = machines_connect(cluster, job.node, request->host, reason);
        if (job.client == NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "node %u does not answer at %s: %s; --host is for a new name of "
                                "the same machine; to move a node, use `node replace`",
                                job.node, request->host, reason);
        }
        roster_client_route(job.node, job.client);
        text_copy(member->host, sizeof member->host, request->host);
    }
    if (request->memory_mib != 0) {
        member->memory_mib = request->memory_mib != cluster->memory_mib ? request->memory_mib : 0;
    }
    if (request->cores != 0) {
        member->cores = request->cores != cluster_cores(cluster) ? request->cores : 0;
    }
    member->entry.lead = request->has_lead ? (uint8_t)request->lead : member->entry.lead;
    return OUTCOME_OK;
}

/* --- Memory and cores --- */

/* Before the commit: a single voter that cannot start could never take it back. */
static enum outcome check_memory(const struct cluster *cluster, unsigned memory_mib)
{
    struct agent_settings settings;
    if (job.client == NULL) {
        TRY(node_ops(cluster)->read_settings(cluster, job.node, &settings));
    }
    if (!placement_of(cluster)->has_agents) {
        const long total_mib = sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) >> 20;
        return memory_mib < total_mib
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_FAILED,
                                  "this machine has only %ld MiB; give less --memory", total_mib);
    }
    return node_set_count(cluster_voters(cluster)) == 1
               ? host_check_memory(job.facts.members[job.node - 1].host, memory_mib)
               : OUTCOME_OK;
}

static bool has_sizes(const struct rolling *rolling, unsigned node)
{
    const struct cluster *cluster = rolling->cluster;
    return node != job.node || node_ops(cluster)->check_sizes(cluster, node) == STATUS_OK ||
           job.has_restarted;
}

static enum outcome note_restart(const struct rolling *rolling, unsigned node, bool planned)
{
    (void)rolling;
    (void)planned;
    job.has_restarted |= node == job.node;
    return OUTCOME_OK;
}

static enum outcome record_restart(const struct cluster *cluster, const struct set_request *request)
{
    char *end = job.options + sprintf(job.options, " %u", job.node);
    if (request->memory_mib != 0) {
        end += sprintf(end, " --memory %u", request->memory_mib);
    }
    if (request->cores != 0) {
        (void)sprintf(end, " --cores %u", request->cores);
    }
    return operation_step(cluster, "node set", job.options);
}

static enum outcome apply_sizes(struct cluster *cluster)
{
    struct agent_change change;
    struct rolling rolling = {.cluster = cluster,
                              .status = &job.status,
                              .verb = "node set",
                              .options = job.options,
                              .is_changed = has_sizes,
                              .prepare = note_restart};
    TRY(node_ops(cluster)->read_settings(cluster, job.node, &change.read));
    change.wanted = change.read;
    change.wanted.memory_mib = cluster_node_memory_mib(cluster, job.node);
    change.wanted.cores_limit = cluster->member[job.node - 1].cores;
    TRY(node_ops(cluster)->configure(cluster, job.node, &change));
    const enum outcome outcome = rolling_run(&rolling);
    if (outcome == OUTCOME_OK) {
        return operation_done(cluster, "node set");
    }
    return rolling.blamed == 0
               ? outcome
               : outcome_fail(outcome,
                              "node %u gets these settings at its next start, but node %u is "
                              "unhealthy: %s; fix that, then run this again",
                              job.node, rolling.blamed, rolling.reason);
}

/* --- The command --- */

static enum outcome run_job(struct cluster *cluster, const struct set_request *request)
{
    const bool restarts = request->memory_mib != 0 || request->cores != 0;
    bool is_changed = false;
    TRY(begin(cluster, request));
    if (request->node != NULL) {
        TRY(find_node(cluster, request));
        job.before = job.facts.members[job.node - 1];
        TRY(edit_member(cluster, request));
        TRY(request->memory_mib != 0 ? check_memory(cluster, request->memory_mib) : OUTCOME_OK);
        is_changed = memcmp(&job.before, &job.facts.members[job.node - 1], sizeof job.before) != 0;
    }
    if (request->spare_after_s != 0 && request->spare_after_s != job.draft.head.spare_after_s) {
        job.draft.head.spare_after_s = request->spare_after_s;
        is_changed = true;
    }
    if (restarts) {
        TRY(release_require_upgraded(cluster, "node set"));
        TRY(record_restart(cluster, request));
    }
    if (is_changed) {
        TRY(members_commit(cluster, &job.status, &job.draft, job.facts.members));
    }
    if (restarts) {
        TRY(apply_sizes(cluster));
    }
    if (request->node != NULL) {
        printf("node %u has these settings %s\n", job.node,
               is_changed || restarts ? "now" : "already");
    }
    if (request->spare_after_s != 0) {
        printf("a spare replaces a voter after %u s of silence%s\n", request->spare_after_s,
               cluster->spares == 0 ? "; the cluster has no spare yet" : "");
    }
    return OUTCOME_OK;
}

enum outcome set_member(struct cluster *cluster, const struct set_request *request)
{
    const enum outcome outcome = run_job(cluster, request);
    roster_client_route(job.node, NULL);
    owner_client_free(job.client);
    explicit_bzero(&job, sizeof job);
    return outcome;
}
