#include "tests/unit/support/compose_cases.h"

#include <ftw.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/compose/file/project.h"

static void write_files(const char *text)
{
    assert_int_equal(mkdir("sub", 0700), 0);
    while (*text != 0) {
        char name[64] = "compose.yaml";
        if (sscanf(text, "=%63s", name) == 1) {
            text += strlen(name) + 2;
        }
        const char *next = strstr(text, "\n=");
        const size_t bytes = next != NULL ? (size_t)(next + 1 - text) : strlen(text);
        FILE *file = fopen(name, "w");
        assert_non_null(file);
        assert_int_equal(fwrite(text, 1, bytes, file), bytes);
        assert_int_equal(fclose(file), 0);
        text += bytes;
    }
}

static int remove_file(const char *path, const struct stat *about, int type, struct FTW *walk)
{
    (void)about, (void)type, (void)walk;
    return remove(path);
}

static void remove_places(json_t *value)
{
    json_object_del(value, "at");
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        remove_places(json_object_iter_value(at));
    }
    for (size_t index = 0; index < json_array_size(value); index++) {
        remove_places(json_array_get(value, index));
    }
}

/* In a path, "keys" gives an object's keys in their order. */
static json_t *select_member(json_t *value, char *path)
{
    while (path != NULL) {
        const char *name = strsep(&path, "/");
        if (strcmp(name, "keys") == 0) {
            json_t *keys = json_array();
            for (void *at = json_object_iter(value); at != NULL;
                 at = json_object_iter_next(value, at)) {
                json_array_append_new(keys, json_string(json_object_iter_key(at)));
            }
            json_object_set_new(value, name, keys);
        }
        value = json_is_array(value) ? json_array_get(value, strtoul(name, NULL, 10))
                                     : json_object_get(value, name);
    }
    return value;
}

static bool gives(json_t *project, const char *expectation, const char *directory)
{
    char text[2048] = "", *end = stpcpy(text, *expectation == '/' ? "" : "/services/a/");
    for (const char *at = expectation; *at != 0; at++) {
        end = stpcpy(end, *at == '@' ? directory : *at == '\'' ? "\"" : (char[]){*at, 0});
    }
    char *rest = text + 1;
    json_t *found = select_member(project, strsep(&rest, "="));
    json_t *expected = json_loads(rest, JSON_DECODE_ANY, NULL);
    remove_places(found);
    const bool equal = strcmp(rest, "absent") == 0 ? found == NULL : json_equal(found, expected);
    if (!equal) {
        json_dumpf(found, stderr, JSON_ENCODE_ANY);
    }
    json_decref(expected);
    return equal;
}

static bool mentions(const json_t *messages, const char *part)
{
    bool found = part == NULL && json_array_size(messages) == 0;
    for (size_t index = 0; part != NULL && index < json_array_size(messages); index++) {
        found |= strstr(json_string_value(json_array_get(messages, index)), part) != NULL;
    }
    if (!found) {
        json_dumpf(messages, stderr, 0);
    }
    return found;
}

static bool passes(const struct compose_case *test)
{
    char directory[] = "/tmp/eidolon-compose-XXXXXX";
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    write_files(test->files);
    if (test->prepare != NULL) {
        test->prepare();
    }
    const char *environment[] = {"HOME=/home/user", "SET=set", "EMPTY=", test->variable, NULL};
    const struct project_source source = {.path = test->path,
                                          .env_file = test->env_file,
                                          .profiles = test->profiles,
                                          .environment = (char *const *)environment};
    json_t *notices = json_array(), *errors = json_array();
    json_t *project = project_read(&source, notices, errors);
    assert_int_equal(chdir("/"), 0);
    assert_int_equal(nftw(directory, remove_file, 4, FTW_DEPTH | FTW_PHYS), 0);

    bool passed = mentions(errors, test->error) && (project == NULL) == (test->error != NULL);
    if (passed && project != NULL) {
        passed = mentions(notices, test->notice) &&
                 (test->gives == NULL || gives(project, test->gives, directory));
    }
    json_decref(project);
    json_decref(notices);
    json_decref(errors);
    return passed;
}

void compose_cases_check(const struct compose_case *cases, size_t count)
{
    size_t failed = 0;
    for (size_t index = 0; index < count; index++) {
        if (!passes(&cases[index])) {
            fprintf(stderr, "\nis the wrong result for:\n%.600s\n\n", cases[index].files);
            failed++;
        }
    }
    assert_int_equal(failed, 0);
}
