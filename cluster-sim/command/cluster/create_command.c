#include "cluster-sim/command/cluster/create_command.h"

#include <stdlib.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/rootfs/boot/first_boot.h"
#include "cluster-sim/command/rootfs/prepare.h"
#include "cluster-sim/command/rootfs/python.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/host_space.h"

static const struct command_option nodes_option = {
    "--nodes", "N", .help = "number of nodes: 1, 3 or 5", .fallback = "3, or one on each host"};
static const struct command_option cores_option = {
    "--cores", "N", .help = "processor cores of each node, 1 to 16", .fallback = "1"};
static const struct command_option heartbeat_option = {
    "--heartbeat", "MS", .help = "interval of the leader's heartbeats", .fallback = "50"};
static const struct command_option election_timeout_option = {
    "--election-timeout", "MS",
    .help = "how long followers wait for a silent leader; it adapts to the network unless this "
            "option or --heartbeat is given",
    .fallback = "200"};
static const struct command_option ntp_option = {
    "--ntp", "ADDRESS", .help = "NTP server of the nodes, as IPV4[:PORT]", .fallback = "none"};
static const struct command_option system_option = {
    "--system", "FILE",
    .help = "root file system: small, debian (also debian13), debian12, desktop (a graphical "
            "Debian 13), a directory, a tar archive, a container image from `docker save`, or "
            "docker://IMAGE, which needs skopeo; a Debian needs mmdebstrap",
    .fallback = "small"};
static const struct command_option env_option = {
    "--env", "NAME=VALUE", .help = "environment variable for the world's programs; may be repeated",
    .fallback = "none", .list = OPTION_VARIABLES};
static const struct command_option package_option = {
    "--package", "NAME",
    .help = "Debian package to install, with --system debian, debian12 or desktop; may be repeated",
    .fallback = "none", .list = OPTION_PACKAGES};
static const struct command_option cpu_option = {
    "--cpu", "LEVEL", .help = "x86-64-v2, or x86-64-v3 with AVX2", .fallback = "x86-64-v2"};
static const struct command_option protection_keys_option = {
    "--protection-keys", .refused = "it was removed, as processes are always isolated; leave it "
                                    "out, and see \"Removals\" in CHANGELOG.md"};
const struct command_option accel_option = {
    "--accel", "tcg|kvm|auto",
    .help = "tcg emulates the nodes, kvm requires KVM, auto uses KVM where it works",
    .fallback = "auto"};
const struct command_option hosts_option = {
    "--hosts", "LIST",
    .help = "run one node on each of these hosts, as in a,b,root@c; `migrate` and the options "
            "below require it",
    .fallback = "a new cluster has all nodes here"};
const struct command_option witness_option = {
    "--witness", "HOST",
    .help = "a further host, whose node stores and votes with the least RAM, and never runs the "
            "world",
    .fallback = "none"};
const struct command_option world_address_option = {
    "--world-address", "ADDRESS",
    .help = "a free IPv4 address on the hosts' network, as in 192.168.1.100/24 (required with "
            "--hosts)"};
const struct command_option gateway_option = {
    "--gateway", "ADDRESS", .help = "the router of that network, or none (required with --hosts)"};
const struct command_option resolver_option = {
    "--resolver", "ADDRESS", .help = "the world's DNS server, or none", .fallback = "the gateway"};
const struct command_option vlan_option = {
    "--vlan", "SETTING",
    .help = "a second address for the world, on a tagged VLAN: its id, the address and the prefix "
            "length, as in 20:192.168.20.5/24",
    .fallback = "none"};
const struct command_option mtu_option = {"--mtu", "BYTES",
                                          .help = "upper limit for the nodes' packets, 576 to 9000",
                                          .fallback = "the MTU of the bridge"};
const struct command_option node_macs_only_option = {
    "--node-macs-only",
    .help = "send only from the nodes' own MAC addresses, for switches that filter others"};
const struct command_option agent_port_option = {"--agent-port", "PORT",
                                                 .help = "TCP port of the agent on each host",
                                                 .fallback = "the first free one from 7010"};

enum outcome create_take_place(const struct arguments *arguments, struct create_options *options)
{
    const struct hosts_options texts = {
        .hosts = arguments_option(arguments, &hosts_option),
        .witness = arguments_option(arguments, &witness_option),
        .world_address = arguments_option(arguments, &world_address_option),
        .gateway = arguments_option(arguments, &gateway_option),
        .resolver = arguments_option(arguments, &resolver_option),
        .vlan = arguments_option(arguments, &vlan_option),
        .mtu = arguments_option(arguments, &mtu_option),
        .agent_port = arguments_option(arguments, &agent_port_option),
        .node_macs_only = arguments_has(arguments, &node_macs_only_option),
    };
    const char *accel = arguments_option(arguments, &accel_option);
    options->accel = ACCEL_AUTO;
    if (accel != NULL && !accel_parse(accel, &options->accel)) {
        return outcome_fail(OUTCOME_USAGE, "--accel takes tcg, kvm or auto, not `%s`", accel);
    }
    return hosts_parse(&texts, &options->hosts);
}

enum outcome create_explain_place(enum outcome outcome, const struct create_options *place)
{
    if (outcome == OUTCOME_OK && place->hosts.count == 0) {
        accel_explain(place->accel);
    }
    return outcome;
}

/* A cluster on hosts has a node on each, and their clocks. */
static enum outcome check_hosts(const struct arguments *arguments, struct create_options *options)
{
    if (options->hosts.count == 0) {
        return OUTCOME_OK;
    }
    if (arguments_has(arguments, &nodes_option) && options->nodes != options->hosts.count) {
        return outcome_fail(OUTCOME_USAGE,
                            "--nodes %u does not go with %u hosts: each has one node, so leave "
                            "--nodes out",
                            options->nodes, options->hosts.count);
    }
    TRY(time_server_check_for_hosts(&options->time_server));
    if (options->time_server.port != 0) {
        progress("only bare-metal nodes ask the time server; others use their hosts' clocks");
    }
    options->nodes = options->hosts.count;
    return OUTCOME_OK;
}

/* Another system's kernel, as in the benchmarks, has no use for a root file system. */
static enum outcome choose_system(const struct arguments *arguments, struct create_options *options)
{
    const char *kernel = getenv("EIDOLON_KERNEL");
    const bool is_named = kernel != NULL && kernel[0] != 0;
    TRY(is_named ? kernel_check_named(kernel) : OUTCOME_OK);
    options->system = arguments_option(arguments, &system_option);
    if (options->system != NULL) {
        return OUTCOME_OK;
    }
    if (!is_named || !kernel_is_foreign(kernel)) {
        options->system = "small";
        options->system_is_ready = true; /* even if a file here has that name */
    } else if (arguments->variable_count > 0 || arguments->package_count > 0 ||
               arguments_has(arguments, &create_size_option) ||
               arguments_has(arguments, &python_option)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--size, --env, --package and --python need a kernel of Eidolon, and "
                            "EIDOLON_KERNEL names none; unset that variable");
    }
    return OUTCOME_OK;
}

static enum outcome create_command(const struct arguments *arguments)
{
    struct create_options options = {
        .directory = arguments_word(arguments, 0),
        .nodes = arguments_number(arguments, &nodes_option, 3),
        .memory_mib = arguments_number(arguments, &create_memory_option, 256),
        .world_memory_mib = arguments_number(arguments, &create_world_memory_option, 64),
        .disk_mib = arguments_number(arguments, &create_disk_option, 512),
        .heartbeat_ms = arguments_number(arguments, &heartbeat_option, BOOT_CONFIG_HEARTBEAT_MS),
        .election_timeout_ms =
            arguments_number(arguments, &election_timeout_option, BOOT_CONFIG_ELECTION_TIMEOUT_MS),
        .timers_fixed = arguments_has(arguments, &heartbeat_option) ||
                        arguments_has(arguments, &election_timeout_option),
    };
    TRY(choose_system(arguments, &options));
    const char *ntp = arguments_option(arguments, &ntp_option);
    if (ntp != NULL) {
        TRY(time_server_parse(ntp, &options.time_server));
    }
    TRY(accel_parse_cpu_level(arguments_option(arguments, &cpu_option), &options.cpu_level));
    TRY(cores_parse(arguments, &cores_option, &options.cores));
    TRY(create_take_place(arguments, &options));
    TRY(check_hosts(arguments, &options));
    TRY(options.hosts.count == 0 ? accel_require(options.accel) : OUTCOME_OK);
    if (options.system != NULL) {
        TRY(rootfs_prepare(arguments, &options));
    }
    const struct create_heritage booted = first_boot_heritage(&options);
    if (options.system != NULL && first_boot_is_possible()) {
        options.heritage = &booted;
    }
    TRY(create_cluster(&options));
    if (options.hosts.count == 0) {
        host_space_warn();
    }
    return create_explain_place(OUTCOME_OK, &options);
}

const struct command cmd_create = {
    .name = "create",
    .form = "DIR [OPTIONS]",
    .summary = "create a cluster",
    .details = "Creates DIR with the configuration, the keys and a disk for each node. The world "
               "is a small Linux system with Python, unless --system names another. Default sizes "
               "grow with the root file system, and a size that is too small for it is raised, "
               "with a notice. Boot the cluster with `start`, or with `deploy` if it has hosts.",
    .options = {&nodes_option, &cores_option, &create_size_option, &create_memory_option,
                &create_world_memory_option, &create_disk_option, &heartbeat_option,
                &election_timeout_option, &ntp_option, &system_option, &env_option, &package_option,
                &python_option, &cpu_option, &protection_keys_option, PLACE_OPTIONS},
    .example = "create demo --system debian --world-memory 2048",
    .alone = create_command,
};
