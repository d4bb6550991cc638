#include "cluster-sim/command/client/run_changes.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/run_directory.h"
#include "cluster-sim/command/client/run_linux.h"
#include "cluster-sim/command/client/run_undo.h"
#include "include/check.h"
#include "include/world/container_edits.h"
#include "objects/programs/file_stream/walk.h"

/* A record has "MODE CHECKSUM BYTES:NAME" and a NUL for each file, in hexadecimal. DELETED
 * precedes the colon if the workstation no longer has the file; deployments read that
 * (objects/python/applications/applications.py). */
#define RECORD_DIRECTORY "var/lib/eidolon/run/"
#define DELETED " deleted"
#define RECORD_STATE "%x %llx %llx"

enum {
    RECORD_BYTES_MAX = 16 << 20, /* a longer one is not read, so its files count as unrecorded */
    FORMER_BYTES_MAX = 1 << 20,  /* a record forgets files that are not copied any more beyond it */
    SHOWN_CHARACTERS_MAX = 300,
};

struct version {
    struct container_file_state state; /* without an owner */
    unsigned long long bytes;
};

struct file {
    char *name, *target; /* below the directory; in the world */
    struct version before, after, found;
    bool is_source;
};

static struct choice {
    const struct run_tree *tree;
    struct remote *remote;
    struct file *files; /* and directories */
    size_t count;
    json_t *record; /* {NAME: STATE} */
    json_t *chosen; /* {NAME: true} */
    char record_path[PATH_MAX];
} choice;

static char piece[65536];

/* --- The workstation's files --- */

static bool read_version(struct walk_entry *entry, struct version *version)
{
    ssize_t got = 0;
    if (entry->is_special || !walk_open(entry)) {
        return false;
    }
    version->state.mode = entry->facts.st_mode & (S_IFMT | 0777);
    if (S_ISREG(version->state.mode)) {
        version->state.checksum = CONTAINER_CHECKSUM_START;
        for (; (got = read(entry->file, piece, sizeof piece)) > 0; version->bytes += (size_t)got) {
            version->state.checksum =
                container_checksum(version->state.checksum, piece, (size_t)got);
        }
    }
    return got == 0;
}

/* What cannot be compared cannot be copied either. It is chosen, so that the copy reports it. */
static void add_file(struct walk_entry *entry, const char *name)
{
    char there[PATH_MAX];
    struct file file = {.name = NULL};
    const bool is_program = strcmp(name, choice.tree->name) == 0;
    if (!read_version(entry, &file.after) ||
        !remote_name_there(choice.remote->cluster, name, there,
                           sizeof there - strlen(choice.tree->place) - 1)) {
        json_object_set_new_nocheck(choice.chosen, name, json_true());
        return;
    }
    file.after.state.mode |= is_program && choice.tree->as_tar ? 0755 : 0;
    file.is_source =
        S_ISREG(file.after.state.mode) && (is_program || run_linux_is_program(entry->path));
    file.name = strdup(name);
    const int length = asprintf(&file.target, "%s/%s", choice.tree->place, there);
    choice.files = reallocarray(choice.files, choice.count + 1, sizeof file);
    CHECK(file.name != NULL);
    CHECK(length > 0);
    CHECK(choice.files != NULL);
    choice.files[choice.count++] = file;
}

static enum walk_step visit(void *context, struct walk_entry *entry)
{
    const bool is_directory = S_ISDIR(entry->facts.st_mode);
    const char *program = context;
    if (program != NULL) {
        add_file(entry, program);
        return WALK_SKIP;
    }
    if (entry->depth == 0) {
        return WALK_CONTINUE;
    }
    if (entry->error != 0 || strcmp(entry->below, choice.tree->name) == 0 ||
        !choice.tree->filter(entry->path, entry->name, is_directory)) {
        return WALK_SKIP;
    }
    add_file(entry, entry->below);
    return entry->depth < RUN_DEPTH_MAX && (choice.tree->as_tar || !entry->is_loop) ? WALK_CONTINUE
                                                                                    : WALK_SKIP;
}

static void survey(void)
{
    char program[2 * PATH_MAX];
    struct walk walk = {.visit = visit, .follows_links = true, .is_sorted = true};
    if (choice.tree->filter != NULL) {
        walk_tree(&walk, choice.tree->directory);
    }
    (void)snprintf(program, sizeof program, "%s/%s", choice.tree->directory, choice.tree->name);
    walk.context = (void *)(uintptr_t)choice.tree->name;
    walk_tree(&walk, program);
}

/* --- The world's files --- */

/* Takes the answer to `look`, or with `has_content` to `get`. `copy`, unless NULL, gets the content
 * of a file that is not too long. What is no readable file or directory has the type of a pipe. */
static enum outcome take_version(bool has_content, struct version *version, FILE *copy)
{
    static struct remote_item item;
    enum status status = STATUS_OK;
    bool is_over = false;
    TRY(remote_take(choice.remote, &item, &is_over, &status));
    *version = (struct version){.state.mode = status == STATUS_NOT_FOUND ? 0 : S_IFIFO};
    if (is_over) {
        return OUTCOME_OK;
    }
    unsigned long long checksum = has_content ? CONTAINER_CHECKSUM_START : 0;
    for (uint64_t left = has_content ? item.bytes : 0; left > 0;) {
        const size_t bytes = left < sizeof piece ? (size_t)left : sizeof piece;
        TRY(remote_read(choice.remote, piece, bytes));
        checksum = container_checksum(checksum, piece, bytes);
        if (copy != NULL && item.bytes <= RECORD_BYTES_MAX) {
            (void)fwrite(piece, 1, bytes, copy);
        }
        left -= bytes;
    }
    TRY(remote_finish(choice.remote, &status));
    if (status == STATUS_OK && item.kind != 'o') {
        version->state.mode = (item.kind == 'f' ? S_IFDIR : S_IFREG) | item.rights;
        version->state.checksum = checksum;
        version->bytes = item.bytes;
    }
    return OUTCOME_OK;
}

/* A MicroPython world has only objects, so there the record is beside the directory. */
static void name_record(void)
{
    const bool is_system = remote_is_system(choice.remote->cluster);
    (void)snprintf(choice.record_path, sizeof choice.record_path,
                   is_system ? RECORD_DIRECTORY "%s" : "%s.copied", choice.tree->place);
}

/* The record of a directory that was deleted as a whole does not count. */
static enum outcome read_record(void)
{
    struct version version;
    char *text = NULL;
    size_t bytes = 0;
    name_record();
    TRY(remote_ask(choice.remote, "look", choice.tree->place));
    TRY(take_version(false, &version, NULL));
    if (version.state.mode == 0) {
        return OUTCOME_OK;
    }
    TRY(remote_ask(choice.remote, "get", choice.record_path));
    FILE *copy = open_memstream(&text, &bytes);
    CHECK(copy != NULL);
    const enum outcome outcome = take_version(true, &version, copy);
    const int closed = fclose(copy);
    CHECK(closed == 0);
    for (char *line = text; line < text + bytes; line += strlen(line) + 1) {
        const char *colon = strchr(line, ':');
        if (colon != NULL) {
            json_object_set_new_nocheck(choice.record, colon + 1,
                                        json_stringn(line, (size_t)(colon - line)));
        }
    }
    free(text);
    return outcome;
}

static struct version recorded_version(const char *name)
{
    struct version version = {.bytes = 0};
    const char *text = json_string_value(json_object_get(choice.record, name));
    return text != NULL && sscanf(text, RECORD_STATE, &version.state.mode, &version.state.checksum,
                                  &version.bytes) == 3
               ? version
               : (struct version){.bytes = 0};
}

/* Data that the workstation has not changed stays in any case. A file of a third size has a third
 * content, however large it has grown. */
static bool needs_content(const struct file *file)
{
    const struct version *found = &file->found;
    return S_ISREG(found->state.mode) &&
           (file->is_source || file->before.state.mode != file->after.state.mode ||
            !container_same_content(&file->before.state, &file->after.state)) &&
           (found->bytes == file->before.bytes || found->bytes == file->after.bytes);
}

static enum outcome ask_world(bool for_content)
{
    size_t pending[REMOTE_PENDING_MAX], asked = 0, taken = 0;
    for (size_t next = 0; next < choice.count || taken < asked;) {
        if (next == choice.count || asked - taken == REMOTE_PENDING_MAX) {
            struct file *file = &choice.files[pending[taken++ % REMOTE_PENDING_MAX]];
            TRY(take_version(for_content, &file->found, NULL));
            continue;
        }
        if (!for_content || needs_content(&choice.files[next])) {
            TRY(remote_ask(choice.remote, for_content ? "get" : "look", choice.files[next].target));
            pending[asked++ % REMOTE_PENDING_MAX] = next;
        }
        next++;
    }
    return OUTCOME_OK;
}

/* --- The choice --- */

static const char *shown(const struct file *file)
{
    static char text[4 * SHOWN_CHARACTERS_MAX + 8];
    const int top = snprintf(text, sizeof text, "%s", remote_top(choice.remote->cluster));
    plain_line(text + top, SHOWN_CHARACTERS_MAX, file->target, strlen(file->target));
    return text;
}

/* To delete a data file is to change it: an old journal or job must not come back. */
static enum container_edit compare(const struct file *file)
{
    const bool is_copied_data =
        !file->is_source && S_ISREG(file->before.state.mode) && S_ISREG(file->after.state.mode);
    return file->found.state.mode == 0 && !is_copied_data
               ? CONTAINER_EDIT_REPLACES
               : container_compare(&file->before.state, &file->after.state, &file->found.state);
}

static bool is_chosen(const struct file *file)
{
    const struct container_file_state *after = &file->after.state, *found = &file->found.state;
    const enum container_edit edit = compare(file);
    if (edit != CONTAINER_EDIT_NONE) {
        return edit == CONTAINER_EDIT_REPLACES || file->is_source;
    }
    /* Only a copy brings new permissions. Unrecorded data keeps its own: it may be open. */
    const unsigned before = file->before.state.mode;
    return container_same_content(found, after) && after->mode != found->mode &&
           after->mode != before && (file->is_source || before != 0);
}

/* NULL: nothing needs saying. */
static const char *notice_of(const struct file *file)
{
    const enum container_edit edit = compare(file);
    if (edit == CONTAINER_EDIT_CONFLICTS && file->found.state.mode == 0) {
        return "was deleted in the world, and is not copied; `put` can copy it";
    }
    if (edit == CONTAINER_EDIT_CONFLICTS) {
        return file->is_source
                   ? "may have been changed in the world, and is replaced"
                   : "differs from the workstation's version, and may have been changed in the "
                     "world; it stays, and `put` can replace it";
    }
    return edit == CONTAINER_EDIT_NONE && file->is_source &&
                   !container_same_content(&file->found.state, &file->after.state)
               ? "was changed only in the world; it stays, and `put` can replace it"
               : NULL;
}

static enum outcome refuse_other_types(void)
{
    for (const struct file *file = choice.files; file < choice.files + choice.count; file++) {
        const unsigned found = file->found.state.mode;
        if (S_ISDIR(file->after.state.mode) && found != 0 && !S_ISDIR(found)) {
            return outcome_fail(OUTCOME_FAILED,
                                "run failed: %s is a directory only on the workstation; nothing "
                                "was copied; rename one of the two",
                                shown(file));
        }
    }
    return OUTCOME_OK;
}

static enum outcome decide(void)
{
    bool needs_undo = false;
    for (const struct file *file = choice.files; file < choice.files + choice.count; file++) {
        const char *notice = notice_of(file);
        if (notice != NULL) {
            progress("warning: %s %s", shown(file), notice);
        }
        if (is_chosen(file)) {
            json_object_set_new_nocheck(choice.chosen, file->name, json_true());
            needs_undo |= compare(file) == CONTAINER_EDIT_CONFLICTS;
        }
    }
    return needs_undo && !choice.tree->is_trial ? run_undo_keep_source(choice.remote->cluster)
                                                : OUTCOME_OK;
}

static void forget_choice(void)
{
    for (size_t at = 0; at < choice.count; at++) {
        free(choice.files[at].name);
        free(choice.files[at].target);
    }
    free(choice.files);
    json_decref(choice.record);
    json_decref(choice.chosen);
}

enum outcome run_changes_choose(struct remote *remote, const struct run_tree *tree)
{
    forget_choice();
    choice = (struct choice){
        .tree = tree, .remote = remote, .record = json_object(), .chosen = json_object()};
    survey();
    TRY(read_record());
    for (struct file *file = choice.files; file < choice.files + choice.count; file++) {
        file->before = recorded_version(file->name);
    }
    TRY(ask_world(false));
    TRY(refuse_other_types());
    TRY(ask_world(true));
    return decide();
}

bool run_changes_include(const char *path, const char *name, bool directory)
{
    const char *below = path + strlen(choice.tree->directory);
    below += strspn(below, "/");
    return directory ? choice.tree->filter(path, name, true)
                     : json_object_get(choice.chosen, below) != NULL &&
                           strcmp(below, choice.tree->name) != 0;
}

bool run_changes_include_program(void)
{
    return json_object_get(choice.chosen, choice.tree->name) != NULL;
}

/* --- The new record --- */

static bool is_marked_deleted(const char *name)
{
    const char *state = json_string_value(json_object_get(choice.record, name));
    return state != NULL && strstr(state, DELETED) != NULL;
}

static bool is_deleted(const char *name)
{
    char path[2 * PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", choice.tree->directory, name);
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

/* Files that were not compared stay in it: another program of a large directory may need them.
 * False: the world has this record. */
static bool write_record(FILE *text)
{
    const char *name;
    json_t *state;
    bool is_new = false;
    for (const struct file *file = choice.files; file < choice.files + choice.count; file++) {
        const struct version *after = &file->after;
        (void)fprintf(text, RECORD_STATE ":%s%c", after->state.mode, after->state.checksum,
                      after->bytes, file->name, 0);
        is_new |= after->state.mode != file->before.state.mode ||
                  after->state.checksum != file->before.state.checksum ||
                  is_marked_deleted(file->name);
        json_object_del(choice.record, file->name);
    }
    json_object_foreach (choice.record, name, state) {
        if (ftell(text) < FORMER_BYTES_MAX) {
            const struct version former = recorded_version(name);
            const bool is_gone = is_deleted(name);
            (void)fprintf(text, RECORD_STATE "%s:%s%c", former.state.mode, former.state.checksum,
                          former.bytes, is_gone ? DELETED : "", name, 0);
            is_new |= is_gone != is_marked_deleted(name);
        }
    }
    return is_new;
}

static enum outcome send_record(struct remote *remote, const char *text, size_t bytes)
{
    enum status status = STATUS_OK;
    TRY(remote_put(remote, choice.record_path, bytes, 0600));
    TRY(remote_send(remote, text, bytes));
    TRY(remote_finish(remote, &status));
    return status == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "run failed: the files are copied, but their record %s%s cannot be "
                              "stored: %s",
                              remote_top(remote->cluster), choice.record_path,
                              status_sentence(status));
}

enum outcome run_changes_record(struct remote *remote)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *stream = open_memstream(&text, &bytes);
    CHECK(stream != NULL);
    const bool is_new = write_record(stream);
    const int closed = fclose(stream);
    CHECK(closed == 0);
    const enum outcome outcome = is_new ? send_record(remote, text, bytes) : OUTCOME_OK;
    free(text);
    return outcome;
}
