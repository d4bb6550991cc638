#include "cluster-sim/command/table.h"

#include <stdio.h>
#include <string.h>

#include "include/release.h"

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
extern const struct command cmd_world_resume;
extern const struct command cmd_start, cmd_get, cmd_recover, cmd_world_reset, cmd_network_ports;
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
    cmd_backup_follow, cmd_backup_unfollow, cmd_port, cmd_destroy, cmd_demo;
extern const struct command cmd_stop, cmd_node_stop, cmd_node_start, cmd_node_kill, cmd_switch;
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
    &cmd_world_reboot, &cmd_world_isolation, &cmd_world_acknowledge, &cmd_world_resume,
    &cmd_world_reset,
    &cmd_node_stop, &cmd_node_start, &cmd_node_kill, &cmd_node_lose_disk,
    &cmd_node_add, &cmd_node_remove, &cmd_node_replace, &cmd_node_set,
    &cmd_node_manage, &cmd_node_install, &cmd_node_run, &cmd_node_uninstall, &cmd_fault_cut,
    &cmd_fault_isolate, &cmd_fault_heal, &cmd_log, &cmd_image, &cmd_check,
    &cmd_list, &cmd_host_drain, &cmd_host_resume, &cmd_node_ready, &cmd_migrate,
    &cmd_keys_rotate, &cmd_admin_add, &cmd_admin_join, &cmd_admin_list, &cmd_admin_remove,
    &cmd_admin_recover,
    &cmd_backup_list, &cmd_backup_verify, &cmd_backup_prune, &cmd_backup_follow,
    &cmd_backup_unfollow, &cmd_backup, &cmd_restore,
    &cmd_recover, &cmd_capture, &cmd_port, &cmd_stop, &cmd_destroy, &cmd_demo, &cmd_version,
    &cmd_switch, NULL,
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
