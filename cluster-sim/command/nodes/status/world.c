#include "cluster-sim/command/nodes/status/world.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/placement.h"

/* NULL: it does, with the first word of its ssh. Otherwise why not. */
static const char *knock(const uint8_t world[4])
{
    static const char greeting[] = "SSH-";
    char word[sizeof greeting - 1];
    uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_DEADLINE_MS;
    int connection = tcp_begin(world, COMMAND_WORLD_SSH_PORT);
    if (connection < 0) {
        return strerror(-connection);
    }
    bool came = descriptor_wait(connection, POLLOUT, deadline_ms);
    int error = came ? tcp_error(connection) : 0;
    came = came && error == 0 && descriptor_wait(connection, POLLIN, deadline_ms);
    ssize_t got = came ? read(connection, word, sizeof word) : 0;
    close(connection);
    if (error != 0) {
        return strerror(error);
    }
    if (!came) {
        return "nothing came in time";
    }
    return got == sizeof word && memcmp(word, greeting, sizeof word) == 0 ? NULL
                                                                          : "it has no ssh there";
}

void status_world_knock(const struct cluster *cluster, struct cluster_status *status)
{
    uint8_t world[4];
    char address[INET_ADDRSTRLEN];
    cluster_world_address(cluster, world);
    (void)inet_ntop(AF_INET, world, address, sizeof address);
    const char *reason = knock(world);
    status->world_answers = reason == NULL;
    if (reason != NULL) {
        (void)snprintf(status->world_reason, sizeof status->world_reason,
                       "it does not answer at %s (%s), and too few nodes can be asked why", address,
                       reason);
    }
}
