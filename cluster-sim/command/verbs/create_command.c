#include "cluster-sim/command/verbs/create_command.h"

#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/rootfs/boot/birth.h"
#include "cluster-sim/command/rootfs/bring.h"
#include "cluster-sim/command/state/defaults.h"
#include "cluster-sim/command/state/host_space.h"

enum outcome create_take_place(const struct arguments *arguments, struct create_options *options)
{
    const struct hosts_options texts = {
        .hosts = arguments_option(arguments, "--hosts"),
        .world_address = arguments_option(arguments, "--world-address"),
        .gateway = arguments_option(arguments, "--gateway"),
        .resolver = arguments_option(arguments, "--resolver"),
        .mtu = arguments_option(arguments, "--mtu"),
        .agent_port = arguments_option(arguments, "--agent-port"),
        .node_macs_only = arguments_has(arguments, "--node-macs-only"),
    };
    const char *accel = arguments_option(arguments, "--accel");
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
    if (arguments_has(arguments, "--nodes") && options->nodes != options->hosts.count) {
        return outcome_fail(OUTCOME_USAGE,
                            "--nodes %u does not go with %u hosts: each has one node, so leave "
                            "--nodes out",
                            options->nodes, options->hosts.count);
    }
    if (options->time_server.port != 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "--ntp does not go with --hosts: the nodes take the time from their "
                            "hosts' clocks; let the hosts ask %s",
                            arguments_option(arguments, "--ntp"));
    }
    options->nodes = options->hosts.count;
    return OUTCOME_OK;
}

/* Such a kernel bears the only world that it has. */
static bool names_older_kernel(void)
{
    const char *named = getenv("EIDOLON_KERNEL");
    return named != NULL && named[0] != 0 && !kernel_runs_linux(named);
}

static enum outcome take_cpu_level(const char *level, struct create_options *options)
{
    const char *kernel = getenv("EIDOLON_KERNEL");
    if (level == NULL || strcmp(level, "x86-64-v2") == 0) {
        return OUTCOME_OK;
    }
    if (strcmp(level, "x86-64-v3") != 0) {
        return outcome_fail(OUTCOME_USAGE, "--cpu takes x86-64-v2 or x86-64-v3, not `%s`", level);
    }
    if (kernel != NULL && kernel[0] != 0 && !kernel_has_text(kernel, level)) {
        return outcome_fail(OUTCOME_USAGE, "the kernel that EIDOLON_KERNEL names is too old for "
                                           "--cpu x86-64-v3; unset that variable");
    }
    options->cpu_level = BOOT_CPU_V3;
    return OUTCOME_OK;
}

enum outcome create_command(const struct arguments *arguments)
{
    struct create_options options = {
        .directory = arguments_word(arguments, 0),
        .nodes = arguments_number(arguments, "--nodes", 3),
        .memory_mib = arguments_number(arguments, "--memory", 256),
        .world_memory_mib = arguments_number(arguments, "--world-memory", 64),
        .disk_mib = arguments_number(arguments, "--disk", 512),
        .heartbeat_ms = arguments_number(arguments, "--heartbeat", BOOT_CONFIG_HEARTBEAT_MS),
        .election_timeout_ms =
            arguments_number(arguments, "--election-timeout", BOOT_CONFIG_ELECTION_TIMEOUT_MS),
        .timers_fixed = arguments_has(arguments, "--heartbeat") ||
                        arguments_has(arguments, "--election-timeout"),
    };
    options.system = arguments_option(arguments, "--system");
    options.protection_keys = arguments_has(arguments, "--protection-keys");
    if (options.system == NULL && !names_older_kernel()) {
        options.profile = profile_of_option(options.system);
        options.system = "small";
    }
    if (options.system == NULL && (options.protection_keys != 0 || arguments->variable_count > 0 ||
                                   arguments->package_count > 0)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--protection-keys, --env and --package are for Linux programs, and "
                            "the kernel that EIDOLON_KERNEL names runs none");
    }
    if (arguments_has(arguments, "--size") && (options.system == NULL || !kernel_named_pages())) {
        return outcome_fail(
            OUTCOME_USAGE,
            "the kernel that EIDOLON_KERNEL names is too old for --size; unset that variable");
    }
    const char *ntp = arguments_option(arguments, "--ntp");
    enum outcome outcome = ntp == NULL ? OUTCOME_OK : time_server_parse(ntp, &options.time_server);
    if (outcome == OUTCOME_OK) {
        outcome = take_cpu_level(arguments_option(arguments, "--cpu"), &options);
    }
    if (outcome == OUTCOME_OK) {
        outcome = create_take_place(arguments, &options);
    }
    if (outcome == OUTCOME_OK) {
        outcome = check_hosts(arguments, &options);
    }
    if (outcome == OUTCOME_OK && options.system != NULL) {
        outcome = bring_system(arguments, &options);
    }
    const struct create_heritage born = birth_heritage(&options);
    if (options.system != NULL && birth_is_possible()) {
        options.heritage = &born;
    }
    outcome = outcome == OUTCOME_OK ? create_cluster(&options) : outcome;
    if (outcome == OUTCOME_OK && options.hosts.count == 0) {
        host_space_warn();
    }
    return create_explain_place(outcome, &options);
}
