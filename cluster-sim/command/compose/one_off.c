#include "cluster-sim/command/compose/one_off.h"

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "include/check.h"

static enum outcome require_no_run(const struct plan *plan, const char *name)
{
    return json_object_get(json_object_get(plan->world, "runs"), name) == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "a one-off container has the name %s; choose another name, or remove "
                              "it with: %s compose %s down %s",
                              name, command_name(), plan->cluster->shown, name);
}

static struct plan_service *service_of(struct plan *plan)
{
    const struct plan_service *service = plan_find(plan, plan->request->one_off->service);
    CHECK(service != NULL);
    return &plan->services[service - plan->services];
}

enum outcome one_off_choose(struct plan *plan)
{
    const struct one_off *run = plan->request->one_off;
    for (size_t at = 0; at < plan->count; at++) {
        TRY(require_no_run(plan, plan->services[at].name));
    }
    if (run == NULL) {
        return OUTCOME_OK;
    }
    if (plan_find(plan, run->name) != NULL || plan_is_inactive(plan->project, run->name) ||
        json_object_get(json_object_get(plan->world, "services"), run->name) != NULL) {
        return outcome_fail(OUTCOME_FAILED, "%s is the name of a service; choose another --name",
                            run->name);
    }
    service_of(plan)->is_chosen = true;
    return require_no_run(plan, run->name);
}

void one_off_add(struct plan *plan)
{
    const struct one_off *run = plan->request->one_off;
    if (run == NULL) {
        return;
    }
    struct plan_service *service = service_of(plan), *copy = &plan->services[plan->count];
    CHECK(plan->count < BRIDGE_HOST_LAST);
    *copy = *service;
    copy->name = run->name;
    copy->file = run->file;
    copy->now = NULL;
    copy->order = plan->count++;
    copy->one_off = run;
    service->is_dormant = service->now == NULL || member_is(service->now, "state", "down");
    service->is_chosen = service->is_dormant;
    json_array_clear(json_object_get(service->file, "ports"));
    if (service->now != NULL) {
        json_object_set_new(plan->spared, service->name, json_false());
    }
}

void one_off_place_volumes(struct plan *plan)
{
    char source[COMPOSE_SOURCE_BYTES];
    json_t *mount;
    if (plan->request->one_off == NULL) {
        return;
    }
    const struct plan_service *copy = &plan->services[plan->count - 1];
    for (size_t at = 0; (mount = json_array_get(copy->mounts, at)) != NULL; at++) {
        plan_name_source(source, "anonymous", copy->name, member_text(mount, "target"),
                         plan->suffix);
        if (member_is(mount, "source", source)) {
            json_object_set_new(mount, "source",
                                json_sprintf("runs/%s/volumes/%zu", copy->name, at));
        }
    }
}

void one_offs_add_to(json_t *chosen, const json_t *world, bool takes_all)
{
    const char *name;
    json_t *run;
    json_object_foreach (json_object_get(world, "runs"), name, run) {
        if (takes_all || json_object_get(chosen, member_text(run, "service")) != NULL) {
            json_object_set(chosen, name, run);
        }
    }
}

bool one_off_is_alive(const json_t *run)
{
    return !member_is(run, "state", "exited") && !member_is(run, "state", "stopped");
}
