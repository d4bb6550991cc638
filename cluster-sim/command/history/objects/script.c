#include "cluster-sim/command/history/objects/script.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/event_file.h"
#include "include/event.h"

enum {
    START_S = 60,         /* for the copy's Python to answer: PYTHON_REVIVAL_WATCH_MS */
    COPY_EXTRA_MIB = 256, /* the world may be out of memory, and pickling needs some */
};

#define EMBED(name)                                \
    "\n.globl script_" name "\nscript_" name ":\n" \
    ".incbin \"cluster-sim/command/history/objects/" name ".py\"\n.byte 0\n"
__asm__(".section .rodata" EMBED("restore") EMBED("trial") EMBED("archive")
            EMBED("pause") ".previous\n");

static char source[COMMAND_SOURCE_BYTES_MAX];

enum outcome script_fail(const struct script *script, const char *why)
{
    if (strncmp(why, "MemoryError", strlen("MemoryError")) == 0) {
        why = "the world's memory is full; enlarge it with `resize --world-memory`";
    }
    if (script->point.time_ms == 0) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: %.600s", script->what, why);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: %.400s; the restore point is unchanged, so try again, or look "
                        "at it in a clone: %s restore %s NEW_DIR --at %llu",
                        script->what, why, command_name(), script->cluster->shown,
                        (unsigned long long)script->point.number);
}

static struct exec_request request_for(const struct script *script, const struct cluster *world)
{
    return (struct exec_request){.cluster = world,
                                 .what = script->what,
                                 .target = script->session,
                                 .source = source,
                                 .bytes = strlen(source)};
}

static void split_answer(struct script *script)
{
    char *text = script->answer;
    size_t end = text == NULL ? 0 : strlen(text);
    while (end > 0 && strchr("\r\n", text[end - 1]) != NULL) {
        text[--end] = 0;
    }
    char *before = end == 0 ? NULL : strrchr(text, '\n');
    script->last = end == 0 ? "" : before == NULL ? text : before + 1;
    if (before != NULL) {
        *before = 0;
    }
}

enum outcome script_run(struct script *script, const struct cluster *world, const char *format, ...)
{
    va_list arguments;
    size_t bytes;
    va_start(arguments, format);
    (void)vsnprintf(source, sizeof source, format, arguments);
    va_end(arguments);
    TRY(copy_turn_to(world));
    restore_point_hold_renew();
    struct exec_request request = request_for(script, world);
    request.timeout_s = world == script->cluster ? 0 : START_S;
    script->has_session |= world == script->cluster;
    free(script->answer);
    script->answer = NULL;
    const enum outcome outcome = exec_ask(&request, &script->answer, &bytes);
    python_show_notes(script->shows_notes ? script->answer : NULL);
    split_answer(script);
    return outcome == OUTCOME_OK || *script->last == 0 ? outcome
                                                       : script_fail(script, script->last);
}

const char *script_after(const struct script *script, const char *word)
{
    const size_t bytes = strlen(word);
    const bool fits = strncmp(script->last, word, bytes) == 0 && script->last[bytes] == ' ';
    return fits ? script->last + bytes + 1 : NULL;
}

void script_end(struct script *script)
{
    free(script->answer);
    if (script->lines != NULL) {
        (void)fclose(script->lines);
    }
    if (script->has_session &&
        sessions_end_if_there(script->cluster, script->session) != OUTCOME_OK) {
        progress("to remove what is left of the work: %s session end %s %s", command_name(),
                 script->cluster->shown, script->session);
    }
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

static enum outcome prepare_copy(struct script *script)
{
    TRY(script_run(script, &script->copy.cluster, "%s", script_restore));
    return copy_lost_python()
               ? script_fail(script, "the Python of that restore point is too damaged to run")
               : OUTCOME_OK;
}

static enum outcome try_each_disk(struct script *script, enum outcome (*work)(void *),
                                  void *context)
{
    struct copy *copy = &script->copy;
    struct cluster *cluster = script->cluster;
    for (;;) {
        enum outcome outcome = copy_open(copy, cluster, &script->point);
        outcome = outcome == OUTCOME_OK ? prepare_copy(script) : outcome;
        outcome = outcome == OUTCOME_OK ? work(context) : outcome;
        const bool is_damaged = outcome != OUTCOME_OK && copy_met_damage(copy, cluster);
        copy_close(copy);
        if (copy_turn_to(cluster) != OUTCOME_OK) {
            return OUTCOME_FAILED;
        }
        if (!is_damaged) {
            return outcome;
        }
        copy->is_whole = !copy_has_next_disk(copy, cluster, &script->point);
        progress("the disk of node %u has it damaged, or cannot be read; %s", copy->node,
                 copy->is_whole ? "copying the restore point from all disks"
                                : "trying the next one");
    }
}

enum outcome script_with_copy(struct script *script, enum outcome (*work)(void *context),
                              void *context)
{
    static struct cluster_status status;
    const struct cluster *cluster = script->cluster;
    struct stretch file = {.file = -1};
    scratch_choose(cluster->directory);
    const char *wrong = scratch_new(&file);
    script->lines = wrong == NULL ? fdopen(file.file, "w+") : NULL;
    if (script->lines == NULL) {
        return script_fail(script, wrong != NULL ? wrong : strerror(errno));
    }
    if (script->point.number != 0) {
        restore_point_hold_begin(cluster, (uint32_t)script->point.number);
    } else {
        TRY(status_await_world(cluster, &status, script->what, 0));
        script->point.number = restore_point_hold_present(cluster);
    }
    if (script->point.number == 0) {
        return script_fail(script, SCRIPT_NO_POINT);
    }
    script->copy.extra_mib = COPY_EXTRA_MIB;
    const enum outcome outcome = try_each_disk(script, work, context);
    restore_point_hold_end(cluster);
    return outcome;
}

enum outcome script_collect(struct script *script, const char *format, ...)
{
    char line[1024] = "the temporary copy of the world has ended";
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(source, sizeof source, format, arguments);
    va_end(arguments);
    TRY(copy_turn_to(&script->copy.cluster));
    struct exec_request request = request_for(script, &script->copy.cluster);
    request.output = script->lines;
    request.output_bytes_max = file_free_bytes(".") / 2 + 1; /* nodes may need the rest */
    if (fseeko(script->lines, 0, script->appends ? SEEK_END : SEEK_SET) != 0 ||
        ftruncate(fileno(script->lines), ftello(script->lines)) != 0) {
        return script_fail(script, strerror(errno));
    }
    const enum outcome outcome = exec_send(&request);
    const uint64_t bytes = (uint64_t)ftello(script->lines);
    if (fflush(script->lines) != 0 || fseeko(script->lines, 0, SEEK_SET) != 0) {
        return script_fail(script, strerror(errno));
    }
    if (outcome != OUTCOME_OK && bytes + COMMAND_SOURCE_BYTES_MAX > request.output_bytes_max) {
        return script_fail(script, "it needs over half of the free space of the cluster's "
                                   "directory; free some there");
    }
    while (outcome != OUTCOME_OK && fgets(line, sizeof line, script->lines) != NULL) {
    }
    line[strcspn(line, "\r\n")] = 0;
    return outcome == OUTCOME_OK ? outcome : script_fail(script, line);
}

const char *script_next_line(struct script *script, char kind)
{
    static char line[COMMAND_SOURCE_BYTES_MAX - 32];
    while (fgets(line, sizeof line, script->lines) != NULL) {
        if (line[0] == kind && line[1] == ' ') {
            line[strcspn(line, "\r\n")] = 0;
            return line + 2;
        }
    }
    (void)fseeko(script->lines, 0, SEEK_SET);
    return NULL;
}

void script_print_notes(struct script *script, FILE *to)
{
    for (const char *note; (note = script_next_line(script, '-')) != NULL;) {
        (void)fprintf(to, "%s\n", note);
    }
    (void)fflush(to);
}
