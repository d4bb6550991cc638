#include "cluster-sim/command/verbs/log.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents.h"
#include "cluster-sim/command/state/node_identity.h"

static enum outcome copy_file(const struct cluster *cluster, const char *path)
{
    static char buffer[65536];
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/%s: %s", cluster->shown, path,
                            strerror(errno));
    }
    enum outcome outcome = OUTCOME_OK;
    for (;;) {
        ssize_t got = read(descriptor, buffer, sizeof buffer);
        if (got == 0) {
            break;
        }
        int error = got < 0 ? errno : file_write_all(STDOUT_FILENO, buffer, (size_t)got);
        if (error != 0) {
            outcome = outcome_fail(OUTCOME_FAILED, "copying %s/%s to standard output failed: %s",
                                   cluster->shown, path, strerror(error));
            break;
        }
    }
    close(descriptor);
    return outcome;
}

enum outcome command_log(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    if (cluster_on_hosts(cluster) && node_identity_here() != node) {
        enum outcome outcome = background_process_need(cluster);
        return outcome == OUTCOME_OK ? agents_print_log(cluster, node) : outcome;
    }
    if (access(node_path(path, node, "node.log"), F_OK) != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "node %u has no log: it has never been started; start it with: %s node start %s %u",
            node, command_name(), cluster->shown, node);
    }
    return copy_file(cluster, path);
}
