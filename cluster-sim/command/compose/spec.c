#include "cluster-sim/command/compose/spec.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/names.h"
#include "cluster-sim/command/compose/networks.h"
#include "cluster-sim/command/compose/one_off.h"
#include "include/check.h"
#include "include/world/container_store.h"

enum { NS_PER_MS = 1000000, SPEC_VERSION = 3, DIGEST_BYTES = 2 * COMPOSE_KEY_BYTES + 1 };

struct draft {
    FILE *stream;
    json_t *file, *config;
    const char *wrong;
};

__attribute__((format(printf, 2, 3))) static void put(struct draft *draft, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    if (vfprintf(draft->stream, format, values) >= COMPOSE_WORD_BYTES_MAX) {
        draft->wrong =
            fault("one of its values has more than %d KiB, which Linux does not pass to a program",
                  COMPOSE_WORD_BYTES_MAX >> 10);
    }
    va_end(values);
    fputc(0, draft->stream);
}

static void put_list(struct draft *draft, const char *key, const json_t *texts, size_t first)
{
    for (size_t at = first; at < json_array_size(texts); at++) {
        put(draft, "%s=%s", key, json_string_value(json_array_get(texts, at)));
    }
}

/* --- The image's configuration, which is not trusted --- */

static const json_t *image_list(struct draft *draft, const json_t *object, const char *key)
{
    const json_t *list = json_object_get(object, key);
    bool is_valid = list == NULL || json_is_null(list) || json_is_array(list);
    for (size_t at = 0; at < json_array_size(list); at++) {
        is_valid = is_valid && json_string_value(json_array_get(list, at)) != NULL;
    }
    if (!is_valid) {
        draft->wrong = fault("its image's %s is not a list of strings", key);
    }
    return is_valid ? list : NULL;
}

static const char *image_text(struct draft *draft, const char *key)
{
    const json_t *value = json_object_get(draft->config, key);
    if (value != NULL && !json_is_null(value) && !json_is_string(value)) {
        draft->wrong = fault("its image's %s is not a string", key);
    }
    return member_text(draft->config, key);
}

static const char *either_text(struct draft *draft, const char *key, const char *image_key)
{
    return member_is(draft->file, key, "") ? image_text(draft, image_key)
                                           : member_text(draft->file, key);
}

/* --- The process --- */

static bool is_cleared(const json_t *words)
{
    return json_array_size(words) <= 1 && json_string_length(json_array_get(words, 0)) == 0;
}

/* An entry point in the file also drops the image's command. So does `command: []`, unless no
 * program would be left. */
static void put_arguments(struct draft *draft)
{
    const json_t *entrypoint = json_object_get(draft->file, "entrypoint");
    const json_t *command = json_object_get(draft->file, "command");
    const bool names_nothing = json_array_size(command) == 0 && json_array_size(entrypoint) == 0;
    entrypoint = entrypoint != NULL ? entrypoint : image_list(draft, draft->config, "Entrypoint");
    if (names_nothing && (command == NULL || is_cleared(entrypoint))) {
        command = image_list(draft, draft->config, "Cmd");
    }
    if (is_cleared(entrypoint) && is_cleared(command) && draft->wrong == NULL) {
        draft->wrong = "neither it nor its image names a program: add `command`";
    }
    put_list(draft, "argument", is_cleared(entrypoint) ? NULL : entrypoint, 0);
    put_list(draft, "argument", command, 0);
}

static int compare_texts(const void *one, const void *other)
{
    return strcmp(*(const char *const *)one, *(const char *const *)other);
}

/* Sorted, so that the order in the file does not count as a change. */
static void put_variables(struct draft *draft)
{
    const json_t *list = image_list(draft, draft->config, "Env");
    json_t *all = json_object(), *value;
    const char *name;
    size_t count = 0;
    for (size_t at = 0; at < json_array_size(list); at++) {
        const char *text = json_string_value(json_array_get(list, at)), *equals = strchr(text, '=');
        if (equals != NULL) {
            json_object_setn_new(all, text, (size_t)(equals - text), json_string(equals + 1));
        }
    }
    json_object_update(all, json_object_get(draft->file, "environment"));
    const char **names = calloc(json_object_size(all) + 1, sizeof *names);
    CHECK(names != NULL);
    json_object_foreach (all, name, value) {
        names[count] = name;
        count += json_is_string(value);
    }
    qsort(names, count, sizeof *names, compare_texts);
    for (size_t at = 0; at < count; at++) {
        put(draft, "variable=%s=%s", names[at], member_text(all, names[at]));
    }
    free(names);
    json_decref(all);
}

static void put_process(struct draft *draft, const char *name)
{
    const char *directory = either_text(draft, "working_dir", "WorkingDir");
    const char *signal =
        json_object_get(draft->file, "stop_signal") != NULL ? "" : image_text(draft, "StopSignal");
    put_arguments(draft);
    put_variables(draft);
    put(draft, "user=%s", either_text(draft, "user", "User"));
    put_list(draft, "group", json_object_get(draft->file, "group_add"), 0);
    put(draft, "directory=%s%s", *directory == '/' ? "" : "/", directory);
    put(draft, "hostname=%.*s", COMPOSE_HOST_NAME_BYTES_MAX,
        member_is(draft->file, "hostname", "") ? name : member_text(draft->file, "hostname"));
    if (*signal != 0 && project_signal_number(signal) == 0) {
        draft->wrong =
            fault("its image's StopSignal `%.40s` is no signal: set `stop_signal`", signal);
    } else if (*signal != 0) {
        put(draft, "stop_signal=%d", project_signal_number(signal));
    }
}

/* Those that the spec has as the project does. */
static void put_settings(struct draft *draft)
{
    static const char *const keys[] = {"domainname",
                                       "dns",
                                       "dns_search",
                                       "dns_opt",
                                       "restart",
                                       "restarts_max",
                                       "stop_signal",
                                       "stop_grace_ms",
                                       "capabilities",
                                       "shm_bytes",
                                       "memory_bytes_max",
                                       "pids_max",
                                       "oom_score_adj",
                                       "read_only",
                                       "init",
                                       "stdin_open",
                                       "no_new_privileges"};
    const json_t *value;
    for (size_t at = 0; at < sizeof keys / sizeof *keys; at++) {
        value = json_object_get(draft->file, keys[at]);
        put_list(draft, keys[at], value, 0);
        if (json_is_integer(value)) {
            put(draft, "%s=%lld", keys[at], json_integer_value(value));
        } else if (json_is_string(value) || json_is_true(value)) {
            put(draft, "%s=%s", keys[at], member_text(draft->file, keys[at]));
        }
    }
    for (size_t at = 0; (value = member_item(draft->file, "ulimits", at)) != NULL; at++) {
        put(draft, "ulimit=%lld %lld %lld", member_number(value, "resource"),
            member_number(value, "soft"), member_number(value, "hard"));
    }
}

/* --- The health check --- */

/* NULL: it has none. */
static const json_t *find_test(struct draft *draft)
{
    const json_t *test = json_object_get(json_object_get(draft->file, "healthcheck"), "test");
    if (json_array_size(test) == 0) {
        test = image_list(draft, json_object_get(draft->config, "Healthcheck"), "Test");
    }
    return json_array_size(test) < 2 ||
                   strcmp(json_string_value(json_array_get(test, 0)), "NONE") == 0
               ? NULL
               : test;
}

/* Zero means the default, as in Docker. */
static void put_check_number(struct draft *draft, const char *key, const char *image_key, int unit)
{
    long long number = member_number(json_object_get(draft->file, "healthcheck"), key);
    number = number > 0
                 ? number
                 : member_number(json_object_get(draft->config, "Healthcheck"), image_key) / unit;
    if (number > 0) {
        put(draft, "%s=%lld", key, number < INT_MAX ? number : INT_MAX);
    }
}

static void put_check(struct draft *draft)
{
    const json_t *test = find_test(draft);
    if (test == NULL) {
        return;
    }
    if (strcmp(json_string_value(json_array_get(test, 0)), "CMD-SHELL") == 0) {
        const json_t *shell = image_list(draft, draft->config, "Shell");
        put_list(draft, "check", shell, 0);
        if (json_array_size(shell) == 0) {
            put(draft, "check=/bin/sh");
            put(draft, "check=-c");
        }
    }
    put_list(draft, "check", test, 1);
    put_check_number(draft, "retries", "Retries", 1);
    put_check_number(draft, "interval_ms", "Interval", NS_PER_MS);
    put_check_number(draft, "timeout_ms", "Timeout", NS_PER_MS);
    put_check_number(draft, "start_period_ms", "StartPeriod", NS_PER_MS);
}

/* --- All of it --- */

static void put_resources(struct draft *draft, const struct plan *plan,
                          const struct plan_service *service)
{
    const json_t *item;
    if (*plan->suffix != 0) {
        put(draft, "project=%s", plan->suffix);
    }
    put(draft, "image_id=%s", service->image->id);
    for (unsigned at = 0; at < service->image->layer_count; at++) {
        put(draft, "layer=%s", service->image->layers[at].id);
    }
    put(draft, "host=%u", service->host);
    for (size_t at = 0; (item = json_array_get(service->ports, at)) != NULL; at++) {
        put(draft, "port=%s %lld %lld %lld %d", member_text(item, "protocol"),
            member_number(item, "target"), member_number(item, "published"),
            member_number(item, "world"), member_flag(item, "loopback_only"));
    }
    for (size_t at = 0; (item = json_array_get(service->mounts, at)) != NULL; at++) {
        put(draft, "mount.source=%s", member_text(item, "source"));
        put(draft, "mount.subpath=%s", member_text(item, "subpath"));
        put(draft, "mount.target=%s", member_text(item, "target"));
        put(draft, "mount.options=%s", member_text(item, "options"));
        put(draft, "mount.flags=%s%s", member_flag(item, "read_only") ? "ro " : "",
            member_flag(item, "fill") ? "fill" : "");
    }
}

/* The keys that releases before 0.14 lacked. They follow `base_digest`, by which the runtime knows
 * that such a release's container can keep its files. */
static void put_additions(struct draft *draft, const struct plan_service *service)
{
    put(draft, "version=%d", SPEC_VERSION);
    if (member_flag(service->file, "tty")) {
        put(draft, "tty=");
    }
}

/* What the runtime needs to know, but the container does not depend on. */
static void put_hints(struct draft *draft, const struct plan *plan)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(draft->config, "ExposedPorts"), name, value) {
        if (strstr(name, "/udp") == NULL) {
            put(draft, "serves=");
            break;
        }
    }
    json_object_foreach (json_object_get(plan->project, "volumes"), name, value) {
        if (member_flag(value, "external")) {
            put(draft, "external=%s", name);
        }
    }
}

static void put_relations(struct draft *draft, const struct plan *plan,
                          const struct plan_service *service)
{
    const char *name, *image = member_text(service->file, "image");
    json_t *need;
    put(draft, "image=%.*s", (int)strcspn(image, "\r\n"), image);
    put(draft, "order=%zu", service->order);
    json_object_foreach (json_object_get(service->file, "depends_on"), name, need) {
        const struct plan_service *other = plan_find(plan, name);
        if (other != NULL && member_is(need, "condition", "service_healthy") &&
            find_test(&(struct draft){.file = other->file, .config = other->image->config}) ==
                NULL) {
            draft->wrong = fault(
                "it waits for %s to be healthy, which has no health check: add `healthcheck` there",
                name);
        }
        put(draft, "needs.service=%s", name);
        put(draft, "needs.condition=%s", member_text(need, "condition"));
        put(draft, "needs.flags=%s%s", member_flag(need, "required") ? "required " : "",
            member_flag(need, "restart") ? "restart" : "");
    }
    compose_networks_write_rules(draft->stream, plan, service);
    compose_networks_write_names(draft->stream, plan, service);
    fputs("hosts=", draft->stream);
    compose_names_write(draft->stream, plan, service);
    fputc(0, draft->stream);
}

static void compute_digest(const char *text, size_t bytes, char digest[DIGEST_BYTES])
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    crypto_generichash(hash, sizeof hash, (const uint8_t *)text, bytes, NULL, 0);
    format_hex(hash, sizeof hash, digest);
}

static const char *pack(struct plan *plan, struct plan_service *service)
{
    char *text, digest[DIGEST_BYTES], path[PATH_MAX];
    size_t bytes;
    struct draft draft = {open_memstream(&text, &bytes), service->file, service->image->config,
                          NULL};
    CHECK(draft.stream != NULL);
    put_resources(&draft, plan, service);
    put_process(&draft, service->name);
    put_settings(&draft);
    put_check(&draft);
    (void)fflush(draft.stream);
    compute_digest(text, bytes, digest);
    put(&draft, "base_digest=%s", digest);
    put_additions(&draft, service);
    compose_networks_write(draft.stream, plan, service);
    (void)fflush(draft.stream);
    compute_digest(text, bytes, digest);
    service->is_changed = !member_is(service->now, "digest", digest);
    put(&draft, "digest=%s", digest);
    put_hints(&draft, plan);
    if (service->one_off != NULL) {
        put(&draft, "one_off=%s", service->one_off->service);
        put(&draft, "at_exit=%s", service->one_off->is_removed ? "remove" : "keep");
        put(&draft, "at_interrupt=%s", service->one_off->is_named ? "keep" : "remove");
    }
    put_relations(&draft, plan, service);
    if (fclose(draft.stream) != 0 || bytes > CONTAINER_SPEC_BYTES_MAX) {
        draft.wrong = fault("its settings have more than %u MiB", CONTAINER_SPEC_BYTES_MAX >> 20);
    }
    (void)snprintf(path, sizeof path, "incoming/%s/%s",
                   service->is_dormant ? "dormant" : "services", service->name);
    if (draft.wrong == NULL) {
        draft.wrong = upload_add_text(&plan->upload, path, &upload_private, text, bytes);
    }
    free(text);
    return draft.wrong;
}

enum outcome compose_specs_pack(struct plan *plan)
{
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        const char *wrong = pack(plan, service);
        if (wrong != NULL) {
            return plan_refuse(member_text(service->file, "at"),
                               fault("the service %s cannot run: %s", service->name, wrong));
        }
    }
    return OUTCOME_OK;
}
