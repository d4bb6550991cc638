#include "cluster-sim/command/legacy/migration_objects.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/legacy/migration_words.h"

enum {
    ASK_BYTES_MAX = 32768, /* keys in one question */
    PLACE_DEPTH_MAX = 32,
    PLACE_BYTES = 200,
};

/* --- Asking the old world --- */

static enum outcome ask(const struct cluster *cluster, const char *session, FILE *output,
                        const char *source, size_t bytes)
{
    struct exec_request request = {.cluster = cluster,
                                   .what = "world renew",
                                   .target = session,
                                   .source = source,
                                   .bytes = bytes,
                                   .output = output,
                                   .output_bytes_max = UINT64_MAX / 2};
    return exec_send(&request);
}

enum outcome migration_ask(const struct cluster *cluster, const char *session, const char *source,
                           const char *failure)
{
    char *answer;
    size_t bytes;
    struct exec_request request = {.cluster = cluster,
                                   .what = "world renew",
                                   .target = session,
                                   .source = source,
                                   .bytes = strlen(source)};
    enum outcome outcome = exec_ask(&request, &answer, &bytes);
    if (outcome != OUTCOME_OK && answer != NULL) {
        outcome = outcome_fail(outcome, "%s: %s", failure, answer);
    } else if (answer != NULL) {
        fputs(answer, stderr);
    }
    free(answer);
    return outcome;
}

/* The answer to a short question; it is a line of words. */
static enum outcome ask_words(const struct cluster *cluster, const char *session,
                              const char *source, char words[COMMAND_SMALL_FILE_BYTES_MAX])
{
    FILE *output = fmemopen(words, COMMAND_SMALL_FILE_BYTES_MAX, "w");
    if (output == NULL) {
        return outcome_fail(OUTCOME_FAILED, "no memory for the world's answer");
    }
    memset(words, 0, COMMAND_SMALL_FILE_BYTES_MAX);
    enum outcome outcome = ask(cluster, session, output, source, strlen(source));
    fclose(output);
    words[strcspn(words, "\r\n")] = 0;
    return outcome == OUTCOME_OK
               ? outcome
               : outcome_fail(outcome, "the old world does not report what it holds: %s", words);
}

/* Where a session has its names and its modules; it must leave no name there. */
static const char session_source[] =
    "print('%x' % id(globals()), "
    "*['%x' % id(module) for module in __import__('sys').modules.values()])";

static const char forget_source[] =
    "globals().update({'__name__': (__name__, globals().clear())[0]})";

/* ` ADDRESS...`, or NULL. */
static enum outcome report_modules(const struct cluster *cluster, const char *addresses)
{
    static char source[COMMAND_SMALL_FILE_BYTES_MAX + 32], answer[COMMAND_SMALL_FILE_BYTES_MAX];
    snprintf(source, sizeof source, "own_modules('%s')", addresses == NULL ? "" : addresses);
    return ask_words(cluster, MIGRATION_SESSION, source, answer);
}

/* The names of sessions are beginnings like `root`. */
static enum outcome find_beginnings(const struct cluster *cluster, enum migration_read how,
                                    struct migration_objects *objects)
{
    static char answer[COMMAND_SMALL_FILE_BYTES_MAX], one[COMMAND_SMALL_FILE_BYTES_MAX];
    enum outcome outcome =
        ask_words(cluster, MIGRATION_SESSION,
                  "import eidolon\nprint('%x' % id(root), *[name for name in eidolon.sessions() if "
                  "name != '" MIGRATION_SESSION "'])",
                  answer);
    char *rest = answer;
    const char *word = strsep(&rest, " ");
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    bool enough = migration_add(objects, strtoull(word, NULL, 16), 0);
    while (enough && (word = strsep(&rest, " ")) != NULL &&
           objects->sessions < MIGRATION_SESSIONS_MAX) {
        if (how == MIGRATION_READ_ROOT) {
            outcome = ask_words(cluster, word, forget_source, one);
        }
        if (outcome == OUTCOME_OK) {
            outcome = ask_words(cluster, word, session_source, one);
        }
        if (outcome == OUTCOME_OK) {
            outcome = report_modules(cluster, strchr(one, ' '));
        }
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        text_copy(objects->names[objects->sessions++], sizeof objects->names[0], word);
        enough = migration_add(objects, strtoull(one, NULL, 16), objects->count);
    }
    return enough ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "no memory for the world's objects");
}

/* Send the export script to the world, with the list of its built-in modules. */
static enum outcome prepare(const struct cluster *cluster, enum migration_read how)
{
    static char source[COMMAND_SOURCE_BYTES_MAX], known[COMMAND_SMALL_FILE_BYTES_MAX];
    FILE *output = fmemopen(known, sizeof known, "w");
    static const char help[] = "help('modules')";
    if (output == NULL) {
        return outcome_fail(OUTCOME_FAILED, "no memory for the world's answer");
    }
    memset(known, 0, sizeof known);
    enum outcome outcome = ask(cluster, MIGRATION_SESSION, output, help, sizeof help - 1);
    fclose(output);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    char *end = strstr(known, "Plus any");
    if (end != NULL) {
        *end = 0;
    }
    int length = snprintf(source, sizeof source,
                          "%s\nholding = brief = %s\nfor_cpython = %s\n"
                          "for name in '''%s'''.split():\n"
                          "    name = name.replace('/', '.')\n"
                          "    known.add(name[:-9] if name.endswith('.__init__') else name)\n"
                          "known.discard('__main__')\n",
                          migration_out_source, how == MIGRATION_READ_RUNNING ? "True" : "False",
                          how == MIGRATION_READ_WITH_SOURCES ? "True" : "False", known);
    FILE *said = tmpfile();
    if (said == NULL || length >= (int)sizeof source) {
        return outcome_fail(OUTCOME_FAILED, "no temporary file: %s", strerror(errno));
    }
    outcome = ask(cluster, MIGRATION_SESSION, said, source, (size_t)length);
    if (outcome != OUTCOME_OK) {
        char line[256] = "";
        rewind(said);
        while (fgets(line, sizeof line, said) != NULL) {
        }
        outcome = outcome_fail(outcome, "the old world cannot report what it holds: %s", line);
    }
    fclose(said);
    return outcome;
}

/* --- The export --- */

/* Show the last line of what the file has behind `bytes`: the exception. */
static enum outcome fail_with_report(struct migration_objects *objects, enum outcome outcome)
{
    char line[256] = "";
    fseeko(objects->file, (off_t)objects->bytes, SEEK_SET);
    while (fgets(line, sizeof line, objects->file) != NULL) {
    }
    return outcome_fail(outcome, "the old world could not report all that it holds: %s", line);
}

static enum outcome report_next(const struct cluster *cluster, struct migration_objects *objects,
                                uint32_t *reported)
{
    char source[ASK_BYTES_MAX + 64] = "describe('";
    size_t bytes = strlen(source);
    uint32_t to = *reported;
    while (to < objects->count && bytes < ASK_BYTES_MAX) {
        bytes +=
            (size_t)sprintf(source + bytes, "%llx ", (unsigned long long)objects->list[to++].key);
    }
    bytes += (size_t)sprintf(source + bytes, "')");
    fseeko(objects->file, (off_t)objects->bytes, SEEK_SET);
    enum outcome outcome = ask(cluster, MIGRATION_SESSION, objects->file, source, bytes);
    if (outcome != OUTCOME_OK) {
        return fail_with_report(objects, outcome);
    }
    enum status status = migration_take(objects, *reported, to);
    *reported = to;
    return status == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the old world did not report what it holds: %s",
                              status_sentence(status));
}

static enum outcome map_file(struct migration_objects *objects)
{
    void *text = mmap(NULL, objects->bytes, PROT_READ, MAP_PRIVATE, fileno(objects->file), 0);
    if (text == MAP_FAILED) {
        return outcome_fail(OUTCOME_FAILED, "cannot read what the old world reported: %s",
                            strerror(errno));
    }
    objects->text = text;
    return OUTCOME_OK;
}

static void leave_out_sessions(struct migration_objects *objects)
{
    bool used[MIGRATION_SESSIONS_MAX + 1] = {false};
    for (uint32_t number = 0; number < objects->count; number++) {
        struct migration_line line = migration_line(objects, number);
        struct migration_word word;
        uint32_t found;
        while (migration_next_word(&line, &word)) {
            if (migration_find(objects, word, &found) && found <= objects->sessions) {
                used[found] = true;
            }
        }
    }
    for (unsigned at = 0; at < objects->sessions; at++) {
        if (!used[at + 1]) {
            objects->names[at][0] = 0;
        }
    }
}

enum outcome migration_objects_read(const struct cluster *cluster, enum migration_read how,
                                    struct migration_objects *objects)
{
    uint32_t reported = 0;
    *objects = (struct migration_objects){.file = fopen("renewal.objects", "w+")};
    if (objects->file == NULL) {
        return outcome_fail(OUTCOME_FAILED, "cannot make %s/renewal.objects: %s", cluster->shown,
                            strerror(errno));
    }
    enum outcome outcome = prepare(cluster, how);
    if (outcome == OUTCOME_OK) {
        outcome = find_beginnings(cluster, how, objects);
    }
    while (outcome == OUTCOME_OK && reported < objects->count) {
        outcome = report_next(cluster, objects, &reported);
    }
    outcome = outcome == OUTCOME_OK ? map_file(objects) : outcome;
    if (outcome == OUTCOME_OK && how == MIGRATION_READ_ROOT) {
        leave_out_sessions(objects);
    }
    return outcome;
}

void migration_objects_free(struct migration_objects *objects)
{
    if (objects->text != NULL) {
        munmap((void *)(uintptr_t)objects->text, objects->bytes);
    }
    if (objects->file != NULL) {
        fclose(objects->file);
        unlink("renewal.objects");
    }
    free(objects->list);
    free(objects->table);
    *objects = (struct migration_objects){.file = NULL};
}

/* --- Where something stands, for people --- */

/* How `number` is called in its parent, as Python has it. */
static void name_in_parent(const struct migration_objects *objects, uint32_t number, char *name,
                           size_t bytes)
{
    const struct migration_object *parent = &objects->list[objects->list[number].parent];
    struct migration_line line = migration_line(objects, objects->list[number].parent);
    struct migration_word word, before = {"", 0};
    unsigned index = 0;
    char text[80];
    name[0] = 0;
    while (migration_next_word(&line, &word)) {
        uint32_t found;
        if (migration_find(objects, word, &found) && found == number) {
            break;
        }
        before = word;
        index++;
    }
    uint32_t key;
    if (strchr("DICpo", parent->kind) != NULL && migration_find(objects, before, &key) &&
        migration_text(objects, key, text, sizeof text)) {
        snprintf(name, bytes, parent->kind == 'p' || parent->kind == 'o' ? "['%s']" : ".%s", text);
    } else if (strchr("ltq", parent->kind) != NULL) {
        snprintf(name, bytes, "[%u]", index);
    }
}

static void place_of(const struct migration_objects *objects, uint32_t number,
                     char place[PLACE_BYTES])
{
    uint32_t port[PLACE_DEPTH_MAX];
    unsigned depth = 0;
    while (objects->list[number].parent != number) { /* of a long way the beginning is kept */
        port[depth++ % PLACE_DEPTH_MAX] = number;
        number = objects->list[number].parent;
    }
    int used = number == 0
                   ? snprintf(place, PLACE_BYTES, "root")
                   : snprintf(place, PLACE_BYTES, "session %s: ", objects->names[number - 1]);
    for (unsigned at = 0; at < PLACE_DEPTH_MAX && depth > 0 && used < PLACE_BYTES; at++) {
        char name[100];
        name_in_parent(objects, port[--depth % PLACE_DEPTH_MAX], name, sizeof name);
        used += snprintf(place + used, (size_t)(PLACE_BYTES - used), "%s", name);
    }
}

void migration_objects_report_one(const struct migration_objects *objects, uint32_t number,
                                  const char *what, size_t bytes)
{
    char place[PLACE_BYTES];
    place_of(objects, number, place);
    progress("  %s: %.*s", place, (int)bytes, what);
}

void migration_objects_report(const struct migration_objects *objects, unsigned most)
{
    unsigned reported = 0;
    for (uint32_t number = 0; number < objects->count && reported < most; number++) {
        if (objects->list[number].kind == '?') {
            struct migration_line line = migration_line(objects, number);
            migration_objects_report_one(objects, number, line.at, (size_t)(line.end - line.at));
            reported++;
        }
    }
    if (objects->left_out > reported) {
        progress("  ... and %u more", objects->left_out - reported);
    }
}
