#include "cluster-sim/command/compose/build.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/compose/build_context.h"
#include "cluster-sim/command/rootfs/image/docker.h"
#include "cluster-sim/command/rootfs/image/source.h"
#include "include/check.h"

#define REGISTRIES "containers/registries.conf"
#define SEARCH_KEY "unqualified-search-registries"

enum { REGISTRIES_BYTES_MAX = 1 << 20 };

struct build {
    const json_t *keys; /* compose/file/build.h */
    const char *image, *directory, *program;
    bool is_buildah;
    struct cache cache; /* its work directory has the temporary files */
    json_t *words;      /* of the next command */
    json_t *variables;  /* that it gets in its environment */
    char input[CACHE_PATH_BYTES];
};

__attribute__((format(printf, 2, 3))) static void add(struct build *build, const char *format, ...)
{
    char *word;
    va_list values;
    va_start(values, format);
    const int bytes = vasprintf(&word, format, values);
    va_end(values);
    CHECK(bytes >= 0);
    json_array_append_new(build->words, json_string_nocheck(word));
    free(word);
}

static const char *work_path(const struct build *build, const char *name,
                             char path[CACHE_PATH_BYTES])
{
    (void)snprintf(path, CACHE_PATH_BYTES, "%s/%s", build->cache.work, name);
    return path;
}

static const char *write_text(const char *path, const char *text)
{
    const int error = file_write(path, text, strlen(text));
    return error == 0 ? NULL : fault("cannot write %.400s: %s", path, strerror(error));
}

/* --- The builder --- */

static const char *choose_program(struct build *build)
{
    const char *chosen = getenv("EIDOLON_BUILDER");
    const bool is_chosen = chosen != NULL && *chosen != 0;
    build->program = is_chosen ? chosen : file_in_path("docker") ? "docker" : "buildah";
    build->is_buildah = strcmp(build->program, "buildah") == 0;
    if (!build->is_buildah && strcmp(build->program, "docker") != 0) {
        return fault("EIDOLON_BUILDER is `%.100s`; set it to buildah or docker", build->program);
    }
    if (file_in_path(build->program)) {
        return NULL;
    }
    return is_chosen ? fault("EIDOLON_BUILDER names %s, which is not installed", build->program)
                     : "images are built by buildah or docker, and neither is installed: sudo "
                       "apt-get install buildah";
}

/* Uses up the words. */
static const char *run(struct build *build, const char *directory, const char *verb)
{
    const size_t count = json_array_size(build->words);
    const char **words = calloc(count + 2, sizeof *words);
    CHECK(words != NULL);
    words[0] = build->program;
    for (size_t at = 0; at < count; at++) {
        words[at + 1] = json_string_value(json_array_get(build->words, at));
    }
    const struct child_setup setup = {.death_signal = SIGTERM,
                                      .resets_sigpipe = true,
                                      .input.path = build->input,
                                      .output.descriptor = STDERR_FILENO,
                                      .directory = directory};
    const pid_t child = child_fork(&setup);
    if (child == 0) {
        const char *name;
        json_t *value;
        json_object_foreach (build->variables, name, value) {
            const int failed = setenv(name, json_string_value(value), 1);
            CHECK(failed == 0);
        }
        child_exec(words);
    }
    free(words);
    if (child < 0) {
        return fault("cannot run %s: %s", build->program, strerror(errno));
    }
    const int end = child_wait(child);
    json_array_clear(build->words);
    const bool has_other = !build->is_buildah && file_in_path("buildah");
    return end == 0 ? NULL
                    : fault("`%s %s` ended with %s %d; see its output above%s", build->program,
                            verb, end < 0 ? "signal" : "status", abs(end),
                            has_other ? ", or set EIDOLON_BUILDER=buildah" : "");
}

/* --- Its options --- */

/* As containers-registries.conf(5) says. */
static const char *find_registries(char path[CACHE_PATH_BYTES])
{
    const char *named = getenv("CONTAINERS_REGISTRIES_CONF"), *home = getenv("HOME");
    (void)snprintf(path, CACHE_PATH_BYTES, "%s/.config/" REGISTRIES, home != NULL ? home : "");
    return named != NULL ? named : access(path, F_OK) == 0 ? path : "/etc/" REGISTRIES;
}

/* The first line that begins so, after blanks and quotes; or NULL. */
static char *find_line(char *text, const char *start)
{
    for (; *(text += strspn(text, " \t\n\"'")) != 0; text += strcspn(text, "\n")) {
        if (strncmp(text, start, strlen(start)) == 0) {
            return text;
        }
    }
    return NULL;
}

/* `FROM nginx` means Docker Hub, but Debian's buildah searches no registry, and Fedora's asks which
 * of several. It gets a copy of its configuration that names only that one. The tables of the older
 * format cannot be mixed with the key. */
static const char *add_default_registry(struct build *build)
{
    static const char line[] = SEARCH_KEY " = [\"docker.io\"]\n";
    static char text[sizeof line + REGISTRIES_BYTES_MAX];
    char path[CACHE_PATH_BYTES], *own = stpcpy(text, line);
    const int error = file_read(find_registries(path), own, REGISTRIES_BYTES_MAX, NULL);
    if ((error != 0 && error != ENOENT) || find_line(own, "[registries.") != NULL) {
        return NULL;
    }
    char *other = find_line(own, SEARCH_KEY);
    if (other != NULL) {
        *other = '_'; /* an unknown key is ignored, however many lines its value has */
    }
    add(build, "--registries-conf=%s", work_path(build, "registries.conf", path));
    return write_text(path, text);
}

/* One option for a string, for each string of an array, or for each NAME=VALUE of an object. */
static void add_each(struct build *build, const char *key, const char *option)
{
    json_t *values = json_object_get(build->keys, key), *value;
    const char *name;
    if (json_is_string(values)) {
        add(build, "%s=%s", option, json_string_value(values));
    }
    for (size_t at = 0; (value = json_array_get(values, at)) != NULL; at++) {
        add(build, "%s=%s", option, json_string_value(value));
    }
    json_object_foreach (values, name, value) {
        add(build, "%s=%s=%s", option, name, json_string_value(value));
    }
}

static void add_options(struct build *build, const struct build_options *options)
{
    struct utsname system;
    const json_t *host;
    add(build, "--tag=%s", build->image);
    add_each(build, "tags", "--tag");
    add_each(build, "dockerfile", "--file");
    add_each(build, "target", "--target");
    add_each(build, "network", "--network");
    add_each(build, "args", "--build-arg");
    add_each(build, "labels", "--label");
    add_each(build, "additional_contexts", "--build-context");
    add_each(build, "ssh", "--ssh");
    for (size_t at = 0; (host = member_item(build->keys, "extra_hosts", at)) != NULL; at++) {
        add(build, "--add-host=%s:%s", member_text(host, "name"), member_text(host, "address"));
    }
    if (member_number(build->keys, "shm_size") != 0) {
        add(build, "--shm-size=%lld", member_number(build->keys, "shm_size"));
    }
    if (options->no_cache || member_flag(build->keys, "no_cache")) {
        add(build, "--no-cache");
    }
    if (options->pulls || member_flag(build->keys, "pull")) {
        add(build, build->is_buildah ? "--pull-always" : "--pull");
    }
    if (options->is_quiet) {
        add(build, "--quiet");
    }
    if (!build->is_buildah || uname(&system) != 0 || strcmp(system.machine, "x86_64") != 0) {
        add(build, "--platform=linux/amd64");
    }
    if (build->is_buildah) {
        add(build, "--format=docker"); /* the OCI's format has no HEALTHCHECK */
        add(build, "--layers");        /* unchanged sources give the same image */
    } else {                           /* `docker` may be Podman */
        json_object_set_new(build->variables, "BUILDAH_FORMAT", json_string("docker"));
    }
    json_array_extend(build->words, options->more);
}

/* Texts stay off the command line, which any user can read. buildah gets private files. Docker's
 * snap cannot read those, so docker gets its standard input and variables. */
static const char *add_files(struct build *build)
{
    char path[CACHE_PATH_BYTES], name[40];
    const char *wrong = NULL, *text = member_optional(build->keys, "dockerfile_inline");
    const json_t *secret;
    if (text != NULL) {
        wrong = write_text(work_path(build, "Dockerfile", path), text);
        add(build, "--file=%s", build->is_buildah ? path : "-");
        text_copy(build->input, sizeof build->input, path);
    }
    for (size_t at = 0; wrong == NULL && (secret = member_item(build->keys, "secrets", at)) != NULL;
         at++) {
        const char *file = member_optional(secret, "file");
        (void)snprintf(name, sizeof name, "EIDOLON_SECRET_%zu", at);
        if (file == NULL && !build->is_buildah) {
            json_object_set(build->variables, name, json_object_get(secret, "content"));
            add(build, "--secret=id=%s,env=%s", member_text(secret, "id"), name);
            continue;
        }
        if (file == NULL) {
            file = work_path(build, name, path);
            wrong = write_text(file, member_text(secret, "content"));
        }
        add(build, "--secret=id=%s,src=%s", member_text(secret, "id"), file);
    }
    return wrong;
}

/* --- The steps --- */

static const char *check(const struct build *build)
{
    struct reference reference;
    struct stat facts;
    const char *context = member_text(build->keys, "context");
    if (reference_has_transport(build->image, build->directory) ||
        reference_parse(build->image, build->directory, &reference) != NULL ||
        reference.has_digest) {
        return "to be built, it needs an `image` of the form NAME[:TAG], in lower case";
    }
    if (*context == '/' && (stat(context, &facts) != 0 || !S_ISDIR(facts.st_mode))) {
        return fault("its build context %.400s is not a directory; correct `build`", context);
    }
    return member_optional(build->keys, "error");
}

static const char *make(struct build *build, const struct build_options *options)
{
    char path[CACHE_PATH_BYTES];
    const char *wrong = build->is_buildah ? add_default_registry(build) : NULL;
    add(build, "build");
    if (build->is_buildah) {
        add(build, "--iidfile=%s", work_path(build, "id", path));
    }
    add_options(build, options);
    wrong = wrong != NULL ? wrong : add_files(build);
    add(build, "%s", member_text(build->keys, "context"));
    return wrong != NULL ? wrong : run(build, build->directory, "build");
}

/* buildah may have several images that match a short name, so it gets the id. Docker's id depends
 * on its image store, so it gets the name. */
static const char *save(struct build *build)
{
    char path[CACHE_PATH_BYTES], text[128];
    struct digest id;
    if (!build->is_buildah) {
        return docker_save(&build->cache, build->image);
    }
    if (file_read(work_path(build, "id", path), text, sizeof text, NULL) != 0 ||
        !digest_parse(strsep(&(char *){text}, "\n"), &id)) {
        return "buildah did not report the image's id; build it again";
    }
    add(build, "push");
    add(build, "--quiet");
    add(build, "%s", id.hex);
    add(build, "docker-archive:" DOCKER_SAVED);
    return run(build, build->cache.work, "push");
}

const char *build_image(const json_t *project, const char *name,
                        const struct build_options *options)
{
    const json_t *service = json_object_get(json_object_get(project, "services"), name);
    struct build build = {.keys = json_object_get(service, "build"),
                          .image = member_text(service, "image"),
                          .directory = member_text(project, "directory"),
                          .words = json_array(),
                          .variables = json_object(),
                          .input = "/dev/null"};
    const char *wrong = check(&build);
    wrong = wrong != NULL ? wrong : choose_program(&build);
    wrong = wrong != NULL ? wrong : build_context_check(build.keys, build.is_buildah);
    wrong = wrong != NULL ? wrong : cache_open(&build.cache);
    if (wrong == NULL && build.cache.is_temporary) {
        wrong = "there is no cache to keep it in; set XDG_CACHE_HOME to a directory of your own";
    }
    if (wrong == NULL && !options->is_quiet) {
        progress("%s: building %s with %s", name, build.image, build.program);
    }
    wrong = wrong != NULL ? wrong : make(&build, options);
    wrong = wrong != NULL ? wrong : save(&build);
    if (wrong == NULL) {
        wrong =
            source_store(&build.cache, "docker-archive:" DOCKER_SAVED,
                         (const char *[]){build.image, build_private_name(project, name), NULL});
    }
    cache_close(&build.cache);
    json_decref(build.words);
    json_decref(build.variables);
    return wrong;
}

const char *build_private_name(const json_t *project, const char *name)
{
    static char text[2 * PATH_MAX];
    (void)snprintf(text, sizeof text, "%s %s %s/%s", name, member_text(project, "name"),
                   member_text(project, "directory"), member_text(project, "file"));
    const struct digest key = digest_of(text, strlen(text));
    (void)snprintf(text, sizeof text, "localhost/eidolon-build:%s", key.hex);
    return text;
}
