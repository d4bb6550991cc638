/* `eidolon object upgrade`: the world's objects move into this release's Python.
 *
 * | step                                          | if the command ends here, the next one |
 * |-----------------------------------------------|----------------------------------------|
 * | 1. try the move in a copy; compare the files  | starts over                            |
 * | 2. ask; keep an undo point; end control loops | starts over                            |
 * | 3. the interpreter ends with a crash point    | learns that from the world: from 4     |
 * | 4. remove the old files; install the new ones | repeats that, with the same version    |
 * | 5. restore the crash point's objects          | restores the rest                      |
 * | 6. sessions may run again                     | finds the world current                |
 *
 * The crash point is taken between two turns (pause.h). The interpreter does not run after it, so it
 * has every acknowledged write. */
#include <inttypes.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/history/objects/pause.h"
#include "cluster-sim/command/history/objects/python_files.h"
#include "cluster-sim/command/history/objects/restore.h"
#include "cluster-sim/command/history/objects/script.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/rootfs/python.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/release.h"
#include "include/world/object_upgrade.h"

#define WHAT "object upgrade"

enum {
    ASK_MS = 50,
    BEGIN_MS = 20000, /* for control processes to exit: more than PYTHON_PLANT_END_MS */
    STOP_MS = 300000, /* more than PYTHON_CRASH_POINT_WAIT_MS */
    RESIZE_STEP_MIB = 16,
    PLANT_MIB = 7, /* the least that the end of a control loop's own interpreter frees */
};

static const struct command_option dry_run_option = {
    "--dry-run", NULL, .help = "only list what cannot move, and check that there is room"};
static const struct command_option force_option = {
    "--force", .help = "go on if a call or alarm does not return"};

struct upgrade {
    struct cluster *cluster;
    struct system_look before;
    struct python_files files;
    struct script trial;
    struct pause pause;
    /* What the trial has found. */
    unsigned old_mib, new_mib; /* memory of the interpreter, and of the next one at its peak */
    unsigned undo;             /* the restore point of step 2, if loops have ended since */
};

static struct cluster_status status;
static char refusal[SYSTEM_SENTENCE_BYTES];

/* Repeats it while the world is busy. Sets `refusal`. */
static enum outcome request(const struct cluster *cluster, const char *text, unsigned within_ms)
{
    char line[REMOTE_LINE_BYTES_MAX];
    for (const uint64_t deadline_ms = clock_ms() + within_ms; clock_ms() < deadline_ms;) {
        TRY(system_request(cluster, WHAT, text, line, refusal));
        if (strcmp(refusal, OBJECT_UPGRADE_BUSY) != 0) {
            return OUTCOME_OK;
        }
        sleep_ms(ASK_MS);
    }
    return outcome_fail(OUTCOME_TIMED_OUT,
                        WHAT " failed: an interpreter does not end, or a control loop has just "
                             "started; run the command again");
}

/* Also collects `status`. */
static enum outcome query(const struct cluster *cluster, bool *has_stopped)
{
    TRY(request(cluster, "set " OBJECT_UPGRADE_QUERY "\n", STOP_MS));
    *has_stopped = refusal[0] == 0;
    if (!*has_stopped && strcmp(refusal, OBJECT_UPGRADE_NONE) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            WHAT " needs this release's Linux layer; first: %s upgrade %s",
                            command_name(), cluster->shown);
    }
    return status_await_world(cluster, &status, WHAT, 0);
}

/* --- Before anything changes --- */

static enum outcome check_release(const struct cluster *cluster)
{
    TRY(status_await_world(cluster, &status, WHAT, 0));
    const char *release = status.nodes[status.host].release;
    if (strcmp(release, RELEASE_TEXT) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            WHAT " refused: the cluster runs release %s, and this command is "
                                 "of " RELEASE_TEXT "; first: %s upgrade %s",
                            release, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* Only the new version knows what it can load. */
static enum outcome try_in_new_version(struct upgrade *upgrade)
{
    struct script *trial = &upgrade->trial;
    const struct cluster *copy = &trial->copy.cluster;
    char path[PATH_MAX];
    TRY(own_file_find(python_archive(upgrade->files.minor), path));
    progress("loading the objects into Python 3.%u there", upgrade->files.minor);
    struct tar_writer tar = tar_begin(tmpfile());
    tar_add_members(&tar, path, "", "");
    TRY(tar_send(&tar, copy, WHAT, path));
    TRY(request(copy, "set " OBJECT_UPGRADE_BEGIN "\n", BEGIN_MS));
    TRY(script_run(trial, copy, "%s", script_restore));
    trial->appends = true;
    return script_collect(trial, "%s\nfinish_trial()", script_trial);
}

static enum outcome try_in_copy(void *context)
{
    struct upgrade *upgrade = context;
    struct script *trial = &upgrade->trial;
    int count = 0;
    bool goes_on = upgrade->files.minor != upgrade->before.python_minor;
    trial->appends = false;
    TRY(script_collect(trial, "%s\ntry_upgrade(%" PRIu32 ")", script_trial, upgrade->files.magic));
    for (const char *line; (line = script_next_line(trial, 'm')) != NULL;) {
        count = sscanf(line, "%7u %7u", &upgrade->old_mib, &upgrade->new_mib);
    }
    if (count != 2) {
        return script_fail(trial, "the world sent an invalid answer");
    }
    while (script_next_line(trial, 'r') != NULL) {
        goes_on = false;
    }
    return goes_on ? try_in_new_version(upgrade) : OUTCOME_OK;
}

static int64_t mib_of(uint64_t bytes)
{
    return (int64_t)((bytes + (1 << 20) - 1) >> 20);
}

/* Of added memory, a part goes to tables and reserves. */
static enum outcome require_room(const struct cluster *cluster, int64_t lacking_mib,
                                 const char *option, unsigned present_mib, const char *unit)
{
    const int64_t steps = (present_mib + lacking_mib * 3 / 2) / RESIZE_STEP_MIB + 2;
    return lacking_mib <= 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              WHAT " refused: it needs %" PRId64 " MiB more than is free; nothing "
                                   "was changed; first: %s resize %s %s %" PRId64 "%s",
                              lacking_mib, command_name(), cluster->shown, option,
                              steps * RESIZE_STEP_MIB, unit);
}

/* The old files go first, unless a process still sees them. A full disk drops the crash point. */
static enum outcome check_room(const struct upgrade *upgrade)
{
    const struct cluster *cluster = upgrade->cluster;
    const struct python_files *files = &upgrade->files;
    struct system_look look;
    TRY(system_look_has_earlier_code(&upgrade->before) ? system_ask(cluster, WHAT, &look)
                                                       : system_ask_python(cluster, WHAT, &look));
    const int64_t reserve = sizes_python_reserve_mib(cluster);
    int64_t programs = (int64_t)upgrade->new_mib - upgrade->old_mib + reserve;
    for (unsigned at = 0; at < look.count; at++) {
        programs -= strcmp(look.programs[at].name, "plant") == 0 ? PLANT_MIB : 0;
    }
    const int64_t freed = files->is_current ? 0 : mib_of(look.python_bytes);
    const int64_t promised = mib_of(sizes_promised_bytes(cluster, look.programs_bytes));
    const int64_t kept = promised > 0 ? promised + reserve : programs;
    const int64_t lacking = kept + mib_of(files->new_bytes) - freed - mib_of(look.free_bytes);
    if (cluster->program_mib == 0) {
        TRY(require_room(cluster, lacking, "--world-memory", cluster->world_memory_mib, ""));
    } else {
        TRY(require_room(cluster, lacking, "--size", cluster->world_memory_mib, "M"));
        TRY(require_room(cluster, programs + mib_of(look.programs_bytes) - cluster->program_mib,
                         "--world-memory", cluster->program_mib, ""));
    }
    const int64_t written = upgrade->new_mib + mib_of(files->new_bytes);
    return require_room(cluster, written - (int64_t)(nodes_available_bytes(cluster) >> 20),
                        "--disk", cluster->disk_mib, "");
}

static enum outcome check_losses(struct upgrade *upgrade)
{
    bool has_losses = false;
    for (const char *line; (line = script_next_line(&upgrade->trial, 'r')) != NULL;) {
        plain_print(stdout, "", line, strlen(line));
        has_losses = true;
    }
    (void)fflush(stdout);
    return !has_losses
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              WHAT " refused: Python 3.%u would lose what is listed above; nothing "
                                   "was changed; resolve that, or keep the version: %s " WHAT
                                   " %s --python 3.%u",
                              upgrade->files.minor, command_name(), upgrade->cluster->shown,
                              upgrade->before.python_minor);
}

static enum outcome survey(struct upgrade *upgrade)
{
    struct python_files *files = &upgrade->files;
    progress("trying the move in a temporary copy of the world");
    TRY(script_with_copy(&upgrade->trial, try_in_copy, upgrade));
    TRY(files->is_current ? OUTCOME_OK : python_files_compare(upgrade->cluster, WHAT, files));
    printf("from Python 3.%u to 3.%u: %u files will be installed (%" PRId64 " MiB)\n",
           upgrade->before.python_minor, files->minor, files->count, mib_of(files->new_bytes));
    script_print_notes(&upgrade->trial, stdout);
    TRY(check_losses(upgrade));
    return check_room(upgrade);
}

static enum outcome ask_user(void)
{
    return confirm_ask("Upgrade the world's Python?", "not upgraded: the world is unchanged");
}

/* --- The change --- */

/* A control loop whose session ends writes its safe values, and publishes its objects. */
static enum outcome stop_python(struct upgrade *upgrade)
{
    const struct cluster *cluster = upgrade->cluster;
    bool has_stopped;
    TRY(pause_try(&upgrade->pause));
    TRY(python_files_note(cluster, WHAT, upgrade->files.minor));
    const unsigned undo = history_keep_undo(cluster, WHAT);
    if (undo == 0) {
        return outcome_fail(OUTCOME_FAILED, "not upgraded: the world is unchanged");
    }
    for (const char *session; (session = script_next_line(&upgrade->trial, 'c')) != NULL;) {
        upgrade->undo = undo;
        TRY(terminal_check_session(&session));
        TRY(sessions_end_if_there(cluster, session));
    }
    TRY(script_run(&upgrade->trial, cluster, "pass")); /* an unused one gets no crash point */
    TRY(pause_begin(&upgrade->pause));
    progress("stopping the world's Python");
    TRY(request(cluster, "set " OBJECT_UPGRADE_BEGIN "\n", BEGIN_MS));
    if (refusal[0] != 0) {
        return outcome_fail(OUTCOME_FAILED, WHAT " failed: %s; look at: %s status %s", refusal,
                            command_name(), cluster->shown);
    }
    TRY(query(cluster, &has_stopped));
    upgrade->pause.token = has_stopped ? 0 : upgrade->pause.token; /* it has ended with Python */
    return has_stopped ? OUTCOME_OK
                       : outcome_fail(OUTCOME_FAILED,
                                      WHAT " failed: the cluster took no restore point, so the old "
                                           "Python continues; look at: %s history %s",
                                      command_name(), cluster->shown);
}

static enum outcome install_and_restore(struct upgrade *upgrade, uint64_t point)
{
    struct cluster *cluster = upgrade->cluster;
    TRY(sessions_end_if_there(cluster, OBJECT_RESTORE_SESSION)); /* of an interrupted command */
    if (!upgrade->files.is_current) {
        progress("installing the new Python");
        TRY(request(cluster, "set " OBJECT_UPGRADE_CLEAR "\n", STOP_MS));
        if (refusal[0] != 0) {
            return script_fail(&upgrade->trial, refusal);
        }
        TRY(tar_send(&upgrade->files.tar, cluster, WHAT, "Python"));
    }
    return objects_finish_upgrade(cluster, point);
}

/* Steps 4 to 6. */
static enum outcome finish(struct upgrade *upgrade)
{
    bool has_stopped = false;
    const struct cluster *cluster = upgrade->cluster;
    const unsigned point = (unsigned)status.nodes[status.host].health.objects_point;
    const unsigned undo = upgrade->undo != 0 ? upgrade->undo : point;
    if (point == 0) {
        return script_fail(&upgrade->trial, "the leader names no restore point; try again");
    }
    progress("if a step fails, this returns to the old Python and all objects: %s rewind %s %u",
             command_name(), cluster->shown, point);
    restore_point_hold_begin(cluster, point);
    const enum outcome outcome = install_and_restore(upgrade, point);
    restore_point_hold_end(cluster);
    TRY(outcome);
    TRY(query(cluster, &has_stopped));
    if (has_stopped) {
        return script_fail(&upgrade->trial, "the new Python has ended; run the command again");
    }
    printf("the world has Python 3.%u of release " RELEASE_TEXT
           "; to take that back: %s rewind %s %u\n",
           upgrade->files.minor, command_name(), cluster->shown, undo);
    return OUTCOME_OK;
}

/* Objects move only forward: an older Python may lack what their pickles name. */
static enum outcome choose_version(struct upgrade *upgrade, bool has_stopped, unsigned named)
{
    const struct cluster *cluster = upgrade->cluster;
    unsigned *minor = &upgrade->files.minor;
    TRY(system_ask(cluster, WHAT, &upgrade->before));
    const unsigned present = upgrade->before.python_minor;
    TRY(has_stopped ? python_files_recall(cluster, WHAT, minor)
                    : python_files_choose(cluster, WHAT, minor));
    if (has_stopped && named != 0 && named != *minor) {
        return outcome_fail(OUTCOME_FAILED,
                            WHAT " refused: an upgrade to Python 3.%u is unfinished; run it "
                                 "without --python",
                            *minor);
    }
    if (named != 0 && named < present) {
        return outcome_fail(OUTCOME_FAILED,
                            WHAT " refused: the world has Python 3.%u, and objects cannot move to "
                                 "an older one; only `rewind` takes an upgrade back",
                            present);
    }
    *minor = named != 0 ? named : *minor > present ? *minor : present;
    return python_files_look(cluster, WHAT, &upgrade->files);
}

static enum outcome run_steps(struct upgrade *upgrade, const struct arguments *arguments,
                              unsigned named)
{
    const struct cluster *cluster = upgrade->cluster;
    const bool is_dry = arguments_has(arguments, &dry_run_option);
    bool has_stopped;
    TRY(query(cluster, &has_stopped));
    TRY(choose_version(upgrade, has_stopped, named));
    if (has_stopped && is_dry) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "an upgrade is unfinished; to finish it: %s " WHAT " %s",
                            command_name(), cluster->shown);
    }
    if (has_stopped) {
        progress("finishing an interrupted upgrade");
        if (!upgrade->files.is_current) {
            TRY(python_files_compare(cluster, WHAT, &upgrade->files));
        }
        return finish(upgrade);
    }
    if (status.nodes[status.host].health.objects_lost_ms != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            WHAT " refused: the objects of an earlier interpreter are not "
                                 "restored; what to do: %s status %s",
                            command_name(), cluster->shown);
    }
    if (upgrade->files.is_current && !upgrade->before.python_is_due) {
        printf("the world already has Python 3.%u of release " RELEASE_TEXT
               "; nothing was changed\n",
               upgrade->files.minor);
        return OUTCOME_OK;
    }
    TRY(survey(upgrade));
    if (is_dry) {
        return OUTCOME_OK;
    }
    if (!arguments_has(arguments, &yes_option)) {
        TRY(ask_user());
    }
    TRY(stop_python(upgrade));
    return finish(upgrade);
}

static enum outcome upgrade_objects(struct cluster *cluster, const struct arguments *arguments)
{
    struct upgrade upgrade = {
        .cluster = cluster,
        .files.wants_all = true,
        .trial = {.cluster = cluster, .what = WHAT, .session = OBJECT_RESTORE_SESSION},
        .pause = {cluster, WHAT, arguments_has(arguments, &force_option), 0}};
    unsigned named;
    TRY(python_parse(arguments, &named));
    TRY(check_release(cluster));
    TRY(operation_claim(cluster, WHAT));
    const enum outcome outcome = run_steps(&upgrade, arguments, named);
    pause_end(&upgrade.pause);
    tar_discard(&upgrade.files.tar);
    script_end(&upgrade.trial);
    return outcome;
}

const struct command cmd_object_upgrade = {
    .name = WHAT,
    .form = "DIR [OPTIONS]",
    .summary = "move all Python objects into this release's Python",
    .details = "Replaces the running interpreter, and Python 3.11 by 3.13; run `upgrade` first. "
               "Objects and the variables of sessions move. Python's programs, threads and "
               "connections end, and other programs continue. It lists what cannot move, asks, and "
               "takes a restore point. It refuses a new version that would lose objects or "
               "packages. It waits until running calls and alarms have returned, and fails if one "
               "takes over 10 s. If it is interrupted, run it again.",
    .options = {&python_option, &dry_run_option, &force_option, &yes_option},
    .example = WHAT " demo --dry-run",
    .needs = NEEDS_LINUX | NEEDS_PYTHON,
    .with = upgrade_objects,
};
