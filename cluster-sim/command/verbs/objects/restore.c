#include "cluster-sim/command/verbs/objects/restore.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/verbs/history/copy.h"
#include "cluster-sim/command/verbs/history/history.h"
#include "cluster-sim/command/verbs/world_settings.h"
#include "include/event.h"

#define COMMAND "object restore"
#define SESSION "eidolon-restore" /* in both worlds */

enum {
    START_S = 60, /* for the copy's Python to answer: PYTHON_REVIVAL_WATCH_MS */
    PASSES_MAX = 3,
    COPY_EXTRA_MIB = 128, /* the world of then may have been out of memory */
};

__asm__(".section .rodata\n"
        "objects_source: .incbin \"cluster-sim/command/verbs/objects/restore.py\"\n.byte 0\n"
        ".previous\n");
extern const char objects_source[];

struct restoring {
    struct cluster *cluster;
    struct restore_point point;
    struct copy copy;
    bool is_cold; /* the present has none of the old sessions and interpreters */
    char source[COMMAND_SOURCE_BYTES_MAX];
    char sessions[COMMAND_SESSION_NAME_BYTES_MAX * 64]; /* of the present */
    char plan[COMMAND_SOURCE_BYTES_MAX / 2];
    char *answer;     /* from malloc: all but the last line of what a world printed last, */
    const char *last; /* ... and that line */
    FILE *lines;      /* of the export */
};

static enum outcome fail(const struct restoring *restoring, const char *why)
{
    const unsigned long long number = restoring->point.number;
    return outcome_fail(OUTCOME_FAILED,
                        COMMAND " failed: %.400s; the restore point is unchanged, so try again, or "
                                "look at it in a clone: %s restore %s NEW_DIR --at %llu",
                        why, command_name(), restoring->cluster->shown, number);
}

/* --- Python in both worlds --- */

static struct exec_request request_for(const struct cluster *world, const char *source)
{
    return (struct exec_request){.cluster = world,
                                 .what = COMMAND,
                                 .target = SESSION,
                                 .source = source,
                                 .bytes = strlen(source)};
}

static void split_answer(struct restoring *restoring)
{
    char *text = restoring->answer;
    size_t end = text == NULL ? 0 : strlen(text);
    while (end > 0 && strchr("\r\n", text[end - 1]) != NULL) {
        text[--end] = 0;
    }
    char *before = end == 0 ? NULL : strrchr(text, '\n');
    restoring->last = end == 0 ? "" : before == NULL ? text : before + 1;
    if (before != NULL) {
        *before = 0;
    }
}

/* In the directory of `world`. */
__attribute__((format(printf, 3, 4))) static enum outcome
run(struct restoring *restoring, const struct cluster *world, const char *format, ...)
{
    va_list arguments;
    size_t bytes;
    va_start(arguments, format);
    (void)vsnprintf(restoring->source, sizeof restoring->source, format, arguments);
    va_end(arguments);
    struct exec_request request = request_for(world, restoring->source);
    request.timeout_s = world == restoring->cluster ? 0 : START_S;
    free(restoring->answer);
    restoring->answer = NULL;
    enum outcome outcome = exec_ask(&request, &restoring->answer, &bytes);
    split_answer(restoring);
    return outcome == OUTCOME_OK || *restoring->last == 0 ? outcome
                                                          : fail(restoring, restoring->last);
}

/* What follows `word` and a space in the last line. NULL: that begins otherwise. */
static const char *after(const struct restoring *restoring, const char *word)
{
    const size_t bytes = strlen(word);
    const bool fits = strncmp(restoring->last, word, bytes) == 0 && restoring->last[bytes] == ' ';
    return fits ? restoring->last + bytes + 1 : NULL;
}

/* The next line of the export that begins with `kind` and a space, without those. NULL: none. */
static const char *next_line(struct restoring *restoring, char kind)
{
    static char line[COMMAND_SOURCE_BYTES_MAX - 32];
    while (fgets(line, sizeof line, restoring->lines) != NULL) {
        if (line[0] == kind && line[1] == ' ') {
            line[strcspn(line, "\r\n")] = 0;
            return line + 2;
        }
    }
    return NULL;
}

/* --- The copy --- */

/* A new interpreter would answer, too, and have no objects. */
static bool copy_lost_python(void)
{
    struct event_list list = {.count = 0};
    bool has_lost = false;
    event_list_load(&list, 1, 0);
    for (size_t at = 0; at < list.count; at++) {
        has_lost = has_lost || (list.events[at].level == EVENT_ERROR &&
                                strcmp(list.events[at].kind, EVENT_PYTHON) == 0);
    }
    event_list_free(&list);
    return has_lost;
}

static enum outcome begin_export(struct restoring *restoring)
{
    const struct cluster *then = &restoring->copy.cluster;
    TRY(run(restoring, then, "%s", objects_source));
    if (copy_lost_python()) {
        return fail(restoring, "the Python of that restore point is too damaged to run");
    }
    return OUTCOME_OK;
}

static enum outcome export_objects(struct restoring *restoring, bool is_first)
{
    char line[512] = "the copy of that restore point has ended";
    (void)snprintf(restoring->source, sizeof restoring->source, "%s%s%sexport.send(%s)",
                   is_first ? "export = Export('" : "", is_first ? restoring->sessions : "",
                   is_first ? "'); " : "", restoring->plan);
    struct exec_request request = request_for(&restoring->copy.cluster, restoring->source);
    request.output = restoring->lines;
    request.output_bytes_max = UINT64_MAX / 2;
    if (fseeko(restoring->lines, 0, SEEK_SET) != 0 || ftruncate(fileno(restoring->lines), 0) != 0) {
        return fail(restoring, strerror(errno));
    }
    enum outcome outcome = exec_send(&request);
    if (fflush(restoring->lines) != 0 || fseeko(restoring->lines, 0, SEEK_SET) != 0) {
        return fail(restoring, strerror(errno));
    }
    while (outcome != OUTCOME_OK && fgets(line, sizeof line, restoring->lines) != NULL) {
    }
    line[strcspn(line, "\r\n")] = 0;
    return outcome == OUTCOME_OK ? outcome : fail(restoring, line);
}

/* --- The present --- */

static enum outcome import(struct restoring *restoring, bool is_first)
{
    enum outcome outcome = OUTCOME_OK;
    const char *piece;
    while (outcome == OUTCOME_OK && (piece = next_line(restoring, 'p')) != NULL) {
        outcome = run(restoring, restoring->cluster, "coming.take('%s')", piece);
    }
    return outcome == OUTCOME_OK ? run(restoring, restoring->cluster, "coming.finish(%s, %s)",
                                       restoring->plan, is_first ? "True" : "False")
                                 : outcome;
}

static enum outcome begin_import(struct restoring *restoring)
{
    TRY(run(restoring, restoring->cluster, "%s\ncoming = Import(%llu)", objects_source,
            (unsigned long long)restoring->point.number));
    if (after(restoring, "sessions") != NULL) {
        text_copy(restoring->sessions, sizeof restoring->sessions, after(restoring, "sessions"));
    }
    return OUTCOME_OK;
}

/* Those of the copy that have variables. Begins in the copy's directory. */
static enum outcome create_sessions(struct restoring *restoring)
{
    char names[sizeof restoring->sessions] = "", *rest = NULL;
    TRY(run(restoring, &restoring->copy.cluster, "prepare_cold_export()"));
    if (after(restoring, "sessions") != NULL) {
        text_copy(names, sizeof names, after(restoring, "sessions"));
    }
    TRY(copy_turn_to(restoring->cluster));
    for (const char *name = strtok_r(names, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        struct exec_request request = request_for(restoring->cluster, "pass");
        request.target = name;
        TRY(strlen(name) <= COMMAND_SESSION_NAME_BYTES_MAX && strchr(name, '/') == NULL
                ? exec_send(&request)
                : fail(restoring, "a session has an invalid name"));
    }
    return begin_import(restoring);
}

/* Begins in the copy's directory. */
static enum outcome carry(struct restoring *restoring)
{
    TRY(begin_export(restoring));
    if (restoring->is_cold) {
        TRY(create_sessions(restoring));
    }
    const char *plan = "[]", *note;
    for (unsigned pass = 0; plan != NULL && pass < PASSES_MAX; pass++) {
        text_copy(restoring->plan, sizeof restoring->plan, plan);
        TRY(copy_turn_to(&restoring->copy.cluster));
        TRY(export_objects(restoring, pass == 0));
        TRY(copy_turn_to(restoring->cluster));
        TRY(import(restoring, pass == 0));
        plan = after(restoring, "again");
    }
    if (fseeko(restoring->lines, 0, SEEK_SET) != 0) {
        return fail(restoring, strerror(errno));
    }
    while ((note = next_line(restoring, '-')) != NULL) {
        progress("%s", note);
    }
    return OUTCOME_OK;
}

static enum outcome carry_from_any_disk(struct restoring *restoring)
{
    struct copy *copy = &restoring->copy;
    struct cluster *cluster = restoring->cluster;
    copy->extra_mib = COPY_EXTRA_MIB;
    for (;;) {
        enum outcome outcome = copy_open(copy, cluster, &restoring->point);
        outcome = outcome == OUTCOME_OK ? carry(restoring) : outcome;
        const bool is_damaged = outcome != OUTCOME_OK && copy_met_damage(copy, cluster);
        copy_close(copy);
        if (copy_turn_to(cluster) != OUTCOME_OK) {
            return OUTCOME_FAILED;
        }
        if (!is_damaged) {
            return outcome;
        }
        copy->is_whole = !copy_has_next_disk(copy, cluster, &restoring->point);
        progress("the disk of node %u has it damaged, or cannot be read; %s", copy->node,
                 copy->is_whole ? "copying the restore point from all disks"
                                : "trying the next one");
    }
}

static enum outcome restore(struct restoring *restoring)
{
    char which[PAST_TEXT_BYTES];
    struct stretch file = {.file = -1};
    scratch_choose(restoring->cluster->directory);
    const char *wrong = scratch_new(&file);
    restoring->lines = wrong == NULL ? fdopen(file.file, "w+") : NULL;
    if (restoring->lines == NULL) {
        return fail(restoring, wrong != NULL ? wrong : strerror(errno));
    }
    progress("reading %s", restore_point_text(&restoring->point, which));
    enum outcome outcome = carry_from_any_disk(restoring);
    (void)fclose(restoring->lines);
    return outcome;
}

static enum outcome conclude(const struct restoring *restoring)
{
    const struct cluster *cluster = restoring->cluster;
    printf("%s\n", restoring->answer);
    (void)fflush(stdout);
    if (restoring->copy.has_loss) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the objects may be damaged: the restore point has zeros in place of "
                            "the pages named above; check them, then: %s world acknowledge %s",
                            command_name(), cluster->shown);
    }
    if (strcmp(restoring->last, "complete") == 0) {
        return command_world_note_restored(cluster, restoring->point.number);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "some objects are not restored; they are still in a clone: %s restore %s "
                        "NEW_DIR --at %llu; to continue without them: %s world acknowledge %s",
                        command_name(), cluster->shown, (unsigned long long)restoring->point.number,
                        command_name(), cluster->shown);
}

static enum outcome restore_from(struct cluster *cluster, const char *point, bool is_cold)
{
    static struct restoring restoring;
    struct system_look look;
    restoring.cluster = cluster;
    restoring.is_cold = is_cold;
    TRY(history_find(cluster, COMMAND, point, &restoring.point));
    TRY(system_ask(cluster, COMMAND, &look));
    if (look.python < PYTHON_THERE) {
        return outcome_fail(OUTCOME_FAILED,
                            COMMAND " needs a world with CPython; for one object of another: %s "
                                    "get %s OBJECT --at MOMENT --to OBJECT",
                            command_name(), cluster->shown);
    }
    enum outcome outcome = begin_import(&restoring);
    if (outcome == OUTCOME_OK && after(&restoring, "sessions") != NULL) {
        outcome = restore(&restoring);
    }
    outcome = outcome == OUTCOME_OK ? conclude(&restoring) : outcome;
    free(restoring.answer);
    if (sessions_end_if_there(cluster, SESSION) != OUTCOME_OK) {
        progress("to remove what is left of the work: %s session end %s " SESSION, command_name(),
                 cluster->shown);
    }
    return outcome;
}

/* FAILED also if some objects could not be restored; the others are back then. */
static enum outcome objects_restore(struct cluster *cluster, const struct arguments *arguments)
{
    return restore_from(cluster, arguments_word(arguments, 1), false);
}

enum outcome objects_carry_over(struct cluster *cluster, const char *point)
{
    return restore_from(cluster, point, true);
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
