#include "cluster-sim/command/history/objects/restore.h"

#include <inttypes.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/objects/script.h"
#include "cluster-sim/command/history/world_settings.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "include/world/object_upgrade.h"

enum { PASSES_MAX = 3 };

enum occasion { ON_REQUEST, AFTER_COLD_REBOOT, AFTER_REWIND, FOR_UPGRADE };

struct restoring {
    struct script script;
    enum occasion occasion;
    bool is_last_state; /* of its interpreter, which thus has revoked no reference since */
    char sessions[COMMAND_SESSION_NAME_BYTES_MAX * 64]; /* of the present */
    char plan[COMMAND_SOURCE_BYTES_MAX / 2];
};

static const char *python_bool(bool value)
{
    return value ? "True" : "False";
}

static enum outcome begin_import(struct restoring *restoring)
{
    struct script *script = &restoring->script;
    TRY(script_run(script, script->cluster, "%s\ncoming = Import(%" PRIu64 ", %" PRIu64 ", %s, %s)",
                   script_restore, script->point.number, script->point.time_ms,
                   python_bool(restoring->occasion == FOR_UPGRADE),
                   python_bool(restoring->is_last_state)));
    const char *sessions = script_after(script, "sessions");
    text_copy(restoring->sessions, sizeof restoring->sessions, sessions != NULL ? sessions : "");
    return OUTCOME_OK;
}

/* Those that prepare_last_export has just named. */
static enum outcome create_sessions(struct restoring *restoring)
{
    struct script *script = &restoring->script;
    char names[sizeof restoring->sessions] = "", *rest = NULL;
    for (const char *line; (line = script_next_line(script, 's')) != NULL;) {
        text_copy(names, sizeof names, line);
    }
    TRY(copy_turn_to(script->cluster));
    for (const char *name = strtok_r(names, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        struct exec_request request = {.cluster = script->cluster,
                                       .what = script->what,
                                       .target = name,
                                       .source = "pass",
                                       .bytes = strlen("pass")};
        TRY(strlen(name) <= COMMAND_SESSION_NAME_BYTES_MAX && strchr(name, '/') == NULL
                ? exec_send(&request)
                : script_fail(script, "a session has an invalid name"));
    }
    return begin_import(restoring);
}

static enum outcome carry(void *context)
{
    struct restoring *restoring = context;
    struct script *script = &restoring->script;
    if (restoring->occasion != ON_REQUEST) {
        TRY(script_collect(script, "prepare_last_export()"));
    }
    if (restoring->occasion == AFTER_COLD_REBOOT || restoring->occasion == AFTER_REWIND) {
        TRY(create_sessions(restoring));
    }
    TRY(script_run(script, script->cluster, "print(coming.only)"));
    TRY(script_collect(script, "export = export_all('%s'.split(), %s, %s)", restoring->sessions,
                       python_bool(restoring->is_last_state), script->last));
    const char *plan = "[]";
    for (unsigned pass = 0; plan != NULL && pass < PASSES_MAX; pass++) {
        text_copy(restoring->plan, sizeof restoring->plan, plan);
        TRY(script_collect(script, "export.send(%s)", restoring->plan));
        for (const char *piece; (piece = script_next_line(script, 'p')) != NULL;) {
            TRY(script_run(script, script->cluster, "coming.take('%s')", piece));
        }
        bool is_lossy = false;
        while (script_next_line(script, '!') != NULL) {
            is_lossy = true;
        }
        TRY(script_run(script, script->cluster, "coming.finish(%s, %s, %s)", restoring->plan,
                       python_bool(pass == 0), python_bool(is_lossy)));
        plan = script_after(script, "again");
    }
    script_print_notes(script, stderr);
    return OUTCOME_OK;
}

static enum outcome conclude(const struct restoring *restoring)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES];
    const struct script *script = &restoring->script;
    const struct cluster *cluster = script->cluster;
    printf("%s\n", script->answer);
    (void)fflush(stdout);
    if (!script->copy.has_loss && strcmp(script->last, "complete") == 0) {
        return command_world_note_restored(cluster, script->point.number);
    }
    if (restoring->occasion == FOR_UPGRADE) {
        TRY(system_request(cluster, script->what, "set " OBJECT_UPGRADE_FINISH "\n", line,
                           refusal));
    }
    if (script->copy.has_loss) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the objects may be damaged: the restore point has zeros in place of "
                            "the pages named above; to check and use them: %s world acknowledge %s",
                            command_name(), cluster->shown);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "some objects are not restored; they are still in a clone: %s restore %s "
                        "NEW_DIR --at %llu; to continue without them: %s world acknowledge %s",
                        command_name(), cluster->shown, (unsigned long long)script->point.number,
                        command_name(), cluster->shown);
}

static enum outcome check_world(struct restoring *restoring)
{
    static struct cluster_status status;
    const struct script *script = &restoring->script;
    const struct cluster *cluster = script->cluster;
    struct system_look look;
    TRY(system_ask(cluster, script->what, &look));
    if (look.python < PYTHON_THERE) {
        return outcome_fail(OUTCOME_FAILED,
                            "object restore needs a world with CPython; for one object of another: "
                            "%s get %s OBJECT --at MOMENT --to OBJECT",
                            command_name(), cluster->shown);
    }
    TRY(status_await_world(cluster, &status, script->what, 0));
    const struct world_health *health = &status.nodes[status.host].health;
    if (health->objects_upgrading && restoring->occasion != FOR_UPGRADE) {
        return outcome_fail(OUTCOME_FAILED,
                            "object restore refused: the world's Python is being upgraded; to "
                            "finish that: %s object upgrade %s",
                            command_name(), cluster->shown);
    }
    restoring->is_last_state = restoring->occasion == ON_REQUEST
                                   ? health->objects_point == script->point.number
                                   : restoring->occasion != AFTER_REWIND;
    return OUTCOME_OK;
}

static enum outcome restore_from(struct cluster *cluster, const char *point, enum occasion occasion)
{
    static struct restoring restoring;
    char which[PAST_TEXT_BYTES];
    struct script *script = &restoring.script;
    *script = (struct script){.cluster = cluster,
                              .what = occasion == FOR_UPGRADE ? "object upgrade" : "object restore",
                              .session = OBJECT_RESTORE_SESSION};
    restoring.occasion = occasion;
    TRY(history_find(cluster, script->what, point, &script->point));
    TRY(check_world(&restoring));
    enum outcome outcome = begin_import(&restoring);
    if (outcome == OUTCOME_OK && script_after(script, "sessions") != NULL) {
        progress("reading %s", occasion == FOR_UPGRADE ? "the objects of the old Python"
                                                       : restore_point_text(&script->point, which));
        outcome = script_with_copy(script, carry, &restoring);
    }
    outcome = outcome == OUTCOME_OK ? conclude(&restoring) : outcome;
    script_end(script);
    return outcome;
}

/* FAILED also if some objects could not be restored; the others are back then. */
static enum outcome objects_restore(struct cluster *cluster, const struct arguments *arguments)
{
    return restore_from(cluster, arguments_word(arguments, 1), ON_REQUEST);
}

enum outcome objects_carry_over(struct cluster *cluster, const char *point, bool is_last_state)
{
    return restore_from(cluster, point, is_last_state ? AFTER_COLD_REBOOT : AFTER_REWIND);
}

enum outcome objects_finish_upgrade(struct cluster *cluster, uint64_t point)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, point);
    return restore_from(cluster, number, FOR_UPGRADE);
}

const struct command cmd_object_restore = {
    .name = "object restore",
    .form = "DIR MOMENT",
    .summary = "bring all Python objects back from a restore point",
    .details = "Restores the objects below `root` and the variables of sessions, as after the end "
               "of the world's Python. Files stay as they are. If a name is in use, the old object "
               "becomes NAME_at_N, where N is the restore point's number. " HELP_RESTORE_POINT,
    .example = "object restore demo 17",
    .with = objects_restore,
};
