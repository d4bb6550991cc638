#include "cluster-sim/command/state/log_rotation.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"

static bool exceeds(const char *path, off_t bytes_max)
{
    struct stat about;
    return stat(path, &about) == 0 && about.st_size > bytes_max;
}

void log_rotate_stopped(unsigned node)
{
    char path[NODE_PATH_BYTES], older[NODE_PATH_BYTES];
    /* `events` does not read node.log.1, so the log stays until its events can be saved. */
    if (exceeds(node_path(path, node, "node.log"), COMMAND_LOG_BYTES_MAX) &&
        file_free_bytes(path) >= 2 * (uint64_t)COMMAND_EVENTS_BYTES) {
        event_keep(node);
        (void)rename(path, node_path(older, node, "node.log.1"));
    }
    /* Its last line explains why the node is down, so it must be from the last start. */
    if (exceeds(node_path(path, node, "qemu.log"), 0)) {
        (void)rename(path, node_path(older, node, "qemu.log.1"));
    }
}

/* The copy must not take the space that the node's sparse disk needs, even briefly. */
static int copy_log(const char *path, const char *older)
{
    char *content;
    size_t bytes;
    int error = file_map(path, SSIZE_MAX, &content, &bytes);
    if (error == 0) {
        const bool has_room = file_free_bytes(path) >= bytes + COMMAND_FREE_BYTES_MIN;
        error = has_room ? file_write(older, content, bytes) : ENOSPC;
        file_unmap(content, bytes);
    }
    return error;
}

/* Appends what the node has logged since the copy, and truncates the log at once. */
static int truncate_log(const char *path, const char *older)
{
    char piece[BUFSIZ];
    const int copy = open(older, O_WRONLY | O_CLOEXEC), log = open(path, O_RDONLY | O_CLOEXEC);
    for (bool has_more = copy >= 0 && log >= 0; has_more;) {
        const ssize_t got = pread(log, piece, sizeof piece, lseek(copy, 0, SEEK_END));
        has_more = got > 0 && file_write_all(copy, piece, (size_t)got) == 0;
    }
    const int error = truncate(path, 0) == 0 ? 0 : errno;
    close(log);
    close(copy);
    return error;
}

/* QEMU keeps the file open, so it is copied and truncated. Events are saved after the copy:
 * otherwise each failed attempt would append them again, and displace older ones. */
void log_rotate_running(unsigned node)
{
    static bool has_failed[COMMAND_NODES_MAX + 1];
    char path[NODE_PATH_BYTES], older[NODE_PATH_BYTES];
    if (!exceeds(node_path(path, node, "node.log"), COMMAND_LOG_BYTES_MAX)) {
        return;
    }
    int error = copy_log(path, node_path(older, node, "node.log.1"));
    if (error == 0) {
        event_keep(node);
        error = truncate_log(path, older);
    }
    if (error != 0 && !has_failed[node]) {
        progress("cannot rotate the log of node %u: %s", node, strerror(error));
    }
    has_failed[node] = error != 0;
}
