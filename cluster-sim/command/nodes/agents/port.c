#include "cluster-sim/command/nodes/agents/port.h"

#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/hosts/survey.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/files.h"

enum { PORT_FIRST = COMMAND_AGENT_PORT, PORT_LAST = PORT_FIRST + AGENT_PORT_CHOICES - 1 };

static struct host_survey survey;
static bool is_used[UINT16_MAX + 1]; /* on any host that was asked */

/* Earlier releases kept no record of --agent-port. */
static bool has_fixed_port(const struct cluster *cluster)
{
    return access(FIXED_PORT_FILE, F_OK) == 0 || cluster->hosts.agent_port < PORT_FIRST ||
           cluster->hosts.agent_port > PORT_LAST;
}

/* Add the ports of `survey` to `is_used`, except for that of `node` of the cluster `id` (NULL: no
 * exception). Returns the port that this node holds, or 0. */
static unsigned mark_used(const uint8_t *id, unsigned node, bool agent_answers)
{
    unsigned held = 0;
    for (unsigned at = 0; at < survey.count; at++) {
        const struct host_node *found = &survey.nodes[at];
        if (id == NULL || found->number != node ||
            memcmp(found->cluster_id, id, CLUSTER_ID_BYTES) != 0) {
            is_used[found->port] = true;
        } else if (found->is_running || agent_answers) {
            held = found->port;
        }
    }
    for (unsigned port = 1; port <= UINT16_MAX; port++) {
        is_used[port] |= survey.is_listening[port] && port != held;
    }
    return held;
}

/* Keeps *port if it is free. */
static enum outcome pick(const char *where, bool is_fixed, unsigned *port)
{
    if (!is_used[*port]) {
        return OUTCOME_OK;
    }
    if (is_fixed) {
        return outcome_fail(OUTCOME_FAILED,
                            "port %u, which --agent-port named, is in use on %s; free it there",
                            *port, where);
    }
    for (unsigned other = PORT_FIRST; other <= PORT_LAST; other++) {
        if (!is_used[other]) {
            progress("port %u is in use on %s, so the agent port is %u; a firewall must allow it",
                     *port, where, other);
            *port = other;
            return OUTCOME_OK;
        }
    }
    return outcome_fail(OUTCOME_FAILED,
                        "ports %d to %d are all in use on %s; free one, or create the cluster with "
                        "--agent-port",
                        PORT_FIRST, PORT_LAST, where);
}

static enum outcome require_survey(const char *host)
{
    const int end = host_survey_take(host, &survey);
    return end == 0 ? OUTCOME_OK : host_survey_explain(host, end);
}

enum outcome agent_port_choose(const struct cluster *cluster, unsigned node, const char *host,
                               unsigned *port)
{
    unsigned chosen = cluster->hosts.agent_port;
    memset(is_used, 0, sizeof is_used);
    TRY(require_survey(host));
    (void)mark_used(cluster->id, node, true); /* the new node replaces that one */
    TRY(pick(host, has_fixed_port(cluster), &chosen));
    *port = chosen;
    return OUTCOME_OK;
}

enum outcome agent_port_choose_common(struct hosts *hosts)
{
    const char *where = "";
    memset(is_used, 0, sizeof is_used);
    for (unsigned at = 0; at < hosts->count; at++) {
        where = is_used[hosts->agent_port] ? where : hosts->names[at];
        TRY(require_survey(hosts->names[at]));
        (void)mark_used(NULL, 0, false);
    }
    return pick(where, hosts->is_port_fixed != 0, &hosts->agent_port);
}

/* The background process would keep asking at the old port. */
static enum outcome store(struct cluster *cluster, unsigned port)
{
    char kernel[NODE_PATH_BYTES];
    TRY(cluster_lock(cluster));
    if (!background_process_end()) {
        cluster_unlock(cluster);
        return outcome_fail(OUTCOME_FAILED, "the background process of %s does not end",
                            cluster->shown);
    }
    cluster->hosts.agent_port = port;
    int error = cluster_write(cluster, "cluster");
    FOR_EACH_NODE (node, cluster->members) {
        node_path(kernel, node, "kernel.elf");
        error = error != 0 ? error : bundle_write(cluster, node, kernel);
    }
    cluster_unlock(cluster);
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, "cluster and the bundles", error);
}

enum outcome agent_port_settle(struct cluster *cluster, node_set nodes)
{
    static struct cluster_status status;
    node_set installed = 0;
    FOR_EACH_NODE (node, cluster->members) {
        installed |= bundle_node_is_known(node) ? node_set_of(node) : 0;
    }
    /* A cluster that is created with a witness begins with its first roster. */
    const bool has_changed = cluster->generation > (installed == 0 ? 1 : 0);
    if (has_changed || has_fixed_port(cluster) || (installed & ~nodes) != 0) {
        return OUTCOME_OK;
    }
    if (installed != 0) {
        status_collect(cluster, &status);
        bool all_answer = true;
        FOR_EACH_NODE (node, nodes) {
            all_answer = all_answer && !status.nodes[node].host_silent;
        }
        if (all_answer || status.leader != 0 || status.world_answers) {
            return OUTCOME_OK;
        }
    }
    unsigned port = cluster->hosts.agent_port;
    const char *where = "";
    memset(is_used, 0, sizeof is_used);
    FOR_EACH_NODE (node, nodes) {
        const char *host = cluster->hosts.names[node - 1];
        where = is_used[port] ? where : host;
        if (host_survey_take(host, &survey) == 0) {
            const bool answers = installed != 0 && !status.nodes[node].host_silent;
            const unsigned held = mark_used(cluster->id, node, answers);
            port = held != 0 && installed == 0 ? held : port; /* another copy of DIR chose it */
        } else if (node_set_has(installed, node)) {
            return OUTCOME_OK; /* it would stay at the old port */
        }
    }
    TRY(pick(where, false, &port));
    return port == cluster->hosts.agent_port ? OUTCOME_OK : store(cluster, port);
}
