#include "cluster-sim/command/resume/rewind_keep.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/history/cold_reboot.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/history/objects/relay.h"
#include "cluster-sim/command/history/reboot.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/resume/rewound_access.h"
#include "cluster-sim/command/rootfs/kept_paths.h"
#include "cluster-sim/command/rootfs/salvage.h"
#include "cluster-sim/command/state/placement.h"

const struct command_option rewind_keep_option = {
    "--keep", "PATH", .list = OPTION_REPEATED,
    .help = "keep this file or directory as it is now, and boot the programs afresh",
    .fallback = "everything goes back"};

static struct cluster_status status;

/* An age or `last` selects another restore point by now than when the command was interrupted. */
static enum outcome find_target(const struct cluster *cluster, const char *text,
                                struct restore_point *point)
{
    char number[16];
    struct cold_marker marker;
    const bool is_relative = !past_is_name(text) && text[strspn(text, "0123456789")] != 0;
    if (is_relative && status.nodes[status.leader].past.cold_point != 0 &&
        cold_marker_find(status.leader, &marker) && marker.target != 0) {
        (void)snprintf(number, sizeof number, "%u", marker.target);
        text = number;
    }
    return history_find(cluster, "rewind", text, point);
}

static enum outcome check_present(void *kept, struct stored_tree *tree,
                                  const struct world_source *source)
{
    (void)source;
    return kept_paths_check(kept, tree, true);
}

static enum outcome check_past(void *kept, struct stored_tree *tree,
                               const struct world_source *source)
{
    (void)source;
    return kept_paths_check(kept, tree, false);
}

/* So that a slip interrupts no program. The present of an unfinished cold reboot has no files. */
static enum outcome check_early(struct cluster *cluster, uint64_t target, struct kept_paths *kept)
{
    struct salvage_survey then = {.has_system = false};
    TRY(salvage_survey(cluster, KEPT_WHAT, target, &then));
    if (!then.has_system) {
        return outcome_fail(OUTCOME_FAILED,
                            KEPT_WHAT " refused: the world had no files at that restore point; "
                                      "other ones: %s history %s",
                            command_name(), cluster->shown);
    }
    if (status.nodes[status.leader].past.cold_point == 0) {
        TRY(world_tree_read(cluster, KEPT_WHAT, 0, check_present, kept));
    }
    return world_tree_read(cluster, KEPT_WHAT, target, check_past, kept);
}

static enum outcome ask_user(const struct cluster *cluster, const char *which,
                             const struct kept_paths *kept)
{
    progress("the files and Python objects of %s go back to %s, except for:", cluster->shown,
             which);
    for (unsigned at = 0; at < kept->count; at++) {
        progress("  %s", stored_path_shown(kept->paths[at]));
    }
    progress("all programs end without a shutdown, and the system boots; the present is kept as a "
             "restore point first");
    return confirm_ask("Rewind?", "not rewound: the world is unchanged");
}

enum outcome rewind_keep(struct cluster *cluster, const struct arguments *arguments)
{
    static struct kept_paths kept;
    char which[PAST_TEXT_BYTES];
    struct restore_point point;
    bool has_loss = false;
    unsigned undo = 0;
    const char *path;
    for (unsigned at = 0; (path = arguments_repeated(arguments, &rewind_keep_option, at)) != NULL;
         at++) {
        TRY(kept_paths_add(&kept, path));
    }
    TRY(micropython_refuse(cluster, KEPT_WHAT));
    if (placement_of(cluster)->has_agents) {
        const enum outcome refreshed = roster_client_update(cluster);
        (void)refreshed; /* as REFRESH_HOSTS */
    }
    TRY(nodes_await_leader(cluster, KEPT_WHAT, &status));
    TRY(find_target(cluster, arguments_word(arguments, 1), &point));
    TRY(check_early(cluster, point.number, &kept));
    (void)restore_point_text(&point, which);
    if (!arguments_has(arguments, &yes_option)) {
        TRY(ask_user(cluster, which, &kept));
    }
    progress("going back to %s", which);
    TRY(cold_reboot_into_past(cluster, (unsigned)point.number, &kept, &has_loss, &undo));
    TRY(rewound_access_report(cluster, &(bool){false}));
    rewound_access_name_logins(cluster, 0, undo);
    const enum outcome outcome = relay_repeat_revocations(cluster);
    TRY(reboot_await(cluster, KEPT_WHAT, 0));
    return outcome == OUTCOME_OK && has_loss ? OUTCOME_DEGRADED : outcome;
}
