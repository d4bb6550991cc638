#include "cluster-sim/command/backup/follow/source.h"

#include "cluster-sim/command/agent/status_socket.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/node_identity.h"

static struct world_source source = {.disk = -1};

/* The next healthy node after the last one; the leader only if there is no other. 0: none. */
static unsigned choose(struct cluster *cluster)
{
    static struct cluster_status status;
    static unsigned last;
    if (node_identity_here() != 0) {
        return node_identity_here();
    }
    const enum outcome refreshed = roster_client_refresh(cluster, &status);
    (void)refreshed; /* DIR's keys may still do */
    for (unsigned turn = 0; turn < COMMAND_NODES_MAX; turn++) {
        const unsigned node = (last + turn) % COMMAND_NODES_MAX + 1;
        if (status.nodes[node].state == NODE_UP && status.nodes[node].reason[0] == 0 &&
            node != status.leader) {
            return last = node;
        }
    }
    return status.leader;
}

bool follow_source_open(struct cluster *cluster, struct tail_disk *disk)
{
    static char reported[REASON_BYTES_MAX];
    char reason[REASON_BYTES_MAX] = "no node is up";
    world_source_close(&source);
    const unsigned node = cluster_reload(cluster) ? choose(cluster) : 0;
    if (node == 0 || world_source_open_disk(&source, cluster, node, reason) != STATUS_OK) {
        world_source_close(&source);
        if (strcmp(reason, reported) != 0) {
            progress("warning: waiting, as the log cannot be read: %s", reason);
        }
        text_copy(reported, sizeof reported, reason);
        return false;
    }
    reported[0] = 0;
    if (source.host_disk != NULL) {
        host_disk_expect_scattered(source.host_disk);
    }
    *disk = (struct tail_disk){store_superblock(store_file_store(source.file)),
                               store_file_keys(source.file)};
    return true;
}

unsigned follow_source_node(void)
{
    return source.boot.node_number;
}

/* On a host nothing but `status` can be asked. */
const char *follow_source_ask(void *context, const char *line)
{
    static struct background_call call;
    static bool has_warned;
    (void)context;
    if (source.host_disk != NULL) {
        host_disk_forget(source.host_disk);
    }
    const bool has_answer = node_identity_here() != 0
                                ? status_socket_ask(call.text, sizeof call.text) == NULL
                                : node_request(&call, follow_source_node(),
                                               COMMAND_STATUS_DEADLINE_MS, "%s", line) == STATUS_OK;
    if (has_answer && !has_warned && strstr(call.text, "\ncurrent ") == NULL) {
        progress("waiting until node %u is in step with a majority; if that lasts, see whether "
                 "the cluster needs `upgrade`",
                 follow_source_node());
        has_warned = true;
    }
    return has_answer ? call.text : NULL;
}

enum status follow_source_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    (void)context;
    return source.raw.read(source.raw.context, offset, buffer, bytes);
}
