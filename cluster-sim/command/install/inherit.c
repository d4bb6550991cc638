#include "cluster-sim/command/install/inherit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"

static bool runs_kernel(const struct node_status *about, const char *kernel)
{
    return about->kernel.hash[0] != 0 ? kernel_has_hash(kernel, about->kernel.hash)
                                      : kernel_may_be_release(kernel, about->release);
}

enum outcome inherit_own_kernel(const struct cluster *cluster, const struct cluster_status *status)
{
    char own[PATH_MAX], kept[NODE_PATH_BYTES];
    FOR_EACH_NODE (node, own_file_exists(OWN_FILE_KERNEL, own) ? cluster->members : 0) {
        const struct node_status *about = &status->nodes[node];
        node_path(kept, node, "kernel.elf");
        if (about->answered && !about->kernel.is_trial && !runs_kernel(about, kept) &&
            runs_kernel(about, own)) {
            TRY(kernel_keep(cluster, own, kept));
        }
    }
    return OUTCOME_OK;
}

bool inherit_find_kernel(const struct cluster *cluster, const struct cluster_status *status,
                         char path[PATH_MAX])
{
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].answered && !status->nodes[node].kernel.is_trial &&
            node_ops(cluster)->find_kernel(status, node, path)) {
            return true;
        }
    }
    return false;
}

enum outcome inherit_kernel(const struct cluster *cluster, const struct cluster_status *status,
                            unsigned node)
{
    char current[PATH_MAX], kept[NODE_PATH_BYTES];
    return inherit_find_kernel(cluster, status, current)
               ? kernel_keep(cluster, current, node_path(kept, node, "kernel.elf"))
               : OUTCOME_OK;
}

enum { KEY_DIGITS = 2 * IDENTITY_PUBLIC_BYTES };

/* The key that most of the other nodes have; a single one may have missed its revocation. */
static bool find_common_key(const struct cluster *cluster, const struct cluster_status *current,
                            const struct monitor_kind *kind, unsigned new_node,
                            char digits[KEY_DIGITS + 1])
{
    static struct background_call call;
    char keys[COMMAND_NODES_MAX + 1][KEY_DIGITS + 1] = {""};
    node_set others = cluster->members & ~node_set_of(new_node);
    FOR_EACH_NODE (node, others) {
        if (current->nodes[node].host_silent ||
            node_request(&call, node, COMMAND_STATUS_DEADLINE_MS, "agent members") != STATUS_OK) {
            continue;
        }
        const char *line = strstr(call.text, kind->request);
        if (line == NULL || sscanf(line, "%*s %64[0-9a-f]", keys[node]) != 1) {
            others &= ~node_set_of(node); /* it has none, as it may be new too */
        }
    }
    FOR_EACH_NODE (node, others) {
        node_set holders = 0;
        FOR_EACH_NODE (other, others) {
            holders |= strcmp(keys[node], keys[other]) == 0 ? node_set_of(other) : 0;
        }
        if (keys[node][0] != 0 && node_set_is_majority(holders, others)) {
            memcpy(digits, keys[node], sizeof keys[node]);
            return true;
        }
    }
    return false;
}

static enum outcome inherit_key(const struct cluster *cluster, const struct cluster_status *current,
                                const struct monitor_kind *kind, unsigned new_node)
{
    static struct background_call call;
    struct monitor_key key;
    struct identity identity;
    char digits[KEY_DIGITS + 1];
    int error = secrets_prepare();
    error = error != 0 ? error : monitor_read(kind->kept_file, 0, &key);
    if (error == 0) {
        identity_from_seed(&identity, key.seed);
        format_hex(identity.public_key, sizeof identity.public_key, digits);
        identity_wipe(&identity);
    }
    explicit_bzero(&key, sizeof key);
    /* The new node is last: only the others know whether the key was revoked. */
    enum status status = STATUS_IO_ERROR;
    for (unsigned at = 0; at < COMMAND_NODES_MAX && error == 0 && status != STATUS_STALE; at++) {
        const unsigned node = (new_node + at) % COMMAND_NODES_MAX + 1;
        if (cluster_has(cluster, node) && !current->nodes[node].host_silent) {
            status = node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "agent %s %s",
                                  kind->request, digits);
        }
    }
    if ((error == ENOENT || status == STATUS_STALE) &&
        find_common_key(cluster, current, kind, new_node, digits)) {
        error = 0;
        status = node_request(&call, new_node, COMMAND_MANAGEMENT_DEADLINE_MS, "agent %s %s",
                              kind->request, digits);
    }
    return status == STATUS_OK || error == ENOENT
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_DEGRADED,
                              "node %u is installed, but lacks the %s: %s; send it: %s "
                              "monitor-key %s%s",
                              new_node, kind->name, error != 0 ? strerror(error) : call.sentence,
                              command_name(), cluster->shown, kind->option);
}

enum outcome inherit_monitor_key(const struct cluster *cluster,
                                 const struct cluster_status *current, unsigned new_node)
{
    const enum outcome first = inherit_key(cluster, current, &monitor_read_only, new_node);
    const enum outcome second = inherit_key(cluster, current, &monitor_follow, new_node);
    return first != OUTCOME_OK ? first : second;
}
