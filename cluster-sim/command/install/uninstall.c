#include "cluster-sim/command/install/uninstall.h"

#include <stdio.h>

#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/hosts/shell.h"

/* The inserted names come from hosts.h and have no shell metacharacters. A node that was installed
 * with --folder has its service, but its files are elsewhere. */
static const char script[] =
    HOST_SHELL_BEGIN "folder=%s; "
                     "if ! $as test -e $folder; then "
                     "test -e /etc/systemd/system/eidolon-%s.service && exit 96; exit 95; fi; "
                     "$as \"$eidolon\" node uninstall $folder --erase" HOST_SHELL_END;
enum { ELSEWHERE = 96, SCRIPT_BYTES = sizeof script + 2 * HOSTS_NODE_DIRECTORY_BYTES };

bool uninstall_hosted(const struct cluster *cluster, unsigned node, const char *host)
{
    char directory[HOSTS_NODE_DIRECTORY_BYTES], name[HOSTS_NODE_NAME_BYTES], line[SCRIPT_BYTES];
    hosts_node_directory(cluster->id, node, directory);
    (void)snprintf(line, sizeof line, script, directory, hosts_node_name(cluster->id, node, name));
    progress("%s: node %u", host, node);
    int end = host_shell_run(host, line, "/dev/null");
    if (end == OUTCOME_OK) {
        return true;
    }
    if (end == HOST_SHELL_NO_NODE) {
        progress("%s has no node of this cluster", host);
        return true;
    }
    enum outcome said = host_shell_explain(host, end);
    (void)said;
    progress(
        "%s still has node %u, with its service, its disk and its keys; as root there: eidolon "
        "node uninstall %s --erase",
        host, node, end == ELSEWHERE ? "FOLDER" : directory);
    return false;
}

bool uninstall_machine(const struct cluster *cluster, unsigned node,
                       const struct node_status *about)
{
    const char *address = hosts_address_of(cluster->hosts.names[node - 1]);
    if (about->machine == MACHINE_ERASED) {
        return true;
    }
    if (agents_send_to_node(cluster, node, "stop") != OUTCOME_OK ||
        agents_send_to_node(cluster, node, "erase") != OUTCOME_OK) {
        if (!about->host_silent && about->pid == 0 && !about->bundle_waits &&
            about->machine == MACHINE_MEDIUM && !bundle_node_is_known(node)) {
            progress("%s was never seen with data; erase its boot medium, which has the keys",
                     address);
            return true;
        }
        progress("%s may still have node %u, with its data and its keys; switch it on, or erase "
                 "its disk by other means",
                 address, node);
        return false;
    }
    machine_kind_remember(node, MACHINE_ERASED);
    progress("%s: node %u is erased; %s", address, node,
             about->machine == MACHINE_MEDIUM
                 ? "switch the machine off, and erase its boot medium, which still has the keys"
                 : "the machine can be installed again");
    return true;
}
