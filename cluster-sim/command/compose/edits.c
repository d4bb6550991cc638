#include "cluster-sim/command/compose/edits.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/compat/old_binds.h"
#include "cluster-sim/command/compose/host_tree.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/runtime.h"
#include "include/check.h"
#include "include/world/container_edits.h"
#include "include/world/container_store.h"

#define NO_FILE "0 0 0 0"

struct edits {
    struct plan *plan;
    const char *key, *at;
    char real[PATH_MAX]; /* empty: the workstation lacks it */
    json_t *before, *gone,
        *now;      /* {PATH: STATE}; `gone` is the part of `before` that was missing */
    bool is_whole; /* `now` has all that the workstation has */
};

struct text {
    FILE *stream;
    char *data;
    size_t bytes;
};

static void text_open(struct text *text)
{
    text->stream = open_memstream(&text->data, &text->bytes);
    CHECK(text->stream != NULL);
}

/* Adds it to the upload, unless it is empty and `is_optional`, and frees it. */
static const char *text_send(struct text *text, struct plan *plan, const char *path,
                             bool is_optional)
{
    const char *wrong = NULL;
    if (fclose(text->stream) != 0 || text->bytes >= COMPOSE_COPIED_BYTES_MAX) {
        wrong = "the names of its files are too long in all; use `compose DIR volume import`";
    } else if (text->bytes > 0 || !is_optional) {
        wrong = upload_add_text(&plan->upload, path, &upload_private, text->data, text->bytes);
    }
    free(text->data);
    return wrong;
}

/* Closes the file. Returns its content with a NUL behind it, which the caller frees. */
static char *take_content(struct stretch content)
{
    char *text = calloc(1, content.bytes + 1);
    CHECK(text != NULL);
    const ssize_t got = pread(content.file, text, content.bytes, 0);
    CHECK(got == (ssize_t)content.bytes);
    close(content.file);
    return text;
}

static enum outcome read_record(struct edits *edits, const char *path)
{
    struct stretch content;
    if (runtime_read(edits->plan->cluster, path, COMPOSE_COPIED_BYTES_MAX, &content) !=
        OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    char *text = take_content(content);
    for (char *record = text; record < text + content.bytes; record += strlen(record) + 1) {
        const char *colon = strchr(record, ':');
        if (colon != NULL && colon > record) {
            json_t *state = json_stringn(record + 1, (size_t)(colon - record - 1));
            if (*record == '-') {
                json_object_set_nocheck(edits->gone, colon + 1, state);
            }
            json_object_set_new_nocheck(edits->before, colon + 1, state);
        }
    }
    free(text);
    return OUTCOME_OK;
}

/* Without a record, a file's name may show whether the workstation's file, or else the world's, is
 * still what was copied. */
static enum outcome recover_record(struct edits *edits, const json_t *bind)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    struct stretch content;
    struct stat facts;
    if (stat(edits->real, &facts) != 0 || host_tree_hash(edits->real, hash) != NULL) {
        return OUTCOME_OK;
    }
    if (old_binds_is_named_by(edits->plan, bind, hash)) {
        json_object_update(edits->before, edits->now);
        return OUTCOME_OK;
    }
    if (runtime_read(edits->plan->cluster, member_text(bind, "source"), COMPOSE_REPORT_BYTES_MAX,
                     &content) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    facts.st_size = (off_t)content.bytes;
    const bool is_unchanged = host_file_hash(content.file, &facts, hash) == NULL &&
                              old_binds_is_named_by(edits->plan, bind, hash);
    char *text = take_content(content);
    if (is_unchanged) {
        json_object_set_new(
            edits->before, "",
            json_sprintf(CONTAINER_FILE_STATE, facts.st_mode, facts.st_uid, facts.st_gid,
                         container_checksum(CONTAINER_CHECKSUM_START, text, content.bytes)));
    }
    free(text);
    return OUTCOME_OK;
}

/* Files that have gone stay in it, so that they are known if they return. */
static const char *send_record(struct edits *edits, bool is_due)
{
    char name[PATH_MAX];
    const char *path, *example = NULL;
    size_t deleted = 0;
    json_t *state;
    struct text text;
    text_open(&text);
    json_object_foreach (edits->now, path, state) {
        fprintf(text.stream, "+%s:%s%c", json_string_value(state), path, 0);
        is_due = is_due || json_object_get(edits->gone, path) != NULL;
    }
    json_object_foreach (edits->before, path, state) {
        const bool was_gone = json_object_get(edits->gone, path) != NULL;
        if (json_object_get(edits->now, path) == NULL) {
            fprintf(text.stream, "%c%s:%s%c", was_gone || edits->is_whole ? '-' : '+',
                    json_string_value(state), path, 0);
            deleted += !was_gone && edits->is_whole;
            example = !was_gone && example == NULL ? path : example;
        }
    }
    if (deleted > 0) {
        progress("%s: %s", edits->at,
                 fault("`up` deletes nothing in a writable mount, so " CONTAINER_STORE
                       "/binds/%s%.300s stays; in all, %zu of its files have gone from the "
                       "workstation",
                       edits->key, example, deleted));
    } else if (!is_due) {
        rewind(text.stream);
    }
    (void)snprintf(name, sizeof name, "incoming/copied/%s", edits->key);
    return text_send(&text, edits->plan, name, !is_due);
}

static struct container_file_state parse(const char *text)
{
    struct container_file_state state = {0};
    return sscanf(text, CONTAINER_FILE_STATE, &state.mode, &state.uid, &state.gid,
                  &state.checksum) == 4
               ? state
               : (struct container_file_state){0};
}

static const char *send_content(struct edits *edits, const char *path, size_t number)
{
    char name[PATH_MAX], file[2 * PATH_MAX];
    (void)snprintf(name, sizeof name, "incoming/edits/%s/%zu", edits->key, number);
    (void)snprintf(file, sizeof file, "%s%s", edits->real, path);
    return host_tree_pack_one(file, name, &edits->plan->upload);
}

/* Without a record nothing counts as an edit, apart from `files`: their mounts need them. */
static const char *send_edits(struct edits *edits, bool has_record, const json_t *files)
{
    char name[PATH_MAX];
    const char *path, *wrong = NULL;
    size_t count = 0;
    json_t *state;
    struct text list;
    text_open(&list);
    json_object_foreach (edits->now, path, state) {
        const char *old = member_text(edits->before, path), *next = json_string_value(state);
        if (wrong != NULL || strcmp(old, next) == 0 || !(has_record || member_flag(files, path))) {
            continue;
        }
        const struct container_file_state before = parse(old), after = parse(next);
        fprintf(list.stream, "%s %s:%s%c", before.mode == 0 ? NO_FILE : old, next, path, 0);
        wrong = container_same_content(&before, &after) ? NULL : send_content(edits, path, count);
        count++;
    }
    edits->plan->has_edits |= count > 0;
    (void)snprintf(name, sizeof name, "incoming/edits/%s/list", edits->key);
    if (wrong != NULL) {
        rewind(list.stream);
    }
    const char *also = text_send(&list, edits->plan, name, true);
    wrong = wrong != NULL ? wrong : also;
    return wrong != NULL ? wrong : send_record(edits, count > 0 || !has_record);
}

static const char *send_all(struct edits *edits, const json_t *bind)
{
    const char *wrong = host_path_resolve(member_text(bind, "path"), true, edits->real);
    if (wrong == NULL && *edits->real != 0) {
        wrong = place_check_mount(edits->plan->cluster, edits->plan->request, edits->real);
        wrong = wrong != NULL ? wrong : host_tree_survey(edits->real, edits->now);
        wrong = wrong != NULL
                    ? wrong
                    : host_tree_pack(edits->real, plan_incoming(member_text(bind, "source")),
                                     &edits->plan->upload);
    }
    return wrong != NULL ? wrong : send_record(edits, true);
}

/* The world has the data, so what cannot be read here does not stop the update. */
static void survey(struct edits *edits, const json_t *bind)
{
    const char *wrong = host_path_resolve(member_text(bind, "path"), true, edits->real);
    wrong = wrong != NULL || *edits->real == 0 ? wrong : host_tree_survey(edits->real, edits->now);
    edits->is_whole = wrong == NULL;
    if (wrong != NULL) {
        progress("%s: some edits may not arrive: %s", edits->at, wrong);
    }
}

enum outcome edits_plan(struct plan *plan, const json_t *bind, const json_t *files, const char *at)
{
    char record[COMPOSE_SOURCE_BYTES];
    const char *source = member_text(bind, "source"), *wrong = NULL;
    struct edits edits = {.plan = plan,
                          .key = source + strcspn(source, "/") + 1,
                          .at = at,
                          .before = json_object(),
                          .gone = json_object(),
                          .now = json_object()};
    (void)snprintf(record, sizeof record, "copied/%s", edits.key);
    const bool is_new = plan_claim(plan, source), has_record = !is_new && plan_has(plan, record);
    enum outcome outcome = has_record ? read_record(&edits, record) : OUTCOME_OK;
    progress("%s: %s", at,
             fault("%.300s is writable, so its data is in the world, at " CONTAINER_STORE "/%s%s",
                   member_text(bind, "path"), source,
                   is_new || has_record || member_flag(bind, "is_file") ? ""
                   : member_flag(bind, "is_old")
                       ? "; an earlier release copied it, so only edits from now on will arrive"
                       : "; it was imported, so only edits from now on will arrive"));
    if (is_new) {
        wrong = send_all(&edits, bind);
    } else if (outcome == OUTCOME_OK) {
        survey(&edits, bind);
        if (!has_record && member_flag(bind, "is_file")) {
            outcome = recover_record(&edits, bind);
        }
        wrong = outcome == OUTCOME_OK ? send_edits(&edits, has_record, files) : NULL;
    }
    json_decref(edits.before);
    json_decref(edits.gone);
    json_decref(edits.now);
    return wrong == NULL ? outcome : plan_refuse(at, wrong);
}
