/* `eidolon world resume`: ends the suspension of a take-over (replicate/node/node_site.h). */
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/nodes.h"

static enum outcome run_world_resume(struct cluster *cluster, const struct arguments *arguments)
{
    static const char what[] = "world resume";
    static struct cluster_status status;
    static struct background_call call;
    TRY(nodes_await_leader(cluster, what, &status));
    if (!status_is_taken_over(&status)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s refused: no take-over has suspended this world; look at: %s status %s", what,
            command_name(), cluster->shown);
    }
    if (!arguments_has(arguments, &yes_option)) {
        TRY(confirm_ask(
            "If the other site runs the world too, the two can never be merged. Resume?",
            "the world stays suspended"));
    }
    const enum status result = nodes_change(cluster, "resume", &call);
    if (result != STATUS_OK) {
        return nodes_fail(cluster, what, result, &call);
    }
    progress("the world runs again; it lacks whatever was written at the other site");
    return OUTCOME_OK;
}

const struct command cmd_world_resume = {
    .name = "world resume",
    .form = "DIR [OPTIONS]",
    .summary = "resume a world that another site has taken over",
    .details = "It undoes the suspension by `restore --take-over`, and asks first. Stop the other "
               "site before: nothing keeps both from running.",
    .options = {&yes_option},
    .example = "world resume demo",
    .with = run_world_resume,
};
