#include "cluster-sim/command/compose/choice.h"

#include "cluster-sim/command/base/json_member.h"
#include "include/check.h"

static bool has_container(const json_t *now)
{
    return now != NULL && !member_is(now, "state", "down");
}

/* Each service follows all that it depends on. */
static void choose_dependencies(struct plan *plan)
{
    for (size_t at = plan->count; at-- > 0;) {
        const json_t *needs = json_object_get(plan->services[at].file, "depends_on");
        for (size_t other = 0; plan->services[at].is_chosen && other < at; other++) {
            plan->services[other].is_chosen |=
                json_object_get(needs, plan->services[other].name) != NULL;
        }
    }
}

/* Of a service that the world has and the file does not enable. */
static bool stays(const struct plan *plan, const char *name, const json_t *now)
{
    if (plan_is_inactive(plan->project, name)) {
        return true;
    }
    if (plan->request->removes_orphans || !has_container(now) ||
        member_flag(json_object_get(plan->project, "unscaled"), name)) {
        return false;
    }
    if (!plan->request->ignores_orphans) {
        progress("%s: the file no longer has it; --remove-orphans removes its container", name);
    }
    return true;
}

void choice_make(struct plan *plan)
{
    json_t *present = json_object_get(plan->world, "services"), *value;
    const char *name;
    json_object_foreach (json_object_get(plan->project, "services"), name, value) {
        CHECK(plan->count < BRIDGE_HOST_LAST);
        plan->services[plan->count] =
            (struct plan_service){.name = name,
                                  .file = value,
                                  .now = json_object_get(present, name),
                                  .order = plan->count,
                                  .is_chosen = plan_names_include(plan->request->services, name)};
        plan->count++;
    }
    if (!plan->request->no_deps) {
        choose_dependencies(plan);
    }
    plan->spared = json_object();
    json_object_foreach (present, name, value) {
        const struct plan_service *service = plan_find(plan, name);
        if (service == NULL ? stays(plan, name, value) : !service->is_chosen) {
            json_object_set_new(plan->spared, name, json_false());
        } else if (service != NULL && plan->request->recreate == UP_RECREATE_NONE &&
                   has_container(value)) {
            json_object_set_new(plan->spared, name, json_true());
            plan->services[service->order].is_chosen = false;
        }
    }
}

void choice_narrow(struct plan *plan)
{
    size_t count = 0;
    for (size_t at = 0; at < plan->count; at++) {
        if (plan->services[at].is_chosen) {
            plan->services[count++] = plan->services[at];
        }
    }
    plan->count = count;
}

bool choice_recreates(const struct plan *plan, const char *name)
{
    return plan->request->recreate == UP_RECREATE_ALL ||
           plan->request->recreate == (plan_names_include(plan->request->services, name)
                                           ? UP_RECREATE_NAMED
                                           : UP_RECREATE_DEPENDENCIES);
}
