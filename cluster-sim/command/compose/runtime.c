#include "cluster-sim/command/compose/runtime.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/upload.h"
#include "cluster-sim/command/state/files.h"
#include "include/check.h"
#include "include/disk/boot_config.h"
#include "include/world/container_store.h"

enum { LINE_CHARACTERS_MAX = 1024 };

json_t *runtime_empty_report(void)
{
    return json_pack("{s{}s{}s{}s{}s{}}", "services", "runs", "has", "external", "projects");
}

static json_t *take_service(json_t *all, const char *line)
{
    char name[129], digest[65], state[16], health[16];
    int host, code, restarts, image = 0;
    long long since;
    if (sscanf(line, "%*s %128[A-Za-z0-9._-] %64s %3d %15s %3d %9d %12lld %15s %n", name, digest,
               &host, state, &code, &restarts, &since, health, &image) != 8) {
        return NULL;
    }
    json_t *service = json_pack("{ss si ss si si sI ss ss s[] s{}}", "digest", digest, "host", host,
                                "state", state, "exit_code", code, "restarts", restarts, "since",
                                since, "health", health, "image", line + image, "ports", "mounts");
    return json_object_set_new(all, name, service) == 0 ? service : NULL;
}

/* Lines of later releases are left out. `*service` is the one that ports belong to. */
static void take_line(json_t *report, const char *line, json_t **service)
{
    char word[NAME_MAX + 1], address[16] = "";
    unsigned short target, published, world, is_local;
    long long bytes;
    int target_at = 0;
    if (strncmp(line, "service ", strlen("service ")) == 0) {
        *service = take_service(json_object_get(report, "services"), line);
    } else if (strncmp(line, "run ", strlen("run ")) == 0) {
        *service = take_service(json_object_get(report, "runs"), line);
    } else if (sscanf(line, "one_off %255s", word) == 1) {
        json_object_set_new(*service, "service", json_string(word));
    } else if (sscanf(line, "port %3s %5hu %5hu %5hu %1hu %15[0-9.]", word, &target, &published,
                      &world, &is_local, address) >= 5) {
        json_array_append_new(json_object_get(*service, "ports"),
                              json_pack("{ss si si si sb ss}", "protocol", word, "target", target,
                                        "published", published, "world", world, "loopback_only",
                                        is_local, "address", address));
    } else if (sscanf(line, "mount %*s %255s %n", word, &target_at) == 1) {
        json_object_set_new(json_object_get(*service, "mounts"), line + target_at,
                            json_pack("{ss sb}", "source", word, "is_file",
                                      strncmp(line, "mount file", strlen("mount file")) == 0));
    } else if (sscanf(line, "external %255s", word) == 1) {
        json_object_set_new(json_object_get(report, "external"), word, json_true());
    } else if (sscanf(line, "suffix %47s", word) == 1) {
        json_object_set_new(report, "suffix", json_string(word));
    } else if (sscanf(line, "version %9lld", &bytes) == 1) {
        json_object_set_new(report, "version", json_integer(bytes));
    } else if (sscanf(line, "has %255s", word) == 1) {
        json_object_set_new(json_object_get(report, "has"), word, json_true());
    } else if (sscanf(line, "undo %255s", word) == 1) {
        json_object_set_new(report, "undo", json_string(word));
    } else if (sscanf(line, "free %18lld", &bytes) == 1) {
        json_object_set_new(report, "free", json_integer(bytes));
    }
}

/* Records that cannot be read are null: only `up` needs them. */
static void take_projects(json_t *report, const char *text)
{
    json_t *projects = json_loads(text, 0, NULL);
    json_object_set(report, "projects", json_is_object(projects) ? projects : json_null());
    json_decref(projects);
}

/* Returns the exit code. */
static int ask(struct shell_program program, json_t **report)
{
    char line[4 * LINE_CHARACTERS_MAX + 1];
    json_t *service = NULL;
    program.output = open_capture(COMPOSE_REPORT_BYTES_MAX);
    const int code = shell_run(&program);
    char *text = close_capture(program.output);
    *report = runtime_empty_report();
    for (char *rest = text; rest != NULL;) {
        const char *raw = strsep(&rest, "\n");
        if (strncmp(raw, "projects ", strlen("projects ")) == 0) {
            take_projects(*report, raw + strlen("projects "));
            continue;
        }
        (void)plain_line(line, LINE_CHARACTERS_MAX, raw, strlen(raw));
        take_line(*report, line, &service);
    }
    free(text);
    return code;
}

static enum outcome judge(const char *what, int code)
{
    if (code == 0 || code == CONTAINER_TIMED_OUT) {
        return code == 0 ? OUTCOME_OK : OUTCOME_TIMED_OUT;
    }
    return code == CONTAINER_FAILED || code == SHELL_FAILED
               ? OUTCOME_FAILED
               : outcome_fail(
                     OUTCOME_FAILED,
                     "the container runtime in the world ended with code %d; run `%s` again", code,
                     what);
}

enum outcome runtime_bring(const struct cluster *cluster)
{
    static struct upload upload;
    char path[PATH_MAX], *program = NULL;
    size_t bytes;
    TRY(own_file_find(OWN_FILE_CONTAINER, path));
    const int error = file_load(path, COMPOSE_REPORT_BYTES_MAX, &program, &bytes);
    const char *wrong =
        error != 0 ? strerror(error)
                   : upload_add_text(&upload, CONTAINER_RUNTIME,
                                     &(struct stat){.st_mode = S_IFREG | 0755}, program, bytes);
    free(program);
    return wrong == NULL ? upload_send(&upload, cluster)
                         : outcome_fail(OUTCOME_FAILED, "cannot pack %s: %s", path, wrong);
}

enum outcome runtime_prepare(const struct cluster *cluster, json_t **report)
{
    char *words[] = {(char *)CONTAINER_RUNTIME, (char *)"prepare"};
    struct system_look look;
    enum system_age age;
    TRY(system_ask_age(cluster, "up", &look, &age));
    TRY(age == SYSTEM_OLDER ? system_need_code(cluster, "up") : OUTCOME_OK);
    TRY(runtime_bring(cluster));
    const int code =
        ask((struct shell_program){.cluster = cluster, .what = "up", .words = words, .count = 2},
            report);
    json_object_set_new(*report, "has_previous_code", json_boolean(age == SYSTEM_PREVIOUS));
    if (code == 0 && !json_is_object(json_object_get(*report, "projects"))) {
        return outcome_fail(OUTCOME_FAILED, CONTAINER_STORE
                            "/projects is damaged in the world, so `up` cannot determine whose "
                            "data it has; `get --at` can fetch it from a restore point");
    }
    return judge("up", code);
}

enum outcome runtime_list(const struct cluster *cluster, const char *what, bool checks,
                          json_t **report)
{
    char *words[] = {(char *)CONTAINER_RUNTIME, (char *)"list", (char *)"health"};
    if (cluster->world_program != BOOT_WORLD_LINUX) {
        *report = runtime_empty_report();
        return OUTCOME_OK;
    }
    const struct shell_program program = {.cluster = cluster,
                                          .what = what,
                                          .words = words,
                                          .count = checks ? 3 : 2,
                                          .errors = open_capture(COMPOSE_REPORT_BYTES_MAX)};
    const int code = ask(program, report);
    char *errors = close_capture(program.errors);
    if (code != CONTAINER_NO_PROGRAM && *errors != 0) {
        plain_print(stderr, "", errors, strlen(errors));
    }
    free(errors);
    return judge(what, code == CONTAINER_NO_PROGRAM ? 0 : code);
}

enum outcome runtime_read(const struct cluster *cluster, const char *path, unsigned bytes_max,
                          struct stretch *content)
{
    char bound[16];
    char *words[] = {(char *)CONTAINER_RUNTIME, (char *)"read", (char *)path, bound};
    (void)snprintf(bound, sizeof bound, "%u", bytes_max);
    const struct shell_program program = {.cluster = cluster,
                                          .what = "up",
                                          .words = words,
                                          .count = 4,
                                          .output = open_capture(bytes_max)};
    const enum outcome outcome = judge("up", shell_run(&program));
    if (outcome != OUTCOME_OK) {
        close(program.output);
        return outcome;
    }
    *content = (struct stretch){program.output, 0, (uint64_t)lseek(program.output, 0, SEEK_CUR)};
    const bool is_ready = ftruncate(content->file, (off_t)content->bytes) == 0 &&
                          lseek(content->file, 0, SEEK_SET) == 0;
    CHECK(is_ready);
    return OUTCOME_OK;
}

enum outcome runtime_change(const struct cluster *cluster, const char *what, const char **words,
                            int count)
{
    const struct shell_program program = {.cluster = cluster,
                                          .what = what,
                                          .words = (char **)words,
                                          .count = count,
                                          .output = STDERR_FILENO,
                                          .stays = true};
    return judge(what, shell_run(&program));
}

json_t *runtime_words(const char *verb)
{
    return json_pack("[ss]", CONTAINER_RUNTIME, verb);
}

void runtime_add(json_t *words, const char *key, const char *value)
{
    if (value != NULL) {
        json_array_append_new(words, key == NULL ? json_string_nocheck(value)
                                                 : json_sprintf("%s=%s", key, value));
    }
}

void runtime_add_names(json_t *words, json_t *services)
{
    for (void *at = json_object_iter(services); at != NULL;
         at = json_object_iter_next(services, at)) {
        runtime_add(words, NULL, json_object_iter_key(at));
    }
}

static int run_words(struct shell_program program, json_t *words)
{
    program.words = calloc(json_array_size(words), sizeof *program.words);
    CHECK(program.words != NULL);
    for (size_t at = 0; at < json_array_size(words); at++) {
        program.words[program.count++] = (char *)json_string_value(json_array_get(words, at));
    }
    program.output = STDERR_FILENO;
    const int code = shell_run(&program);
    free(program.words);
    json_decref(words);
    return code;
}

enum outcome runtime_call(const struct cluster *cluster, const char *what, json_t *words)
{
    const struct shell_program program = {.cluster = cluster, .what = what, .stays = true};
    return judge(what, run_words(program, words));
}

int runtime_attend(const struct cluster *cluster, const char *what, json_t *words)
{
    const struct shell_program program = {
        .cluster = cluster, .what = what, .decides_on_sigterm = true};
    return run_words(program, words);
}

/* Closing any descriptor of a file releases the process's record locks on it. */
void runtime_unlock(void)
{
    const int lock = open(COMPOSE_LOCK_FILE, O_RDONLY | O_CLOEXEC);
    if (lock >= 0) {
        close(lock);
    }
}

static bool waits_for_lock;

void runtime_wait_for_lock(void)
{
    waits_for_lock = true;
}

enum outcome runtime_lock(const struct cluster *cluster)
{
    const int lock = open(COMPOSE_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) {
        return files_fail_write(cluster, COMPOSE_LOCK_FILE, errno);
    }
    if (waits_for_lock && lockf(lock, F_TEST, 0) != 0) {
        progress("waiting for another Compose command on %s", cluster->shown);
    }
    /* A record lock, which the nodes that this command starts do not inherit. */
    return lockf(lock, waits_for_lock ? F_LOCK : F_TLOCK, 0) == 0
               ? OUTCOME_OK
               : outcome_fail(
                     OUTCOME_FAILED,
                     "another `up` or `down` is at work on %s; try again when it has ended",
                     cluster->shown);
}
