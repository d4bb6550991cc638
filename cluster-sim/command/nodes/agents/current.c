/* Is this copy of the cluster's directory current? The agents are asked before a command sends
 * them anything from it. Hosts check bundles themselves (agent/stale_bundle.h), but a blank host
 * has nothing to compare with. */
#include <string.h>

#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/state/disk.h"

#define SUSPENDED "is suspended, as it has the world from before a `recover`; nothing was changed"

/* An agent that accepts us has its identity from this directory, and `recover` gives new keys to
 * all such agents. So if the keys differ, the host's are the newer ones. */
static bool has_other_keys(unsigned node)
{
    static struct background_call call;
    char digest[DISK_KEY_DIGEST_DIGITS + 1];
    return disk_read_key_digest(node, digest) == 0 &&
           node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "agent has-keys %s", digest) ==
               STATUS_STALE;
}

/* The revision rises only when a `resize` ends, but these never shrink. */
static bool has_larger_sizes(const struct cluster *cluster, const struct agent_settings *own)
{
    return own->world_mib > cluster->world_memory_mib || own->disk_mib > cluster->disk_mib;
}

/* Unless it was rolled back since: then it is suspended, and the directory is not to blame. */
static enum outcome refuse_suspended(const struct cluster *cluster, const struct node_status *about,
                                     unsigned node, const char *what)
{
    char directory[HOSTS_NODE_DIRECTORY_BYTES];
    const char *host = hosts_address_of(cluster->hosts.names[node - 1]);
    if (node_is_bare_metal(about)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: node %u on %s " SUSPENDED "; see what to do: %s status %s",
                            what, node, host, command_name(), cluster->shown);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s refused: node %u on %s " SUSPENDED "; to save its disk, as root there: "
                        "eidolon backup %s FILE; then let it join with a blank disk: %s deploy %s "
                        "%s --force",
                        what, node, host, hosts_node_directory(cluster->id, node, directory),
                        command_name(), cluster->shown, host);
}

/* `sends_bundles`: they would apply an unfinished change to all nodes at once. */
static enum outcome require_settings(const struct cluster *cluster,
                                     const struct settings_survey *survey, const char *what,
                                     bool sends_bundles)
{
    if (survey->directory_lags && strcmp(what, "network set") != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s refused: the directory %s is out of date: the nodes have other sizes, another "
            "network or other settings; nothing was changed; update it: %s status %s",
            what, cluster->shown, command_name(), cluster->shown);
    }
    if (!sends_bundles) {
        return OUTCOME_OK;
    }
    /* A lost node must be replaced before the change can finish. */
    if (survey->lagging != 0 && survey->answered == cluster->members &&
        strcmp(what, "deploy") == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: a change of settings is unfinished; first: %s network "
                            "set %s",
                            what, command_name(), cluster->shown);
    }
    bool is_edited = survey->answered != 0 &&
                     !operation_is_unfinished(cluster, survey->answered, OPERATION_SIZES);
    FOR_EACH_NODE (node, survey->answered) {
        const struct agent_settings *own = &survey->of[node];
        is_edited &= own->disk_mib != cluster->disk_mib ||
                     (own->memory_mib != 0 && cluster->member[node - 1].memory_mib == 0 &&
                      own->memory_mib != cluster->memory_mib);
    }
    return !is_edited
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "%s refused: no node has the `memory_mib` and `disk_mib` of "
                              "%s/cluster; to change them: %s resize %s --memory %u --disk %u",
                              what, cluster->shown, command_name(), cluster->shown,
                              cluster->memory_mib, cluster->disk_mib);
}

enum outcome agents_require_current(const struct cluster *cluster,
                                    const struct cluster_status *status, const char *what,
                                    bool sends_kept_kernel)
{
    struct settings_survey survey;
    node_set asked = node_settings_reachable(cluster, status);
    FOR_EACH_NODE (node, cluster->members) {
        asked &= status_is_suspended(status, node) ? ~node_set_of(node) : asked;
    }
    node_settings_survey(cluster, asked, &survey);
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        char kernel[NODE_PATH_BYTES];
        const char *difference = NULL;
        if (about->host_silent || about->bundle_waits || release_is_too_old(agents_release(node))) {
            continue;
        }
        if (status_is_suspended(status, node)) {
            /* `deploy` touches such a node only on request. */
            if (strcmp(what, "deploy") != 0 && has_other_keys(node)) {
                return refuse_suspended(cluster, about, node, what);
            }
            continue;
        }
        if (has_other_keys(node)) {
            difference = "other keys (`recover`)";
        } else if (has_larger_sizes(cluster, &survey.of[node])) {
            difference = "other sizes (`resize`; `status` fetches them)";
        } else if (sends_kept_kernel && about->answered &&
                   !kernel_may_be_release(node_path(kernel, node, "kernel.elf"), about->release)) {
            difference = "another kernel (`upgrade`)";
        }
        if (difference != NULL && node_is_bare_metal(about)) {
            return outcome_fail(
                OUTCOME_FAILED,
                "%s refused: node %u on %s has %s than the directory %s; nothing was changed; use "
                "the copy of the directory in which that command was run, or restore it from a "
                "later backup%s",
                what, node, hosts_address_of(cluster->hosts.names[node - 1]), difference,
                cluster->shown,
                about->machine == MACHINE_MEDIUM
                    ? "; if it is the node's ISO that is out of date, boot a new one from `image`"
                    : "");
        }
        if (difference != NULL) {
            char directory[HOSTS_NODE_DIRECTORY_BYTES];
            return outcome_fail(
                OUTCOME_FAILED,
                "%s refused: the directory %s is out of date: node %u on %s has %s; nothing was "
                "changed; use the copy of the directory in which that command was run; if it is "
                "lost, update this one from each host: copy the files cluster, node%u/boot.conf "
                "and node%u/kernel.elf from %s (see docs/hosts.md)",
                what, cluster->shown, node, hosts_address_of(cluster->hosts.names[node - 1]),
                difference, node, node, hosts_node_directory(cluster->id, node, directory));
        }
    }
    return require_settings(cluster, &survey, what, sends_kept_kernel);
}
