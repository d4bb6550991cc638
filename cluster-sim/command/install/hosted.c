#include "cluster-sim/command/install/hosted.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/agent/install.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/hosts/shell.h"
#include "cluster-sim/command/state/files.h"

/* The bundle goes through standard input, so it appears in no command line. The only user inputs in
 * the script are two names, which have no shell metacharacters. */
static const char script[] =
    HOST_SHELL_BEGIN "command -v qemu-system-x86_64 >/dev/null || exit 92; "
                     "file=$(mktemp) && cat >\"$file\" || exit 94; "
                     "$as \"$eidolon\" node install \"$file\" --name=%s --bridge %s%s; "
                     "status=$?; rm -f \"$file\"; exit $status" HOST_SHELL_END;

/* What to do about how the host ended. */
static enum outcome explain(const struct cluster *cluster, unsigned node, int end,
                            const char *bridge)
{
    const char *host = cluster->hosts.names[node - 1];
    char bundle[COMMAND_HOST_NAME_BYTES_MAX + 8];
    bundle_name(cluster, node, bundle);
    switch (end) {
    case OUTCOME_OK:
        return OUTCOME_OK;
    case OUTCOME_DEGRADED:
        return outcome_fail(OUTCOME_DEGRADED,
                            "node %u is installed on %s and does not run (see the reason above); "
                            "all nodes there: ssh %s systemctl list-units 'eidolon-*'",
                            node, host, host);
    case HOST_SHELL_NO_QEMU:
        return outcome_fail(OUTCOME_FAILED,
                            "%s has no QEMU: ssh -t %s sudo apt-get install qemu-system-x86; then "
                            "try again",
                            host, host);
    case HOST_SHELL_NO_ROOT:
        return outcome_fail(OUTCOME_FAILED,
                            "%s wants a password before you are root there; carry the file: scp "
                            "%s/%s %s: && ssh -t %s sudo eidolon node install %s --bridge %s",
                            host, cluster->shown, bundle, host, host, bundle, bridge);
    case HOST_SHELL_NO_ROOM:
        return outcome_fail(OUTCOME_FAILED, "%s has no space for the bundle in its /tmp", host);
    default:
        return host_shell_explain(host, end) == OUTCOME_OK
                   ? outcome_fail(OUTCOME_FAILED,
                                  "node %u is not installed on %s (see the reason above)", node,
                                  host)
                   : OUTCOME_FAILED;
    }
}

enum outcome hosted_install(const struct cluster *cluster, unsigned node, const char *bridge,
                            bool force)
{
    char command[sizeof script + IFNAMSIZ + sizeof " --force" + INSTALL_NAME_BYTES],
        kernel[NODE_PATH_BYTES];
    char bundle[COMMAND_HOST_NAME_BYTES_MAX + 8];
    const char *host = cluster->hosts.names[node - 1];
    /* Include changes to the directory since `create`. */
    int error = bundle_write(cluster, node, node_path(kernel, node, "kernel.elf"));
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write the bundle of %s in %s: %s", host,
                            cluster->shown, strerror(error));
    }
    char name[INSTALL_NAME_BYTES];
    text_copy(name, sizeof name, basename(cluster->directory));
    for (char *at = name; *at != 0; at++) {
        if (strchr(INSTALL_NAME_LETTERS, *at) == NULL) {
            *at = '_';
        }
    }
    (void)snprintf(command, sizeof command, script, name, bridge, force ? " --force" : "");
    progress("%s: node %u", host, node);
    int end = host_shell_run(host, command, bundle_name(cluster, node, bundle));
    if (end == OUTCOME_OK || end == OUTCOME_DEGRADED) {
        bundle_node_was_seen(cluster, node); /* its first disk is made */
    }
    return explain(cluster, node, end, bridge);
}
