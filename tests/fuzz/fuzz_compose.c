/* The Compose reader. Input: the files of `names`, separated by form feeds. It reads no others. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/compose/file/project.h"
#include "tests/fuzz/support/fuzz.h"

static const char *const names[] = {"/project/compose.yaml", "/project/.env", "/project/other"};
static const uint8_t *input, *input_end;

int file_load(const char *path, size_t bytes_max, char **data, size_t *bytes)
{
    const uint8_t *at = input;
    for (size_t index = 0; index < sizeof names / sizeof *names && at < input_end; index++) {
        const uint8_t *end = memchr(at, '\f', (size_t)(input_end - at));
        *bytes = (size_t)((end != NULL ? end : input_end) - at);
        if (strcmp(path, names[index]) == 0 && *bytes <= bytes_max) {
            *data = calloc(1, *bytes + 1);
            memcpy(*data, at, *bytes);
            return 0;
        }
        at = end != NULL ? end + 1 : input_end;
    }
    return ENOENT;
}

static void check_messages(const json_t *messages)
{
    for (size_t index = 0; index < json_array_size(messages); index++) {
        for (const char *at = json_string_value(json_array_get(messages, index)); *at != 0; at++) {
            CHECK((unsigned char)*at >= ' ');
        }
    }
}

static void check_name(const char *name)
{
    CHECK(name[0] != 0);
    CHECK(name[0] != '-');
    CHECK(strcmp(name, "..") != 0);
    CHECK(strpbrk(name, "/ \t\n#") == NULL);
}

static void check_mounts(const json_t *mounts, const json_t *volumes)
{
    const char *previous = "/";
    for (size_t index = 0; index < json_array_size(mounts); index++) {
        const char *type, *target, *source = NULL;
        const int error = json_unpack(json_array_get(mounts, index), "{ss ss s?s}", "type", &type,
                                      "target", &target, "source", &source);
        CHECK(error == 0);
        CHECK(target[0] == '/');
        CHECK(strstr(target, "/../") == NULL);
        CHECK(strcmp(previous, target) < 0);
        previous = target;
        if (strcmp(type, "bind") == 0) {
            CHECK(source != NULL);
            CHECK(source[0] == '/');
        } else if (source != NULL) {
            check_name(source);
            CHECK(json_object_get(volumes, source) != NULL);
        }
    }
}

static void check_service(json_t *service, const json_t *earlier, const json_t *volumes)
{
    const char *image;
    json_t *mounts, *ports, *aliases, *needs;
    const int error = json_unpack(service, "{ss so so so so}", "image", &image, "mounts", &mounts,
                                  "ports", &ports, "aliases", &aliases, "depends_on", &needs);
    CHECK(error == 0);
    CHECK(image[0] != 0);
    check_mounts(mounts, volumes);
    for (size_t index = 0; index < json_array_size(ports); index++) {
        const json_t *port = json_array_get(ports, index);
        CHECK((uint64_t)json_integer_value(json_object_get(port, "target")) - 1 < UINT16_MAX);
        CHECK((uint64_t)json_integer_value(json_object_get(port, "published")) <= UINT16_MAX);
    }
    for (size_t index = 0; index < json_array_size(aliases); index++) {
        check_name(json_string_value(json_array_get(aliases, index)));
    }
    for (void *at = json_object_iter(needs); at != NULL; at = json_object_iter_next(needs, at)) {
        CHECK(json_object_get(earlier, json_object_iter_key(at)) != NULL);
    }
}

static void check_project(const json_t *project)
{
    json_t *all = json_object_get(project, "services"), *earlier = json_object();
    CHECK(json_object_size(all) > 0);
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        check_name(json_object_iter_key(at));
        check_service(json_object_iter_value(at), earlier, json_object_get(project, "volumes"));
        json_object_set_new(earlier, json_object_iter_key(at), json_true());
    }
    json_decref(earlier);

    /* Jansson neither writes invalid UTF-8 nor reads NUL. */
    char *text = json_dumps(project, 0);
    json_t *again = json_loads(text, 0, NULL);
    CHECK(json_equal(project, again));
    json_decref(again);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static const char *const environment[] = {"HOME=/home/user", "S=set", "E=", "B=\xff", NULL};
    const struct project_source source = {names[0], .environment = (char *const *)environment};
    input = data;
    input_end = data + bytes;
    json_t *notices = json_array(), *errors = json_array();
    json_t *project = project_read(&source, notices, errors);
    CHECK((project == NULL) == (json_array_size(errors) > 0));
    check_messages(notices);
    check_messages(errors);
    if (project != NULL) {
        check_project(project);
    }
    json_decref(project);
    json_decref(notices);
    json_decref(errors);
    return 0;
}
