#include "cluster-sim/command/client/status_ask.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/client/exec.h"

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
        !cluster_has(cluster, number)) {
        return;
    }
    struct node_status *about = &status->nodes[number];
    if (host != 0) {
        status->host = number;
        about->world_epoch = epoch;
    }
    if (!about->host_silent) {
        return; /* its own report has more detail */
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
