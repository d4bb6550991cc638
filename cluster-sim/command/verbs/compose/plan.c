#include "cluster-sim/command/verbs/compose/plan.h"

#include "cluster-sim/command/verbs/compose/members.h"
#include "include/check.h"

enum outcome plan_read(struct plan *plan, const struct project_source *source)
{
    json_t *notices = json_array(), *errors = json_array(), *service;
    const char *name;
    plan->project = project_read(source, notices, errors);
    for (size_t at = 0; at < json_array_size(notices); at++) {
        progress("%s", json_string_value(json_array_get(notices, at)));
    }
    for (size_t at = 0; at < json_array_size(errors); at++) {
        (void)outcome_fail(OUTCOME_FAILED, "%s", json_string_value(json_array_get(errors, at)));
    }
    json_decref(notices);
    json_decref(errors);
    if (plan->project == NULL) {
        return OUTCOME_FAILED;
    }
    json_object_foreach (json_object_get(plan->project, "services"), name, service) {
        CHECK(plan->count < BRIDGE_HOST_LAST);
        plan->services[plan->count++] = (struct plan_service){.name = name, .file = service};
    }
    return plan->count > 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the file has no service to start; if all have "
                                              "profiles, choose one with --profile");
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
    const json_t *inactive;
    for (size_t at = 0; (inactive = member_item(plan->project, "inactive", at)) != NULL; at++) {
        if (strcmp(json_string_value(inactive), name) == 0) {
            return true;
        }
    }
    return false;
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
