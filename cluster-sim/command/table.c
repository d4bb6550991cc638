#include "cluster-sim/command/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/agent/node_command.h"
#include "cluster-sim/command/client/desktop.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/run.h"
#include "cluster-sim/command/client/screen.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/ssh.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/legacy/renewal.h"
#include "cluster-sim/command/legacy/thing_object.h"
#include "cluster-sim/command/network/background.h"
#include "cluster-sim/command/nodes/guard.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/move.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/verbs/backup/backup.h"
#include "cluster-sim/command/verbs/backup/recover.h"
#include "cluster-sim/command/verbs/compose/down.h"
#include "cluster-sim/command/verbs/compose/services.h"
#include "cluster-sim/command/verbs/compose/up.h"
#include "cluster-sim/command/verbs/create_command.h"
#include "cluster-sim/command/verbs/demo.h"
#include "cluster-sim/command/verbs/deploy.h"
#include "cluster-sim/command/verbs/destroy.h"
#include "cluster-sim/command/verbs/events.h"
#include "cluster-sim/command/verbs/forward.h"
#include "cluster-sim/command/verbs/history/history.h"
#include "cluster-sim/command/verbs/history/objects.h"
#include "cluster-sim/command/verbs/history/rewind.h"
#include "cluster-sim/command/verbs/history/thing.h"
#include "cluster-sim/command/verbs/image.h"
#include "cluster-sim/command/verbs/log.h"
#include "cluster-sim/command/verbs/lose_disk.h"
#include "cluster-sim/command/verbs/manage.h"
#include "cluster-sim/command/verbs/monitor_key.h"
#include "cluster-sim/command/verbs/network.h"
#include "cluster-sim/command/verbs/ntp.h"
#include "cluster-sim/command/verbs/reboot.h"
#include "cluster-sim/command/verbs/reset.h"
#include "cluster-sim/command/verbs/resize.h"
#include "cluster-sim/command/verbs/restore_command.h"
#include "cluster-sim/command/verbs/scrub.h"
#include "cluster-sim/command/verbs/status.h"
#include "cluster-sim/command/verbs/upgrade.h"
#include "cluster-sim/command/verbs/world_settings.h"
#include "include/boot_config.h"
#include "include/release.h"

/* --- What options mean, where a command's own function does not take them --- */

/* Options of create and restore that say where the nodes stand. */
#define PLACE_FORM                                                                         \
    "[--accel tcg|kvm|auto] [--hosts LIST] [--world-address ADDRESS] [--gateway ADDRESS] " \
    "[--resolver ADDRESS] [--mtu BYTES] [--node-macs-only] [--agent-port PORT]"

#define CREATE_FORM                                                                   \
    "DIR [--nodes N] [--size SIZE] [--memory MIB] [--world-memory MIB] [--disk MIB] " \
    "[--heartbeat MS] [--election-timeout MS] [--ntp ADDRESS] [--system FILE] "       \
    "[--env NAME=VALUE] [--package NAME] [--cpu LEVEL] [--protection-keys] " PLACE_FORM

static enum outcome up(const struct arguments *arguments)
{
    return up_command(arguments, CREATE_FORM);
}

static enum outcome shell(struct cluster *cluster, const struct arguments *arguments)
{
    return arguments_has(arguments, "--service") || arguments_has(arguments, "--user")
               ? service_shell(cluster, arguments)
               : shell_command(cluster, arguments);
}

static enum outcome recover(struct cluster *cluster, const struct arguments *arguments)
{
    return recover_cluster(cluster, arguments_has(arguments, "--yes"), renewal_afresh);
}

static enum outcome reset(const struct cluster *cluster)
{
    return command_world_reset(cluster, renewal_afresh);
}

static enum outcome get(struct cluster *cluster, const struct arguments *arguments)
{
    return thing_get(cluster, arguments, thing_carry_object);
}

static enum outcome backup(struct cluster *cluster, const struct arguments *arguments)
{
    struct past_moment moment;
    const char *at = arguments_option(arguments, "--at");
    enum outcome outcome = at == NULL ? OUTCOME_OK : history_find(cluster, "backup", at, &moment);
    return outcome == OUTCOME_OK ? backup_cluster(cluster, arguments_word(arguments, 1),
                                                  arguments_option(arguments, "--passphrase-file"),
                                                  at == NULL ? NULL : &moment)
                                 : outcome;
}

static enum outcome start(struct cluster *cluster, const struct arguments *arguments)
{
    enum outcome outcome = start_cluster(
        cluster, arguments_number(arguments, "--timeout", START_WHILE_PROGRESS), renewal_afresh);
    if (outcome == OUTCOME_OK) {
        history_begin(cluster);
    }
    return outcome;
}

/* `-o json`? */
static bool as_json(const struct arguments *arguments)
{
    const char *form = arguments_option(arguments, "-o");
    return form != NULL && strcmp(form, "json") == 0;
}

static enum outcome status(struct cluster *cluster, const struct arguments *arguments)
{
    return command_status(cluster, arguments_option(arguments, "-o"));
}

static enum outcome attach(struct cluster *cluster, const struct arguments *arguments)
{
    return terminal_attach(cluster, arguments_option(arguments, "--session"));
}

static enum outcome exec(struct cluster *cluster, const struct arguments *arguments)
{
    return exec_source(cluster, arguments_option(arguments, "--session"),
                       arguments_word(arguments, 1), arguments_number(arguments, "--timeout", 0));
}

static enum outcome session_list(struct cluster *cluster, const struct arguments *arguments)
{
    return sessions_list(cluster, as_json(arguments));
}

static enum outcome session_show(struct cluster *cluster, const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    enum outcome outcome = terminal_check_session(&name);
    return outcome == OUTCOME_OK ? sessions_show(cluster, name) : outcome;
}

static enum outcome session_end(struct cluster *cluster, const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    enum outcome outcome = terminal_check_session(&name);
    return outcome == OUTCOME_OK ? sessions_end(cluster, name) : outcome;
}

static enum outcome desktop(struct cluster *cluster, const struct arguments *arguments)
{
    return command_desktop(cluster, arguments_has(arguments, "--open"));
}

static enum outcome ntp(struct cluster *cluster, const struct arguments *arguments)
{
    const char *server = arguments_word(arguments, 1);
    if (!arguments_has(arguments, "--step")) {
        return command_ntp(cluster, server);
    }
    return server == NULL
               ? command_ntp_step(cluster)
               : outcome_fail(OUTCOME_USAGE, "--step takes no address: set the time server first, "
                                             "and see in `status` that it answers");
}

static enum outcome move(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    enum outcome outcome = cluster_parse_node(cluster, arguments_word(arguments, 1), &node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return move_world_to_stay(cluster, node, arguments_has(arguments, "--force"));
}

static enum outcome upgrade(struct cluster *cluster, const struct arguments *arguments)
{
    return upgrade_cluster(cluster, arguments_option(arguments, "--to"));
}

static enum outcome resize(struct cluster *cluster, const struct arguments *arguments)
{
    const struct resize_request request = {
        .size_mib = arguments_mib(arguments, "--size", RESIZE_KEEP),
        .memory_mib = arguments_number(arguments, "--memory", RESIZE_KEEP),
        .world_memory_mib = arguments_number(arguments, "--world-memory", RESIZE_KEEP),
        .disk_mib = arguments_number(arguments, "--disk", RESIZE_KEEP),
    };
    return resize_cluster(cluster, &request);
}

/* What a new world would bring, this one takes while it runs. */
static enum outcome renew_in_place(struct cluster *cluster, unsigned world_mib)
{
    static struct cluster larger;
    larger = *cluster;
    bool grows = world_mib > cluster->world_memory_mib;
    enum outcome outcome = grows ? sizes_fit_world(&larger, world_mib) : OUTCOME_OK;
    if (outcome == OUTCOME_OK && world_mib != 0 && world_mib < cluster->world_memory_mib) {
        progress("the world keeps its %u MiB of memory: it never gets less",
                 cluster->world_memory_mib);
    }
    outcome = outcome == OUTCOME_OK ? upgrade_cluster(cluster, NULL) : outcome;
    if (outcome == OUTCOME_OK && grows) {
        const struct resize_request request = {
            .size_mib = cluster->program_mib != 0 ? world_mib : RESIZE_KEEP,
            .memory_mib = RESIZE_KEEP,
            .world_memory_mib = world_mib,
            .disk_mib = RESIZE_KEEP,
        };
        outcome = resize_cluster(cluster, &request);
    }
    if (outcome == OUTCOME_OK) {
        puts("the world is renewed");
    }
    return outcome;
}

static enum outcome renew(struct cluster *cluster, const struct arguments *arguments)
{
    const char *system = arguments_option(arguments, "--system");
    if (system != NULL && strcmp(system, "small") != 0) {
        return outcome_fail(OUTCOME_USAGE, "a renewed world can have --system small, not `%s`",
                            system);
    }
    const bool has_memory = arguments_has(arguments, "--memory");
    if (arguments_has(arguments, "--back")) {
        return system == NULL && !has_memory
                   ? renewal_back(cluster)
                   : outcome_fail(OUTCOME_USAGE, "--back brings the old world back as it was; "
                                                 "leave --system and --memory out");
    }
    unsigned world_mib = arguments_number(arguments, "--memory", 0);
    if (has_memory && world_mib == 0) {
        return outcome_fail(OUTCOME_USAGE, "--memory takes the world's new size in MiB, not 0");
    }
    if (system != NULL && cluster->world_program == BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_USAGE,
                            "--system is only for a MicroPython world, and that of %s has its "
                            "system already; for new code: %s upgrade %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    if (defaults_of(cluster)->has_own_system) {
        return renew_in_place(cluster, world_mib);
    }
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world of %s runs Linux programs, and is not replaced: it takes "
                            "new code while they run, by: %s upgrade %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    return renewal_command(cluster, world_mib, profile_of_option(system),
                           arguments_has(arguments, "--yes"));
}

static enum outcome manage(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    enum outcome outcome = cluster_parse_node(cluster, arguments_word(arguments, 1), &node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return arguments_has(arguments, "--raw")
               ? command_manage_raw(cluster, node)
               : command_manage(cluster, node, arguments_word(arguments, 2));
}

static enum outcome print_log(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    const char *service = arguments_option(arguments, "--service");
    if (service != NULL) {
        return monitor_is_here() ? monitor_refuse(cluster) : services_print_log(cluster, service);
    }
    enum outcome outcome = cluster_parse_node(cluster, arguments_word(arguments, 1), &node);
    return outcome == OUTCOME_OK ? command_log(cluster, node) : outcome;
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

static enum outcome cut(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned from, to;
    enum outcome outcome = take_end(cluster, arguments_word(arguments, 1), &from);
    if (outcome == OUTCOME_OK) {
        outcome = take_end(cluster, arguments_word(arguments, 2), &to);
    }
    if (outcome == OUTCOME_OK && from == to) {
        outcome = outcome_fail(OUTCOME_USAGE, "a link has two different ends");
    }
    return outcome == OUTCOME_OK
               ? command_cut(cluster, from, to, arguments_has(arguments, "--one-way"))
               : outcome;
}

static enum outcome image(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    enum outcome outcome = cluster_parse_node(cluster, arguments_word(arguments, 1), &node);
    return outcome == OUTCOME_OK
               ? image_write_iso(cluster, node, arguments_option(arguments, "--iso"))
               : outcome;
}

static enum outcome capture(struct cluster *cluster, const struct arguments *arguments)
{
    return arguments_has(arguments, "--stop")
               ? command_capture_stop(cluster)
               : command_capture(cluster, arguments_word(arguments, 1));
}

static enum outcome background(const struct arguments *arguments)
{
    return background_run(arguments_word(arguments, 0));
}

static enum outcome guard(const struct arguments *arguments)
{
    return guard_run(arguments_word(arguments, 0), arguments_word(arguments, 1));
}

static enum outcome demo(const struct arguments *arguments)
{
    (void)arguments;
    return demo_run();
}

static enum outcome version(const struct arguments *arguments)
{
    (void)arguments;
    puts("eidolon " RELEASE_TEXT);
    return OUTCOME_OK;
}

/* --- The table --- */

const struct command commands[] = {
    {"create", CREATE_FORM, "create a cluster", .alone = create_command},
    {"deploy", "DIR [HOST...] [--bridge BRIDGE] [--force]",
     "install the nodes on their hosts, over ssh", .with = deploy_command},
    {"start", "DIR [--timeout S]", "boot all nodes, and wait until the world answers",
     .with = start},
    {"status", "DIR [-o table|json|prometheus]", "show the health of the nodes and the world",
     .looks = true, .with = status},
    {"events", "DIR [--since WHEN] [-o table|json]",
     "list failovers, lost nodes, disk faults and other events", .looks = true,
     .with = events_command},
    {"monitor-key", "DIR [FOLDER] [--new]", "create a read-only key for a cluster on hosts",
     .with = monitor_command},
    {"up",
     "DIR [FILE] [--env-file FILE] [--profile LIST] [--pull always|never] [--timeout S] "
     "[--replace] [--nodes N] [--size SIZE] [--memory MIB] [--cpu LEVEL] [--accel tcg|kvm|auto]",
     "start or update the application of a Compose file", .alone = up},
    {"down", "DIR [FILE] [SERVICE...] [--volumes]",
     "stop the application and remove its containers", .with = down_command},
    {"ps", "DIR [-o table|json]", "list the application's services", .with = ps_command},
    {"shell", "DIR [--session NAME] [--service NAME] [--user USER] [-- PROGRAM...]",
     "open a shell in the world, or run a program there", .with = shell},
    {"attach", "DIR [--session NAME]", "attach the terminal to a session, such as a Python prompt",
     .prompt = true, .with = attach},
    {"ssh", "DIR [SESSION] [--config] [-- COMMAND...]", "connect to the world with your ssh client",
     .with = ssh_command},
    {"exec", "DIR [--session NAME] [--timeout S] SOURCE", "run Python code in a session",
     .prompt = true, .with = exec},
    {"run", "DIR [--watch] [--alone] FILE [ARGUMENT...]",
     "copy a program into the world and run it", .with = run_program},
    {"session list", "DIR [-o table|json]", "list the sessions and their last exceptions",
     .with = session_list},
    {"session show", "DIR NAME", "show a session's last output and exceptions",
     .with = session_show},
    {"session end", "DIR NAME", "end a session, its program and its threads", .with = session_end},
    {"put", "DIR PATH... [--to OBJECT]", "copy files and directories into the world",
     .with = transfer_put},
    {"get", "DIR OBJECT [PATH] [--at MOMENT] [--to OBJECT]",
     "copy a file or directory out of the world", .with = get},
    {"history keep", "DIR NAME", "take a named restore point", .with = history_keep},
    {"history drop", "DIR MOMENT", "delete a restore point", .with = history_drop},
    {"history", "DIR [-o table|json]", "list the restore points", .with = history_list},
    {"rewind", "DIR MOMENT [--yes]", "roll the whole world back to a restore point",
     .with = rewind_command},
    {"object restore", "DIR MOMENT", "bring all Python objects back from a restore point",
     .with = objects_restore},
    {"desktop", "DIR [--open]", "print a link to the world's desktop for your browser",
     .prompt = true, .with = desktop},
    {"screen", "DIR [--user NAME] [--open] [--vnc] [--install]",
     "print a link to a user's graphical session", .with = screen_command},
    {"forward list", "DIR [-o table|json]", "list the port forwards", .with = forward_list},
    {"forward remove", "DIR [--node N] " ARGUMENT_MAPPING, "close a port forward",
     .with = forward_remove},
    {"forward", "DIR [--node N] " ARGUMENT_MAPPING, "forward a local port to PORT of the world",
     .with = forward_add},
    {"move", "DIR NODE [--force]", "move the world to another node: a planned switchover",
     .with = move},
    {"ntp", "DIR [ADDRESS|none] [--step]", "show or set the nodes' time server", .with = ntp},
    {"upgrade", "DIR [--to KERNEL]", "upgrade a running cluster to this command's release",
     .with = upgrade},
    {"resize", "DIR [--size SIZE] [--memory MIB] [--world-memory MIB] [--disk MIB]",
     "grow a running world, or change the memory of its nodes", .with = resize},
    {"scrub", "DIR", "verify all disks now, and repair damaged blocks",
     .ask_cluster = scrub_cluster},
    {"world reboot", "DIR [--force] [--cold]", "restart all programs of the world; files stay",
     .with = command_world_reboot},
    {"world isolation", "DIR on|off", "switch the isolation of processes on or off",
     .with = command_world_isolation},
    {"world acknowledge", "DIR", "continue with a world that `status` reports as damaged",
     .ask_cluster = command_world_acknowledge},
    {"world reset", "DIR", "replace a crashed world with a new one", .ask_cluster = reset},
    {"world renew", "DIR [--system small] [--memory MIB] [--yes] [--back]",
     "migrate a MicroPython world to this release", .with = renew},
    {"node stop", "DIR NODE", "shut a node down gracefully", .on_node = lifecycle_node_stop},
    {"node start", "DIR NODE", "boot a node that is down", .on_node = lifecycle_node_start},
    {"node kill", "DIR NODE", "kill a node, as in a power failure", .on_node = lifecycle_node_kill},
    {"node lose-disk", "DIR NODE", "erase the disk of a node that is down",
     .on_node = lose_disk_command},
    {"node manage", "DIR NODE LINE|--raw", "send a request to a node's management port",
     .with = manage},
    {"node install", "BUNDLE [--bridge BRIDGE] [--tap TAP] [--folder FOLDER] [--force]",
     "on a host: install its node as a systemd service", .alone = node_command_install},
    {"node run", "BUNDLE [--bridge BRIDGE] [--tap TAP] [--folder FOLDER] [--force]",
     "on a host: run its node in the foreground", .alone = node_command_run},
    {"node uninstall", "BUNDLE [--erase] [--folder FOLDER]",
     "on a host: stop and remove its node's service", .alone = node_command_uninstall},
    {"fault cut", "DIR A B [--one-way]", "cut the network link between two nodes", .with = cut},
    {"fault isolate", "DIR NODE", "cut all network links of a node", .ask_node = command_isolate},
    {"fault heal", "DIR", "restore all network links", .ask_cluster = command_heal},
    {"log", "DIR NODE|--service NAME", "print the log of a node or of a service", .looks = true,
     .with = print_log},
    {"image", "DIR NODE --iso FILE", "write a bootable ISO image of a node", .with = image},
    {"backup", "DIR FILE [--at MOMENT] [--passphrase-file FILE]",
     "write the world and the cluster's keys to an encrypted file", .with = backup},
    {"restore",
     "FILE DIR [--clone] [--at MOMENT] [--folder-only] [--passphrase-file FILE] " PLACE_FORM,
     "create a cluster in DIR from the backup FILE", .alone = restore_command},
    {"recover", "DIR [--yes]", "recover a cluster that has lost most of its disks for good",
     .with = recover},
    {"capture", "DIR FILE.pcap|--stop", "capture the cluster's Ethernet frames in a pcap file",
     .with = capture},
    {"port", "DIR", "print the path of a Unix socket for raw Ethernet frames",
     .ask_cluster = command_port},
    {"stop", "DIR", "power off all nodes", .on_cluster = lifecycle_stop},
    {"destroy", "DIR [--leave-hosts]", "stop a cluster and delete it, with all its data",
     .with = destroy_command},
    {"demo", "", "demonstrate failover on a temporary cluster", .alone = demo},
    {"--version", "", "print the release of this command and its kernel", .alone = version},
    /* Run in the background. RELEASE is only there to be seen by others (network/holders.h). */
    {"switch", "DIR [RELEASE]", NULL, .alone = background},
    {"guard", "DIR NODE", NULL, .alone = guard},
    {NULL, NULL, NULL, .alone = NULL},
};
