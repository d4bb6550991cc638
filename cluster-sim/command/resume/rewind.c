/* `eidolon rewind`: after asking, atomically rolls the world back to a restore point on all nodes,
 * even if it is stopped or hangs. Every failure is reported. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/history/objects/relay.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/resume/rewind_changes.h"
#include "cluster-sim/command/resume/rewind_keep.h"
#include "cluster-sim/command/resume/rewound_access.h"
#include "cluster-sim/command/resume/world_code.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"

static struct cluster_status status;
static struct background_call call;

/* The leader cannot read enough of it to keep an undo point. */
static bool discards_present(void)
{
    return status_is_blocked(&status) && !status.nodes[status.leader].world_host;
}

static enum outcome ask_user(struct cluster *cluster, const struct restore_point *point)
{
    char which[PAST_TEXT_BYTES];
    progress("the world of %s goes back to %s", cluster->shown, restore_point_text(point, which));
    progress("files, objects and programs are as they were then, and connections end%s",
             discards_present() ? "" : "; the present is kept as a restore point first");
    if (cluster->world_program == BOOT_WORLD_LINUX && !status_is_blocked(&status)) {
        rewind_changes_report(cluster, point->number, 0);
    }
    return confirm_ask("Rewind?", "not rewound: the world is unchanged");
}

/* A world that has grown since is as small as it was. */
static void report_memory(const struct cluster *cluster)
{
    status_collect(cluster, &status);
    uint64_t mib = status.nodes[status.leader].past.memory_bytes >> 20;
    if (mib == 0 || mib >= cluster->world_memory_mib) {
        return;
    }
    /* With a `--size`, `--world-memory` is the bound of the programs. */
    const bool has_size = cluster->program_mib != 0;
    progress("it has %llu MiB%s, as then; all of it again: %s resize %s %s %u%s",
             (unsigned long long)mib, has_size ? "" : " of memory", command_name(), cluster->shown,
             has_size ? "--size" : "--world-memory", cluster->world_memory_mib,
             has_size ? "M" : "");
}

/* The marker stays: it may be the only copy of the old world, and this rewind can be undone. */
static void report_cold_marker(const struct cluster *cluster, const struct restore_point *point)
{
    struct cold_marker marker;
    if (cold_marker_find(status.leader, &marker) && point->number <= marker.number) {
        progress("the cold reboot is given up; drop its restore point when you do not need it, or "
                 "a later rewind makes it seem unfinished: %s history drop %s %u",
                 command_name(), cluster->shown, marker.number);
    }
}

static enum outcome go_back(struct cluster *cluster, const struct restore_point *point,
                            bool was_asked)
{
    char line[MANAGEMENT_LINE_BYTES_MAX], which[PAST_TEXT_BYTES];
    unsigned present = 0;
    (void)snprintf(line, sizeof line, "rewind %llu %llu%s", nodes_generate_token(),
                   (unsigned long long)point->number, discards_present() ? " discard" : "");
    enum status result = nodes_change(cluster, line, &call);
    if (result != STATUS_OK) {
        return nodes_fail(cluster, "rewind", result, &call);
    }
    printf("the world is back at %s\n", restore_point_text(point, which));
    if (sscanf(call.text, "rewound 1 present %u", &present) == 1 && present != 0) {
        printf("to take that back: %s rewind %s %u\n", command_name(), cluster->shown, present);
    }
    (void)fflush(stdout);
    if (background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "rewound") != STATUS_OK) {
        progress("clients that were connected find that out when they send next");
    }
    const enum outcome outcome = relay_repeat_revocations(cluster);
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        report_memory(cluster);
        report_cold_marker(cluster, point);
        rewound_access_name_logins(cluster, point->number, present);
    }
    TRY(world_code_check_rewound(cluster, point->number));
    if (cluster->world_program == BOOT_WORLD_LINUX && !was_asked && present != 0) {
        rewind_changes_report(cluster, point->number, present);
    }
    return outcome;
}

static enum outcome rewind_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct restore_point point = {.number = 0};
    if (arguments_has(arguments, &rewind_keep_option)) {
        return rewind_keep(cluster, arguments);
    }
    TRY(history_find(cluster, "rewind", arguments_word(arguments, 1), &point));
    TRY(nodes_await_leader(cluster, "rewind", &status));
    if (cluster->world_program != BOOT_WORLD_LINUX && strcmp(status.world_state, "running") == 0 &&
        micropython_is_of_first_release(status.attach_port)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "rewind refused: this world was created by release 0.1 and would resume with its old "
            "connections; it goes back as a new cluster: %s restore %s NEW_DIR --at %llu",
            command_name(), cluster->shown, (unsigned long long)point.number);
    }
    if (placement_of(cluster)->has_local_disks) {
        TRY(files_require_room(cluster, "rewind"));
    }
    if (discards_present()) {
        progress("warning: the present needs a lost block, so this rewind cannot be undone; only a "
                 "backup keeps what has changed since the newest restore point: %s backup %s FILE",
                 command_name(), cluster->shown);
    }
    const bool asks = !arguments_has(arguments, &yes_option);
    if (asks) {
        TRY(ask_user(cluster, &point));
    }
    return go_back(cluster, &point, asks);
}

const struct command cmd_rewind = {
    .name = "rewind",
    .form = "DIR MOMENT [OPTIONS]",
    .summary = "roll the whole world back to a restore point",
    .details =
        "Files and running programs return to that state, and connections end. The present is kept "
        "as a restore point first, and withdrawn access stays withdrawn. Code of an earlier "
        "release gets a live update, except at an upgrade's undo point. With --keep, which can be "
        "repeated, no program resumes: the system boots with the files of then and these paths of "
        "now. If that is interrupted, run it again. For a single file use "
        "`get --at`. " HELP_RESTORE_POINT,
    .options = {&rewind_keep_option, &yes_option},
    .example = "rewind demo 10m",
    .with = rewind_command,
};
