/* Receives a kernel or a bundle in chunks (include/agent/agent.h). The node's files do not change
 * until the upload is complete. */
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/qemu.h"

/* Write the request's data to `path`, at the offset in `text`. Offset 0 truncates the file. */
static const char *take_piece(const char *path, size_t bytes_max, const char *text,
                              const struct owner_request *request)
{
    const size_t bytes = request->data_bytes;
    uint64_t from;
    if (bytes == 0 || !parse_number(text, 0, bytes_max, &from)) {
        return "error INVALID a chunk needs an offset and data\n";
    }
    int descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | (from == 0 ? O_TRUNC : 0), 0600);
    bool good =
        descriptor >= 0 && pwrite(descriptor, request->data, bytes, (off_t)from) == (ssize_t)bytes;
    if (descriptor >= 0) {
        close(descriptor);
    }
    return good ? "ok\n" : "error IO_ERROR the host cannot keep it; has its disk room?\n";
}

/* --- A kernel --- */

/* Put what came in place of the kernel, if its BLAKE2b of 16 bytes is `checksum` in hex. */
static bool keep_kernel(const char *fresh, const char *path, const char *checksum)
{
    uint8_t wanted[16], found[16];
    char *data;
    size_t bytes;
    if (!parse_hex(checksum, wanted, sizeof wanted) ||
        file_load(fresh, COMMAND_KERNEL_BYTES_MAX, &data, &bytes) != 0) {
        return false;
    }
    (void)crypto_generichash(found, sizeof found, (const uint8_t *)data, bytes, NULL, 0);
    bool good = memcmp(found, wanted, sizeof found) == 0 && file_write(path, data, bytes) == 0;
    free(data);
    unlink(fresh);
    return good;
}

const char *agent_take_kernel(const struct agent *agent, const char *text,
                              const struct owner_request *request)
{
    char path[NODE_PATH_BYTES], fresh[NODE_PATH_BYTES];
    node_path(path, agent->node, "kernel.elf");
    node_path(fresh, agent->node, "kernel.elf.part");
    if (strncmp(text, "done ", 5) != 0) {
        return take_piece(fresh, COMMAND_KERNEL_BYTES_MAX, text, request);
    }
    if (!keep_kernel(fresh, path, text + 5)) {
        return "error CORRUPT the kernel did not arrive whole\n";
    }
    event_note(agent->node, EVENT_INFO, EVENT_UPGRADE,
               "node %u starts with another kernel next time", agent->node);
    return "ok\n";
}

/* --- A bundle --- */

const char *agent_take_bundle(struct agent *agent, const char *text,
                              const struct owner_request *request)
{
    if (strcmp(text, "drop") == 0) {
        node_directory_drop(agent->node);
        return "ok\n";
    }
    if (agent->wanted || qemu_running(agent->node, NULL)) {
        bool idle = strcmp(text, "take") == 0 && !node_directory_waits();
        return idle ? "ok\n" : "error BUSY the node runs\n";
    }
    if (strcmp(text, "take") == 0) {
        return node_directory_take(&agent->cluster, agent->node) == OUTCOME_OK &&
                       agent_member_update(agent) == 0
                   ? "ok\n"
                   : "error IO_ERROR the host cannot put it in place; its log says why\n";
    }
    if (strcmp(text, "done") == 0) {
        return node_directory_keep(&agent->cluster, agent->node) == OUTCOME_OK
                   ? "ok\n"
                   : "error IO_ERROR the host cannot keep it; its log says why\n";
    }
    return take_piece(NODE_DIRECTORY_PART, BUNDLE_BYTES_MAX, text, request);
}
