#include "cluster-sim/command/nodes/status_world.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/exec.h"

/* --- Does it answer? --- */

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

/* --- What does it know? --- */

/* A line for each node: its number, is it heard of, has it a vote, does it run the world; and the
 * world's epoch. */
static const char question[] = "import eidolon\n"
                               "for n in eidolon.nodes():\n"
                               "    print('node', n['node'], int(n['up']), int(n['voter']), "
                               "int(n['host']), eidolon.epoch())\n";

static void take_line(const struct cluster *cluster, struct cluster_status *status,
                      const char *line)
{
    unsigned number, up, voter, host;
    unsigned long long epoch;
    if (sscanf(line, "node %u %u %u %u %llu", &number, &up, &voter, &host, &epoch) != 5 ||
        number < 1 || number > cluster->nodes) {
        return;
    }
    struct node_status *about = &status->nodes[number];
    if (host != 0) {
        status->host = number;
        about->world_epoch = epoch;
    }
    if (!about->host_silent) {
        return; /* it told more itself */
    }
    about->unknown = false;
    about->voter = voter != 0;
    about->state = up == 0 ? NODE_DOWN : voter == 0 ? NODE_JOINING : NODE_UP;
    about->need = up == 0 && about->never_seen ? NEED_DEPLOY : NEED_HOST;
    if (up == 0) {
        (void)snprintf(about->reason, sizeof about->reason, "the world's node has no link to it");
    }
}

void status_world_ask(const struct cluster *cluster, struct cluster_status *status)
{
    char *answer = NULL;
    char session[COMMAND_SESSION_NAME_BYTES_MAX + 1] = ""; /* ends with the question */
    size_t bytes = 0;
    struct exec_request request = {.cluster = cluster,
                                   .what = "asking the world",
                                   .target = "/run/status",
                                   .greeting = "run 1",
                                   .source = question,
                                   .bytes = sizeof question - 1,
                                   .timeout_s = COMMAND_WORLD_TELLS_S,
                                   .session = session};
    if (exec_ask(&request, &answer, &bytes) == OUTCOME_OK) {
        char *rest = answer;
        for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
            take_line(cluster, status, line);
        }
    }
    free(answer);
}
