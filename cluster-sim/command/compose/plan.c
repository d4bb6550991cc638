#include "cluster-sim/command/compose/plan.h"

#include <sodium.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"

#define INCOMING "incoming/"
#define LABEL_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { LABEL_BYTES_MAX = 64 };

enum outcome plan_read(const struct project_source *source, json_t **project)
{
    json_t *notices = json_array(), *errors = json_array();
    *project = project_read(source, notices, errors);
    for (size_t at = 0; at < json_array_size(notices); at++) {
        progress("%s", json_string_value(json_array_get(notices, at)));
    }
    for (size_t at = 0; at < json_array_size(errors); at++) {
        (void)outcome_fail(OUTCOME_FAILED, "%s", json_string_value(json_array_get(errors, at)));
    }
    json_decref(notices);
    json_decref(errors);
    return *project == NULL ? OUTCOME_FAILED : OUTCOME_OK;
}

bool plan_names_include(const char *const *names, const char *name)
{
    bool found = names == NULL || *names == NULL;
    for (; !found && *names != NULL; names++) {
        found = strcmp(*names, name) == 0;
    }
    return found;
}

const struct plan_service *plan_find(const struct plan *plan, const char *name)
{
    for (size_t at = 0; at < plan->count; at++) {
        if (strcmp(plan->services[at].name, name) == 0) {
            return &plan->services[at];
        }
    }
    return NULL;
}

bool plan_spares(const struct plan *plan, const char *name)
{
    return json_object_get(plan->spared, name) != NULL;
}

bool plan_is_inactive(const json_t *project, const char *name)
{
    const json_t *inactive;
    for (size_t at = 0; (inactive = member_item(project, "inactive", at)) != NULL; at++) {
        if (strcmp(json_string_value(inactive), name) == 0) {
            return true;
        }
    }
    return false;
}

void plan_name_source(char source[COMPOSE_SOURCE_BYTES], const char *directory, const char *path,
                      const char *more, const char *suffix)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    char digits[2 * sizeof hash + 1];
    crypto_generichash_state state;
    const char *slash = strrchr(path, '/'), *label = slash == NULL ? path : slash + 1;
    const size_t bytes = strspn(label, LABEL_LETTERS);
    crypto_generichash_init(&state, NULL, 0, sizeof hash);
    crypto_generichash_update(&state, (const uint8_t *)path, strlen(path) + 1);
    crypto_generichash_update(&state, (const uint8_t *)more, strlen(more));
    crypto_generichash_final(&state, hash, sizeof hash);
    format_hex(hash, sizeof hash, digits);
    (void)snprintf(source, COMPOSE_SOURCE_BYTES, "%s/%.*s-%s%s", directory,
                   bytes < LABEL_BYTES_MAX ? (int)bytes : LABEL_BYTES_MAX, label, digits, suffix);
}

const char *plan_incoming(const char *source)
{
    static char path[sizeof INCOMING + COMPOSE_SOURCE_BYTES];
    (void)snprintf(path, sizeof path, INCOMING "%s", source);
    return path;
}

bool plan_has(const struct plan *plan, const char *path)
{
    return member_flag(json_object_get(plan->world, "has"), path);
}

bool plan_claim(struct plan *plan, const char *path)
{
    const bool lacks = !plan_has(plan, path);
    json_object_set_new(json_object_get(plan->world, "has"), path, json_true());
    return lacks;
}

enum outcome plan_refuse(const char *at, const char *reason)
{
    return outcome_fail(OUTCOME_FAILED, "%s: %s; no service was changed", at, reason);
}
