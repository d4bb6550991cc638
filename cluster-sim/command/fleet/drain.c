/* `eidolon host drain` and `host resume`: the steps of drain_node.h for all of the user's clusters
 * that have a node on one host. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/fleet/drain_node.h"
#include "cluster-sim/command/fleet/host_name.h"
#include "cluster-sim/command/nodes/hosts/survey.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/origin.h"
#include "cluster-sim/command/state/registry.h"

static const struct command_option dry_run_option = {
    "--dry-run", .help = "only check that the host can be drained"};

static struct tenant {
    struct cluster cluster;
    unsigned node;
    bool is_bare_metal;
    enum outcome outcome; /* after a failure it takes no further steps */
} tenants[REGISTRY_CLUSTERS_MAX];
static unsigned tenant_count;

/* --- The clusters on the host --- */

static struct tenant *find_tenant(const uint8_t id[CLUSTER_ID_BYTES])
{
    for (unsigned at = 0; at < tenant_count; at++) {
        if (memcmp(tenants[at].cluster.id, id, CLUSTER_ID_BYTES) == 0) {
            return &tenants[at];
        }
    }
    return NULL;
}

/* Of several directories of one cluster, one that reaches the node is used, and the original rather
 * than a copy. */
static void consider(const char *directory, const char *host)
{
    static struct cluster cluster;
    static struct cluster_status status;
    char original[PATH_MAX];
    if (registry_is_gone(directory) || cluster_enter(&cluster, directory) != OUTCOME_OK ||
        host_name_find_node(&cluster, host) == 0) {
        return;
    }
    struct tenant *tenant = find_tenant(cluster.id);
    if (tenant != NULL && origin_find(&cluster, original)) {
        return;
    }
    const enum outcome outcome = roster_client_refresh(&cluster, &status);
    const unsigned node = host_name_find_node(&cluster, host);
    if (node != 0 &&
        (tenant == NULL || (outcome == OUTCOME_OK && !status.nodes[node].host_silent))) {
        tenant = tenant != NULL ? tenant : &tenants[tenant_count++];
        *tenant = (struct tenant){cluster, node, node_is_bare_metal(&status.nodes[node]), outcome};
    }
}

static enum outcome find_tenants(const char *host)
{
    static struct registry registry;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    TRY(host_name_check(host));
    TRY(registry_read(&registry));
    for (unsigned at = 0; at < registry.count; at++) {
        consider(registry.directories[at], host);
    }
    return tenant_count > 0 ? OUTCOME_OK
                            : outcome_fail(OUTCOME_NOT_FOUND,
                                           "none of your clusters has a node on %s; see: %s list",
                                           host, command_name());
}

typedef enum outcome tenant_step(struct cluster *cluster, unsigned node);

static enum outcome take_step(struct tenant *tenant, tenant_step *step)
{
    return chdir(tenant->cluster.directory) == 0
               ? step(&tenant->cluster, tenant->node)
               : outcome_fail(OUTCOME_FAILED, "cannot enter %s: %s", tenant->cluster.shown,
                              strerror(errno));
}

/* Returns the first failure, of this step or an earlier one. */
static enum outcome for_each_tenant(tenant_step *step)
{
    enum outcome first = OUTCOME_OK;
    for (struct tenant *tenant = tenants; tenant < tenants + tenant_count; tenant++) {
        if (tenant->outcome == OUTCOME_OK) {
            tenant->outcome = take_step(tenant, step);
        }
        first = first == OUTCOME_OK ? tenant->outcome : first;
    }
    return first;
}

/* --- Draining --- */

/* One of two rivals gets all locks, as the other gives up at its first failure. */
static enum outcome lock(struct cluster *cluster, unsigned node)
{
    (void)node;
    return operation_claim(cluster, "host drain");
}

static enum outcome stop_tenants(const char *host, bool is_dry_run)
{
    if (for_each_tenant(drain_node_check) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED, "%s cannot be drained now; nothing was changed", host);
    }
    if (!is_dry_run && for_each_tenant(drain_node_stop) != OUTCOME_OK) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s is not completely drained; try again, or undo it: %s host resume %s", host,
            command_name(), host);
    }
    return OUTCOME_OK;
}

/* Only the host itself knows of clusters that are not in the list. */
static enum outcome check_empty(const char *host, bool is_dry_run)
{
    static struct host_survey survey;
    const char *own = is_dry_run ? "can be stopped" : "are stopped";
    const char *login =
        strchr(host, '@') != NULL ? host : tenants[0].cluster.hosts.names[tenants[0].node - 1];
    const int end = tenants[0].is_bare_metal ? 0 : host_survey_take(login, &survey);
    if (end != 0 && host_survey_explain(login, end) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "your nodes on %s %s, but it may run others; look there: systemctl "
                            "list-units 'eidolon-*'",
                            host, own);
    }
    unsigned running = 0;
    for (const struct host_node *node = survey.nodes; node < survey.nodes + survey.count; node++) {
        const struct tenant *tenant = find_tenant(node->cluster_id);
        if (node->is_running && !(is_dry_run && tenant != NULL && tenant->node == node->number)) {
            progress("%s still runs the node in %s", host, node->directory);
            running++;
        }
    }
    return running == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_DEGRADED,
                              "your nodes on %s %s, but it is not empty; ask the others' owners to "
                              "drain it too, or add their clusters to your list: %s status DIR",
                              host, own, command_name());
}

static enum outcome run_drain(const struct arguments *arguments)
{
    const char *host = arguments_word(arguments, 0);
    const bool is_dry_run = arguments_has(arguments, &dry_run_option);
    TRY(find_tenants(host));
    for (unsigned at = 0; at < tenant_count; at++) {
        TRY(take_step(&tenants[at], lock));
    }
    const enum outcome outcome = stop_tenants(host, is_dry_run);
    for (unsigned at = 0; at < tenant_count; at++) {
        (void)take_step(&tenants[at], drain_node_release);
    }
    TRY(outcome);
    TRY(check_empty(host, is_dry_run));
    if (is_dry_run) {
        printf("%s can be drained\n", host);
    } else {
        printf("%s is drained; afterwards: %s host resume %s\n", host, command_name(), host);
    }
    return OUTCOME_OK;
}

static enum outcome run_resume(const struct arguments *arguments)
{
    TRY(find_tenants(arguments_word(arguments, 0)));
    (void)for_each_tenant(drain_node_resume);
    return for_each_tenant(drain_node_await);
}

const struct command cmd_host_drain = {
    .name = "host drain",
    .form = "HOST [OPTIONS]",
    .summary = "empty a host for maintenance",
    .details = "For each cluster of `list`, moves the world away from HOST and stops the node, "
               "which stays down when HOST reboots. It changes nothing if any cluster would lose "
               "its quorum, or has another voter that is not ready. The exit code is 3 if HOST "
               "still runs nodes of other clusters, or cannot be asked for them over ssh.",
    .options = {&dry_run_option},
    .example = "host drain a",
    .alone = run_drain,
};

const struct command cmd_host_resume = {
    .name = "host resume",
    .form = "HOST",
    .summary = "start the nodes that `host drain` has stopped",
    .details = "Waits until they are ready. The exit code is 3 if one makes no progress for 60 "
               "seconds, or stays down because another command has stopped it.",
    .example = "host resume a",
    .alone = run_resume,
};
