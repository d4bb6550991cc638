/* `eidolon node add`, `remove`, `replace` and `set`: their arguments and their help. */
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/fleet/members/change.h"
#include "cluster-sim/command/fleet/members/set.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/sizes.h"

#define HELP_RESUME " If it is interrupted, run it again."
#define HELP_LEAD "whether the world should run on the node; never makes it a witness"

static const struct command_option count_option = {
    "--count", "N", .help = "how many nodes to add to a local cluster", .fallback = "1"};
static const struct command_option spare_option = {
    "--spare", .help = "keep a copy without voting, and take the place of a voter that fails"};
static const struct command_option lead_option = {"--lead", "prefer|any|avoid|never",
                                                  .help = HELP_LEAD, .fallback = "any"};
static const struct command_option memory_option = {
    "--memory", "MIB", .help = "RAM of each new node", .fallback = "the cluster's"};
static const struct command_option set_lead_option = {"--lead", "prefer|any|avoid|never",
                                                      .help = HELP_LEAD, .fallback = "unchanged"};
static const struct command_option set_memory_option = {
    "--memory", "MIB", .help = "RAM of the node, which restarts", .fallback = "unchanged"};
static const struct command_option cores_option = {
    "--cores", "N",
    .help = "limit on the cores of the node, which restarts; the cluster's number removes it",
    .fallback = "unchanged"};
static const struct command_option host_option = {
    "--host", "HOST", .help = "the new name, address or login of the same machine",
    .fallback = "unchanged"};
static const struct command_option spare_after_option = {
    "--spare-after", "S", .help = "seconds of silence after which a spare replaces any voter",
    .fallback = "unchanged; at first 60"};

static enum outcome parse_memory(const struct cluster *cluster, const struct arguments *arguments,
                                 const struct command_option *option, unsigned *memory_mib)
{
    static struct cluster resized;
    resized = *cluster;
    resized.memory_mib = *memory_mib = arguments_number(arguments, option, 0);
    return arguments_has(arguments, option) ? sizes_check(&resized) : OUTCOME_OK;
}

static enum outcome refuse_local(const struct cluster *cluster, const char *what)
{
    return outcome_fail(OUTCOME_USAGE,
                        "`%s` is for a cluster on hosts, and the nodes of %s run on this machine; "
                        "leave it out, or see: %s help migrate",
                        what, cluster->shown, command_name());
}

/* `host` may be NULL. */
static enum outcome check_host(const struct cluster *cluster, const char *host)
{
    if (host == NULL) {
        return OUTCOME_OK;
    }
    if (!placement_of(cluster)->has_agents) {
        return refuse_local(cluster, host);
    }
    return hosts_is_name(host) && host[strspn(host, "0123456789")] != '\0'
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "`%s` is not a valid host: give a name or an address, as in d or "
                              "root@192.168.1.14",
                              host);
}

static enum outcome parse_install(const struct cluster *cluster, const struct arguments *arguments,
                                  unsigned host_count, struct install_options *install,
                                  struct plan_request *request)
{
    TRY(install_options_parse(arguments, host_count, install));
    if (!placement_of(cluster)->has_agents &&
        (install->code != NULL || arguments_has(arguments, &install_bridge_option))) {
        return refuse_local(cluster, install->code != NULL ? "--code" : "--bridge");
    }
    request->machine = install->code != NULL ? MACHINE_INSTALLED : MACHINE_HOSTED;
    return OUTCOME_OK;
}

static struct plan_request request_of(enum plan_verb verb, const struct arguments *arguments)
{
    return (struct plan_request){.verb = verb,
                                 .words = arguments->words + 1,
                                 .word_count = (unsigned)arguments->word_count - 1};
}

static enum outcome add_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct plan_request request = request_of(PLAN_ADD, arguments);
    struct install_options install;
    request.is_spare = arguments_has(arguments, &spare_option);
    request.lead = member_lead_parse(arguments_option(arguments, &lead_option));
    TRY(parse_memory(cluster, arguments, &memory_option, &request.memory_mib));
    TRY(parse_install(cluster, arguments, request.word_count, &install, &request));
    for (unsigned at = 0; at < request.word_count; at++) {
        TRY(check_host(cluster, request.words[at]));
    }
    if (install.code != NULL && request.memory_mib != 0) {
        return outcome_fail(OUTCOME_USAGE, "a bare machine uses all its RAM; leave --memory out");
    }
    if (!placement_of(cluster)->has_agents) {
        request.count = arguments_number(arguments, &count_option, 1);
        if (request.count < 1 || request.count >= COMMAND_NODES_MAX) {
            return outcome_fail(OUTCOME_USAGE, "--count takes 1 to %d", COMMAND_NODES_MAX - 1);
        }
    } else if (request.word_count == 0 || arguments_has(arguments, &count_option)) {
        return outcome_fail(OUTCOME_USAGE,
                            "the nodes of %s run on hosts; name each new HOST, without --count",
                            cluster->shown);
    }
    return change_members(cluster, &request, &install, true);
}

static enum outcome remove_command(struct cluster *cluster, const struct arguments *arguments)
{
    const struct plan_request request = request_of(PLAN_REMOVE, arguments);
    const struct install_options install = {0};
    return change_members(cluster, &request, &install, arguments_has(arguments, &yes_option));
}

static enum outcome replace_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct plan_request request = request_of(PLAN_REPLACE, arguments);
    struct install_options install;
    TRY(parse_install(cluster, arguments, 1, &install, &request));
    TRY(check_host(cluster, arguments_word(arguments, 2)));
    return change_members(cluster, &request, &install, true);
}

static enum outcome set_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct set_request request = {
        .node = arguments_word(arguments, 1),
        .host = arguments_option(arguments, &host_option),
        .has_lead = arguments_has(arguments, &set_lead_option),
        .lead = member_lead_parse(arguments_option(arguments, &set_lead_option)),
        .spare_after_s = arguments_number(arguments, &spare_after_option, 0),
    };
    TRY(parse_memory(cluster, arguments, &set_memory_option, &request.memory_mib));
    TRY(cores_parse(arguments, &cores_option, &request.cores));
    if (request.cores > cluster_cores(cluster)) {
        return outcome_fail(OUTCOME_USAGE,
                            "a node cannot have more cores than its cluster, which has %u; first: "
                            "%s resize %s --cores %u",
                            cluster_cores(cluster), command_name(), cluster->shown, request.cores);
    }
    TRY(check_host(cluster, request.host));
    if (arguments_has(arguments, &spare_after_option) && request.spare_after_s == 0) {
        return outcome_fail(OUTCOME_USAGE, "--spare-after takes 1 second or more");
    }
    const bool is_for_node =
        request.host != NULL || request.has_lead || request.memory_mib != 0 || request.cores != 0;
    if (is_for_node != (request.node != NULL) || (!is_for_node && request.spare_after_s == 0)) {
        return outcome_fail(OUTCOME_USAGE, "name a NODE with --host, --cores, --memory or --lead; "
                                           "or give --spare-after, which is for all nodes");
    }
    return set_member(cluster, &request);
}

const struct command cmd_node_add = {
    .name = "node add",
    .form = "DIR [HOST...] [OPTIONS]",
    .summary = "add nodes to a running cluster",
    .details = "Installs a node on each HOST as `deploy` does, and waits until it has the world. A "
               "cluster has 1, 3 or 5 voters, and at most 5 nodes. So add voters in pairs; a "
               "single one makes a pair with an existing spare." HELP_RESUME,
    .options = {&count_option, &spare_option, &lead_option, &memory_option, &install_bridge_option,
                &install_code_option, &install_address_option, &install_disk_option,
                &install_erase_option},
    .example = "node add demo --count 2",
    .with = add_command,
};

const struct command cmd_node_remove = {
    .name = "node remove",
    .form = "DIR NODE... [OPTIONS]",
    .summary = "remove nodes from a running cluster, and erase them",
    .details = "NODE is a number or a host. It asks before the cluster loses redundancy. A spare "
               "takes a removed voter's place; of an even number of voters, one becomes a spare. A "
               "removed node can never rejoin." HELP_RESUME,
    .options = {&yes_option},
    .example = "node remove demo 4 5",
    .with = remove_command,
};

const struct command cmd_node_replace = {
    .name = "node replace",
    .form = "DIR NODE [HOST] [OPTIONS]",
    .summary = "replace a node, dead or alive, with a new one",
    .details = "NODE is a number or a host. HOST is the new machine; the default is the same one. "
               "If the node is healthy, the machine differs and a number is free, the new node "
               "joins under that number before the old one leaves. Otherwise it takes the old "
               "number. The old node is erased, and can never rejoin." HELP_RESUME,
    .options = {&install_bridge_option, &install_code_option, &install_address_option,
                &install_disk_option, &install_erase_option},
    .example = "node replace demo 2",
    .with = replace_command,
};

const struct command cmd_node_set = {
    .name = "node set",
    .form = "DIR [NODE] [OPTIONS]",
    .summary = "change a node's settings, or the delay of spares",
    .details = "NODE is a number or a host. The world keeps running." HELP_RESUME,
    .options = {&host_option, &cores_option, &set_memory_option, &set_lead_option,
                &spare_after_option},
    .example = "node set demo 3 --lead avoid",
    .with = set_command,
};
