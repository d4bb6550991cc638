#include "cluster-sim/command/table.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/backup/recover.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/item.h"
#include "cluster-sim/command/history/reset.h"
#include "cluster-sim/command/legacy/item_object.h"
#include "cluster-sim/command/legacy/migration.h"
#include "cluster-sim/command/settings/resize.h"
#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/upgrade/upgrade.h"
#include "include/boot_config.h"
#include "include/release.h"

static const struct command_option timeout_option = {
    "--timeout", "S",
    .help = "seconds to wait at most; then the exit code is 5, and the nodes keep running",
    .fallback = "60 without progress"};
static const struct command_option system_option = {
    "--system", "small", .help = "behave like a cluster from `create --system small`",
    .fallback = "like one without --system"};
static const struct command_option memory_option = {
    "--memory", "MIB", .help = "RAM of the new world", .fallback = "as much as it needs"};
static const struct command_option back_option = {"--back", .help = "switch back to the old world"};

static enum outcome run_start(struct cluster *cluster, const struct arguments *arguments)
{
    const enum outcome outcome =
        start_cluster(cluster, arguments_number(arguments, &timeout_option, START_WHILE_PROGRESS),
                      migration_afresh);
    offline_report(cluster->hosts.reach, cluster->shown);
    TRY(outcome);
    history_begin(cluster);
    return OUTCOME_OK;
}

static const struct command cmd_start = {
    .name = "start",
    .form = "DIR [OPTIONS]",
    .summary = "boot all nodes, and wait until the world answers",
    .details = "Programs resume where they were when the cluster stopped. It waits for as long as "
               "a node makes progress, and 60 seconds more.",
    .options = {&timeout_option},
    .example = "start demo --timeout 120",
    .refresh = REFRESH_HOSTS,
    .deadline = &timeout_option,
    .with = run_start,
};

static enum outcome run_get(struct cluster *cluster, const struct arguments *arguments)
{
    return item_recover(cluster, arguments, item_carry_object);
}

static const struct command cmd_get = {
    .name = "get",
    .form = "DIR OBJECT [PATH] [OPTIONS]",
    .summary = "copy a file or directory out of the world",
    .details = "OBJECT is a path in the world. PATH is where to write it: - is standard output, "
               "and the default is its own name in the current directory. If the world has crashed "
               "or hangs, the files are read from the nodes' disks. " HELP_RESTORE_POINT,
    .options = {&get_at_option, &get_to_option},
    .example = "get demo /srv/www --at 10m --to /srv/www.old",
    .with = run_get,
};

static enum outcome run_world_reset(struct cluster *cluster, const struct arguments *arguments)
{
    (void)arguments;
    return command_world_reset(cluster, migration_afresh);
}

static const struct command cmd_world_reset = {
    .name = "world reset",
    .form = "DIR",
    .summary = "replace a crashed world with a new one",
    .details = "Deletes all files and programs of the old world. It is refused unless `status` "
               "shows the world as stopped. To keep the files, use `world reboot --cold`.",
    .example = "world reset demo",
    .with = run_world_reset,
};

/* What a new world would bring, this one takes while it runs. */
static enum outcome live_update(struct cluster *cluster, unsigned world_mib)
{
    static struct cluster larger;
    larger = *cluster;
    bool grows = world_mib > cluster->world_memory_mib;
    if (grows) {
        TRY(sizes_fit_world(&larger, world_mib));
    }
    if (world_mib != 0 && world_mib < cluster->world_memory_mib) {
        progress("the world keeps its %u MiB of memory: it never gets less",
                 cluster->world_memory_mib);
    }
    TRY(upgrade_cluster(cluster, NULL));
    if (grows) {
        const struct resize_request request = {
            .size_mib = cluster->program_mib != 0 ? world_mib : RESIZE_KEEP,
            .memory_mib = RESIZE_KEEP,
            .world_memory_mib = world_mib,
            .disk_mib = RESIZE_KEEP,
        };
        TRY(resize_cluster(cluster, &request));
    }
    puts("the world is renewed");
    return OUTCOME_OK;
}

static enum outcome run_world_renew(struct cluster *cluster, const struct arguments *arguments)
{
    const char *system = arguments_option(arguments, &system_option);
    if (system != NULL && strcmp(system, "small") != 0) {
        return outcome_fail(OUTCOME_USAGE, "a renewed world can have --system small, not `%s`",
                            system);
    }
    const bool has_memory = arguments_has(arguments, &memory_option);
    if (arguments_has(arguments, &back_option)) {
        return system == NULL && !has_memory
                   ? migration_back(cluster)
                   : outcome_fail(OUTCOME_USAGE, "--back brings the old world back as it was; "
                                                 "leave --system and --memory out");
    }
    unsigned world_mib = arguments_number(arguments, &memory_option, 0);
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
        return live_update(cluster, world_mib);
    }
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world of %s runs Linux programs, and is not replaced: it takes "
                            "new code while they run, by: %s upgrade %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    return migration_command(cluster, world_mib, profile_of_option(system),
                             arguments_has(arguments, &yes_option));
}

static const struct command cmd_world_renew = {
    .name = "world renew",
    .form = "DIR [OPTIONS]",
    .summary = "migrate a MicroPython world to this release",
    .details = "Copies the objects into a new world. Programs and connections end, and the old "
               "world is kept in DIR/old-world. For a current world that was created without "
               "--system, this is `upgrade`, followed by `resize`.",
    .options = {&system_option, &memory_option, &yes_option, &back_option},
    .example = "world renew demo --memory 256",
    .with = run_world_renew,
};

static const struct command_option recover_force_option = {
    "--force", .help = "drop them even if one has data that the world lacks, as during an "
                       "unfinished cold reboot"};
static const struct command_option recover_from_option = {
    "--from", "NODE", .help = "continue from this node's disk, even if the others have a majority",
    .fallback = "the newest disk"};
static const struct command_option recover_drop_option = {
    "--drop-restore-points", .help = "delete all restore points, to save time and space"};

static enum outcome run_recover(struct cluster *cluster, const struct arguments *arguments)
{
    struct recover_options options = {
        .yes = arguments_has(arguments, &yes_option),
        .drops_points = arguments_has(arguments, &recover_drop_option),
        .force = arguments_has(arguments, &recover_force_option),
    };
    const char *from = arguments_option(arguments, &recover_from_option);
    if (from != NULL) {
        TRY(cluster_parse_node(cluster, from, &options.from));
    }
    return recover_cluster(cluster, options, migration_afresh);
}

static const struct command cmd_recover = {
    .name = "recover",
    .form = "DIR [OPTIONS]",
    .summary = "recover a cluster that has lost most of its disks for good",
    .details = "The world resumes from the newest disk that is left. Later changes are lost, and "
               "connections end. Restore points are kept. It is refused while a majority "
               "of the nodes have their disks. Exits with 3 if damage has cost data, also on a "
               "single node.",
    .options = {&yes_option, &recover_from_option, &recover_drop_option, &recover_force_option},
    .example = "recover demo",
    .refresh = REFRESH_ALWAYS,
    .with = run_recover,
};

static enum outcome run_version(const struct arguments *arguments)
{
    (void)arguments;
    puts("eidolon " RELEASE_TEXT);
    return OUTCOME_OK;
}

static const struct command cmd_version = {
    .name = "--version",
    .form = "",
    .summary = "print the release of this command and its kernel",
    .example = "--version",
    .alone = run_version,
};

/* --- The table --- */

extern const struct command cmd_list, cmd_host_drain, cmd_host_resume, cmd_node_ready, cmd_migrate;
extern const struct command cmd_network_ports;
extern const struct command cmd_call, cmd_check, cmd_compose, cmd_object_list, cmd_object_show;
extern const struct command cmd_create, cmd_deploy, cmd_status, cmd_events, cmd_monitor_key, cmd_up,
    cmd_down, cmd_ps, cmd_shell, cmd_attach, cmd_ssh, cmd_exec, cmd_run, cmd_session_list,
    cmd_session_show, cmd_session_end, cmd_put, cmd_history_keep, cmd_history_drop,
    cmd_history_retention, cmd_history, cmd_rewind, cmd_object_restore, cmd_desktop, cmd_screen,
    cmd_forward_list, cmd_forward_remove, cmd_forward, cmd_move, cmd_ntp, cmd_vlan, cmd_network_set,
    cmd_upgrade, cmd_resize, cmd_scrub, cmd_world_reboot, cmd_world_isolation,
    cmd_world_acknowledge, cmd_node_lose_disk, cmd_node_manage, cmd_node_install, cmd_node_run,
    cmd_node_uninstall, cmd_fault_cut, cmd_fault_isolate, cmd_fault_heal, cmd_log, cmd_image,
    cmd_backup, cmd_restore, cmd_capture, cmd_backup_list, cmd_backup_verify, cmd_backup_prune,
    cmd_port, cmd_destroy, cmd_demo;
extern const struct command cmd_stop, cmd_node_stop, cmd_node_start, cmd_node_kill, cmd_switch,
    cmd_guard;
extern const struct command cmd_node_add, cmd_node_remove, cmd_node_replace, cmd_node_set;
extern const struct command cmd_object_upgrade, cmd_object_export, cmd_object_import;

extern const struct command cmd_object_grant, cmd_object_revoke, cmd_object_link, cmd_object_unlink,
    cmd_object_links;
extern const struct command cmd_keys_rotate, cmd_admin_add, cmd_admin_join, cmd_admin_list,
    cmd_admin_remove, cmd_admin_recover;

/* clang-format off */
const struct command *const commands[] = {
    &cmd_create, &cmd_deploy, &cmd_start, &cmd_status, &cmd_events, &cmd_monitor_key, &cmd_up,
    &cmd_down, &cmd_ps, &cmd_compose, &cmd_shell, &cmd_attach, &cmd_ssh, &cmd_exec, &cmd_run,
    &cmd_call, &cmd_object_list, &cmd_object_show, &cmd_session_list,
    &cmd_session_show, &cmd_session_end, &cmd_put, &cmd_get, &cmd_history_keep, &cmd_history_drop,
    &cmd_history_retention,
    &cmd_history, &cmd_rewind, &cmd_object_restore,
    &cmd_object_upgrade, &cmd_object_export, &cmd_object_import,
    &cmd_object_grant, &cmd_object_revoke, &cmd_object_link, &cmd_object_unlink, &cmd_object_links,
    &cmd_desktop, &cmd_screen, &cmd_forward_list,
    &cmd_forward_remove, &cmd_forward, &cmd_move, &cmd_ntp, &cmd_vlan, &cmd_network_set,
    &cmd_network_ports, &cmd_upgrade, &cmd_resize, &cmd_scrub,
    &cmd_world_reboot, &cmd_world_isolation, &cmd_world_acknowledge, &cmd_world_reset,
    &cmd_world_renew, &cmd_node_stop, &cmd_node_start, &cmd_node_kill, &cmd_node_lose_disk,
    &cmd_node_add, &cmd_node_remove, &cmd_node_replace, &cmd_node_set,
    &cmd_node_manage, &cmd_node_install, &cmd_node_run, &cmd_node_uninstall, &cmd_fault_cut,
    &cmd_fault_isolate, &cmd_fault_heal, &cmd_log, &cmd_image, &cmd_check,
    &cmd_list, &cmd_host_drain, &cmd_host_resume, &cmd_node_ready, &cmd_migrate,
    &cmd_keys_rotate, &cmd_admin_add, &cmd_admin_join, &cmd_admin_list, &cmd_admin_remove,
    &cmd_admin_recover,
    &cmd_backup_list, &cmd_backup_verify, &cmd_backup_prune, &cmd_backup, &cmd_restore,
    &cmd_recover, &cmd_capture, &cmd_port, &cmd_stop, &cmd_destroy, &cmd_demo, &cmd_version,
    &cmd_switch, &cmd_guard, NULL,
};
/* clang-format on */

/* An option that selects a command, as in `backup --list`, may stand anywhere before `--`. */
static void move_to_front(const char *option, int count, char **texts)
{
    for (int at = 0; at < count && strcmp(texts[at], "--") != 0; at++) {
        char *text = texts[at];
        if (strcmp(text, option) == 0) {
            memmove(texts + 1, texts, (size_t)at * sizeof *texts);
            texts[0] = text;
            return;
        }
    }
}

const char *table_first_word(const struct command *command, char word[TABLE_WORD_BYTES])
{
    (void)snprintf(word, TABLE_WORD_BYTES, "%.*s", (int)strcspn(command->name, " "), command->name);
    return word;
}

const char *table_second_word(const struct command *command, const char *first)
{
    const size_t bytes = strlen(first);
    return strncmp(command->name, first, bytes) == 0 && command->name[bytes] == ' '
               ? command->name + bytes + 1
               : NULL;
}

const struct command *table_find(const char *name)
{
    const struct command *const *at = commands;
    while (*at != NULL && strcmp((*at)->name, name) != 0) {
        at++;
    }
    return *at;
}

const struct command *table_match(int count, char **texts, int *name_words)
{
    for (const struct command *const *at = commands; *at != NULL && count > 1; at++) {
        const char *second = table_second_word(*at, texts[0]);
        if (second != NULL && second[0] == '-') {
            move_to_front(second, count - 1, texts + 1);
        }
        if (second != NULL && strcmp(texts[1], second) == 0) {
            *name_words = 2;
            return *at;
        }
    }
    *name_words = 1;
    return strchr(texts[0], ' ') == NULL ? table_find(texts[0]) : NULL;
}
