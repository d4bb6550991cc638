#include "cluster-sim/command/verbs/network.h"

#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/verbs/output.h"

static struct background_call call;

static enum outcome ask_formatted(const struct cluster *cluster, const char *what, const char *verb,
                                  unsigned a, unsigned b, bool two)
{
    char request[64];
    if (two) {
        snprintf(request, sizeof request, "%s %u %u", verb, a, b);
    } else {
        snprintf(request, sizeof request, "%s %u", verb, a);
    }
    return background_ask(cluster, &call, what, request);
}

enum outcome command_cut(const struct cluster *cluster, unsigned from, unsigned to, bool one_way)
{
    enum outcome outcome = ask_formatted(cluster, "fault cut", "cut", from, to, true);
    if (outcome == OUTCOME_OK && !one_way) {
        outcome = ask_formatted(cluster, "fault cut", "cut", to, from, true);
    }
    return outcome;
}

enum outcome command_isolate(const struct cluster *cluster, unsigned node)
{
    return ask_formatted(cluster, "fault isolate", "isolate", node, 0, false);
}

enum outcome command_heal(const struct cluster *cluster)
{
    return background_ask(cluster, &call, "fault heal", "heal");
}

enum outcome command_capture(const struct cluster *cluster, const char *file)
{
    char path[PATH_MAX];
    char what[PATH_MAX + 16];
    char request[PATH_MAX + 16];
    if (!cluster_resolve(cluster, file, path)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the capture file is too long");
    }
    snprintf(request, sizeof request, "capture %s", path);
    snprintf(what, sizeof what, "capture into %s", path);
    enum outcome outcome = output_check(path);
    outcome = outcome == OUTCOME_OK ? background_ask(cluster, &call, what, request) : outcome;
    if (outcome == OUTCOME_OK) {
        progress("all frames of the switch go to %s until: %s capture %s --stop", path,
                 command_name(), cluster->shown);
    }
    return outcome;
}

enum outcome command_capture_stop(const struct cluster *cluster)
{
    return background_ask(cluster, &call, "capture", "capture-stop");
}

enum outcome command_port(const struct cluster *cluster)
{
    if (!placement_of(cluster)->has_switch) {
        return outcome_fail(OUTCOME_FAILED,
                            "port failed: the nodes of %s run on hosts, so there is no switch here",
                            cluster->shown);
    }
    enum outcome outcome = background_ask(cluster, &call, "port", "ping");
    if (outcome == OUTCOME_OK) {
        printf("%s/port.sock\n", cluster->directory);
        if (strlen(cluster->directory) + sizeof "/port.sock" >
            sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
            progress("that path is longer than an address of a Unix socket may be; connect to "
                     "port.sock from within the directory");
        }
    }
    return outcome;
}
