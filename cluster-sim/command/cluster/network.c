/* The commands that the background process carries out: `fault`, `capture` and `port`. */
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/output.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/state/cluster.h"

static const struct command_option one_way_option = {"--one-way",
                                                     .help = "drop only the frames from A to B"};
static const struct command_option stop_option = {"--stop", .help = "end the capture"};

static struct background_call call;

/* One direction. The ends are node numbers, or 0 for the outside. */
static enum outcome cut(const struct cluster *cluster, unsigned from, unsigned to)
{
    char request[64];
    (void)snprintf(request, sizeof request, "cut %u %u", from, to);
    return background_ask(cluster, &call, "fault cut", request);
}

static enum outcome command_isolate(struct cluster *cluster, unsigned node)
{
    char request[64];
    (void)snprintf(request, sizeof request, "isolate %u", node);
    return background_ask(cluster, &call, "fault isolate", request);
}

static enum outcome command_heal(struct cluster *cluster, const struct arguments *arguments)
{
    (void)arguments;
    return background_ask(cluster, &call, "fault heal", "heal");
}

static enum outcome command_capture(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments_has(arguments, &stop_option)) {
        return background_ask(cluster, &call, "capture", "capture-stop");
    }
    const char *file = arguments_word(arguments, 1);
    char path[PATH_MAX];
    char what[PATH_MAX + 16];
    char request[PATH_MAX + 16];
    if (!cluster_resolve(cluster, file, path)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the capture file is too long");
    }
    snprintf(request, sizeof request, "capture %s", path);
    snprintf(what, sizeof what, "capture into %s", path);
    TRY(output_check(path));
    TRY(background_ask(cluster, &call, what, request));
    progress("all frames of the switch go to %s until: %s capture %s --stop", path, command_name(),
             cluster->shown);
    return OUTCOME_OK;
}

static enum outcome command_port(struct cluster *cluster, const struct arguments *arguments)
{
    (void)arguments;
    TRY(background_ask(cluster, &call, "port", "ping"));
    printf("%s/port.sock\n", cluster->directory);
    if (strlen(cluster->directory) + sizeof "/port.sock" >
        sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
        progress("that path is longer than an address of a Unix socket may be; connect to "
                 "port.sock from within the directory");
    }
    return OUTCOME_OK;
}

/* An end of a cable: a node, or `outside`. */
static enum outcome take_end(const struct cluster *cluster, const char *text, unsigned *end)
{
    if (strcmp(text, "outside") == 0) {
        *end = 0;
        return OUTCOME_OK;
    }
    return cluster_parse_node(cluster, text, end);
}

static enum outcome run_fault_cut(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned from, to;
    TRY(take_end(cluster, arguments_word(arguments, 1), &from));
    TRY(take_end(cluster, arguments_word(arguments, 2), &to));
    if (from == to) {
        return outcome_fail(OUTCOME_USAGE, "a link has two different ends");
    }
    TRY(cut(cluster, from, to));
    return arguments_has(arguments, &one_way_option) ? OUTCOME_OK : cut(cluster, to, from);
}

const struct command cmd_fault_cut = {
    .name = "fault cut",
    .form = "DIR A B [OPTIONS]",
    .summary = "cut the network link between two nodes",
    .details = "A and B are node numbers. One of them may be `outside`, "
               "the clients' side. Not for a cluster on hosts.",
    .options = {&one_way_option},
    .example = "fault cut demo 1 2",
    .needs = NEEDS_SWITCH,
    .with = run_fault_cut,
};

const struct command cmd_fault_isolate = {
    .name = "fault isolate",
    .form = "DIR NODE",
    .summary = "cut all network links of a node",
    .example = "fault isolate demo 1",
    .needs = NEEDS_SWITCH,
    .on_node = command_isolate,
};

const struct command cmd_fault_heal = {
    .name = "fault heal",
    .form = "DIR",
    .summary = "restore all network links",
    .example = "fault heal demo",
    .needs = NEEDS_SWITCH,
    .with = command_heal,
};

const struct command cmd_capture = {
    .name = "capture",
    .form = "DIR FILE.pcap|OPTION",
    .summary = "capture the cluster's Ethernet frames in a pcap file",
    .details = "The capture runs in the background, up to 1 GiB. Not for a cluster on hosts.",
    .options = {&stop_option},
    .example = "capture demo frames.pcap",
    .needs = NEEDS_SWITCH,
    .with = command_capture,
};

const struct command cmd_port = {
    .name = "port",
    .form = "DIR",
    .summary = "print the path of a Unix socket for raw Ethernet frames",
    .details = "The socket is a port of the cluster's virtual switch. "
               "For TCP use `forward`. Not for a cluster on hosts.",
    .example = "port demo",
    .needs = NEEDS_SWITCH,
    .with = command_port,
};
