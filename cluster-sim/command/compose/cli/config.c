/* `compose config` and `compose version`, which need no cluster. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/replacement.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/output.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "include/check.h"
#include "include/release.h"

static const struct command_option quiet_option = {"--quiet", .letter = 'q',
                                                   .help = "only check the file"};
static const struct command_option services_option = {"--services",
                                                      .help = "print the names of the services"};
static const struct command_option volumes_option = {"--volumes",
                                                     .help = "print the names of the volumes"};
static const struct command_option images_option = {"--images",
                                                    .help = "print the names of the images"};
static const struct command_option profiles_option = {"--profiles",
                                                      .help = "print the names of the profiles"};
static const struct command_option format_option = {"--format", "yaml|json",
                                                    .help = "output format", .fallback = "yaml"};
static const struct command_option file_option = {
    "--output", "FILE", .letter = 'o', .help = "write to this file", .fallback = "standard output"};
static const struct command_option short_option = {"--short", .help = "print only the number"};

/* Whether every version of YAML reads it as this string without quotes. */
static bool is_plain(const char *text)
{
    static const char *const special[] = {"y",   "n",    "yes",   "no",   "on",
                                          "off", "true", "false", "null", NULL};
    for (size_t at = 0; special[at] != NULL; at++) {
        if (strcasecmp(text, special[at]) == 0) {
            return false;
        }
    }
    for (const char *at = text; *at != 0; at++) {
        if (!isalnum((unsigned char)*at) && strchr(at[1] == 0 ? "_./-" : "_./-:@=", *at) == NULL) {
            return false;
        }
    }
    return isalpha((unsigned char)*text) || *text == '/';
}

/* Doubles each $, as Docker does, so that the output can be read again. */
static void print_escaped(const json_t *value, size_t flags)
{
    char *text = json_dumps(value, JSON_ENCODE_ANY | flags);
    CHECK(text != NULL);
    for (const char *at = text; *at != 0; at++) {
        printf(*at == '$' ? "$%c" : "%c", *at);
    }
    free(text);
}

static void print_key(const char *key)
{
    json_t *text = json_string(key);
    (void)(is_plain(key) ? fputs(key, stdout) : json_dumpf(text, stdout, JSON_ENCODE_ANY));
    json_decref(text);
}

static bool has_children(const json_t *value)
{
    return json_object_size(value) + json_array_size(value) > 0;
}

/* The first line is already indented. PROJECT_DEPTH_MAX bounds the recursion. */
static void print_yaml(json_t *value, int indent)
{
    const char *key;
    json_t *child;
    int count = 0;
    if (json_is_string(value) && is_plain(json_string_value(value))) {
        puts(json_string_value(value));
    } else if (!has_children(value)) {
        print_escaped(value, 0);
        putchar('\n');
    }
    for (size_t at = 0; at < json_array_size(value); at++) {
        printf("%*s- ", at == 0 ? 0 : indent, "");
        print_yaml(json_array_get(value, at), indent + 2);
    }
    json_object_foreach (value, key, child) {
        printf("%*s", count++ == 0 ? 0 : indent, "");
        print_key(key);
        printf(has_children(child) ? ":\n%*s" : ":%*s", has_children(child) ? indent + 2 : 1, "");
        print_yaml(child, indent + 2);
    }
}

/* Docker Compose refuses even an optional dependency on a service that the document lacks. */
static void drop_absent_dependencies(const struct plan *plan, json_t *service)
{
    json_t *needs = json_object_get(service, "depends_on");
    for (void *at = json_object_iter(needs); at != NULL;) {
        const char *name = json_object_iter_key(at);
        at = json_object_iter_next(needs, at);
        if (plan_find(plan, name) == NULL) {
            json_object_del(needs, name);
        }
    }
    if (!has_children(needs)) {
        json_object_del(service, "depends_on");
    }
}

/* With the plan's services only, and their `env_file` resolved. */
static void print_document(const struct plan *plan, json_t *document, bool is_json)
{
    json_t *model = json_pack("{ss s{}}", "name", member_text(plan->project, "name"), "services");
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        json_t *written = json_object_get(json_object_get(document, "services"), service->name);
        json_t *variables = json_object_get(service->file, "environment");
        json_object_del(written, "env_file");
        drop_absent_dependencies(plan, written);
        if (has_children(variables)) {
            json_object_set(written, "environment", variables);
        }
        json_object_set(json_object_get(model, "services"), service->name, written);
    }
    json_object_update_missing(model, document);
    json_object_del(model, "version");
    if (is_json) {
        print_escaped(model, JSON_INDENT(2));
        putchar('\n');
    } else {
        print_yaml(model, 0);
    }
    json_decref(model);
}

static void print_keys(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        puts(json_object_iter_key(at));
    }
}

static void print_profiles(json_t *services)
{
    const char *name;
    json_t *all = json_object(), *service, *profile;
    json_object_foreach (services, name, service) {
        for (size_t at = 0; (profile = member_item(service, "profiles", at)) != NULL; at++) {
            json_object_set_new(all, json_string_value(profile), json_true());
        }
    }
    print_keys(all);
    json_decref(all);
}

static void print_config(const struct compose *compose, const struct arguments *arguments)
{
    const struct plan *plan = compose->plan;
    const char *format = arguments_option(arguments, &format_option);
    const bool wants_names = arguments_has(arguments, &services_option);
    json_t *document = json_object_get(compose->source.found, "document");
    if (wants_names || arguments_has(arguments, &images_option)) {
        for (size_t at = 0; at < plan->count; at++) {
            puts(wants_names ? plan->services[at].name
                             : member_text(plan->services[at].file, "image"));
        }
    } else if (arguments_has(arguments, &volumes_option)) {
        print_keys(json_object_get(document, "volumes"));
    } else if (arguments_has(arguments, &profiles_option)) {
        print_profiles(json_object_get(document, "services"));
    } else if (!arguments_has(arguments, &quiet_option)) {
        print_document(plan, document, format != NULL && strcmp(format, "json") == 0);
    }
}

/* The file may be the project's own, so it is replaced only by a complete one. */
static enum outcome write_config(const struct compose *compose, const struct arguments *arguments,
                                 const char *name)
{
    char path[2 * PATH_MAX], here[PATH_MAX];
    struct replacement file;
    const bool is_relative = *name != '/' && getcwd(here, sizeof here) != NULL;
    (void)snprintf(path, sizeof path, "%s%s%s", is_relative ? here : "", is_relative ? "/" : "",
                   name);
    TRY(output_check(path));
    int error = replacement_open(&file, path, 0666);
    if (error == 0 && dup2(file.descriptor, STDOUT_FILENO) < 0) {
        error = errno;
    }
    if (error == 0) {
        print_config(compose, arguments);
        error = fflush(stdout) != 0 ? errno : ferror(stdout) ? EIO : 0;
    }
    error = replacement_close(&file, error);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s", name, strerror(error));
}

static enum outcome config_command(struct compose *compose, const struct arguments *arguments)
{
    static struct up_request request;
    struct plan *plan = compose->plan;
    const char *output = arguments_option(arguments, &file_option);
    request.services = compose_words(arguments);
    TRY(compose_read(compose, request.services));
    plan->request = &request;
    plan->project = compose->project;
    choice_make(plan);
    choice_narrow(plan);
    if (output != NULL && strcmp(output, "-") != 0 && !arguments_has(arguments, &quiet_option)) {
        return write_config(compose, arguments, output);
    }
    print_config(compose, arguments);
    return OUTCOME_OK;
}

static enum outcome version_command(struct compose *compose, const struct arguments *arguments)
{
    (void)compose;
    puts(arguments_has(arguments, &short_option) ? RELEASE_TEXT : "eidolon " RELEASE_TEXT);
    return OUTCOME_OK;
}

const struct command compose_config = {
    .name = "compose DIR config",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "check the files, and print them merged",
    .options = {&quiet_option, &services_option, &volumes_option, &images_option, &profiles_option,
                &format_option, &file_option},
    .example = "compose shop config --services",
    .in_project = config_command,
};

const struct command compose_version = {
    .name = "compose DIR version",
    .form = "[OPTIONS]",
    .summary = "print Eidolon's release",
    .options = {&short_option},
    .example = "compose shop version",
    .in_project = version_command,
};
