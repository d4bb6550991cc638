#include "cluster-sim/command/compose/networks.h"

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/state/placement.h"

static const json_t *definition_of(const struct plan *plan, const char *key)
{
    return json_object_get(json_object_get(plan->project, "networks"), key);
}

/* A new string. It lacks the project's name, which changes when a checkout is renamed. */
static json_t *id_of(const struct plan *plan, const char *key)
{
    const char *name = member_optional(definition_of(plan, key), "name");
    return name != NULL ? json_string(name) : json_sprintf(":%s", key);
}

static bool is_internal(const struct plan *plan, const json_t *service)
{
    json_t *networks = json_object_get(service, "networks"), *entry;
    const char *key;
    json_object_foreach (networks, key, entry) {
        if (!member_flag(definition_of(plan, key), "internal")) {
            return false;
        }
    }
    return json_object_size(networks) > 0;
}

/* --- Planning --- */

void compose_networks_plan(const struct plan *plan)
{
    const char *cluster = cluster_size(plan->cluster) > 0 ? plan->cluster->shown : "DIR";
    if (member_flag(plan->world, "has_previous_code")) {
        progress("the world has the previous release's code, with its rules for containers' "
                 "networks; run `%s upgrade %s`, and then `up` again",
                 command_name(), cluster);
    }
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        const char *at = member_text(service->file, "at");
        json_t *ports = json_object_get(service->file, "ports");
        if (is_internal(plan, service->file) && json_array_size(ports) > 0) {
            progress("%s: the ports of %s are not published: all its networks are internal", at,
                     service->name);
            json_array_clear(ports);
        }
        if (member_is(service->file, "network_mode", "host") &&
            !placement_of(plan->cluster)->has_world_address) {
            progress("%s: %s uses the world's own ports; to reach one: %s forward %s LOCAL:PORT",
                     at, service->name, command_name(), cluster);
        }
    }
}

/* --- The spec --- */

static int compare_strings(const json_t *one, const json_t *other)
{
    return strcmp(json_string_value(one), json_string_value(other));
}

/* Sorted, so that the order in the file does not count as a change. */
void compose_networks_write(FILE *spec, const struct plan *plan, const struct plan_service *service)
{
    json_t *ids = json_array(), *entry;
    const char *key;
    json_object_foreach (json_object_get(service->file, "networks"), key, entry) {
        array_add_unique(ids, id_of(plan, key));
    }
    array_sort(ids, compare_strings);
    for (size_t at = 0; at < json_array_size(ids); at++) {
        fprintf(spec, "network=%s%c", json_string_value(json_array_get(ids, at)), 0);
    }
    json_decref(ids);
    if (is_internal(plan, service->file)) {
        fprintf(spec, "internal=%c", 0);
    }
    if (!member_is(service->file, "network_mode", "")) {
        fprintf(spec, "network_mode=%s%c", member_text(service->file, "network_mode"), 0);
    }
}

void compose_networks_write_rules(FILE *spec, const struct plan *plan,
                                  const struct plan_service *service)
{
    const json_t *item;
    bool asks = false;
    if (member_flag(plan->world, "has_previous_code")) {
        return;
    }
    for (size_t at = 0; (item = member_item(service->file, "extra_hosts", at)) != NULL; at++) {
        asks = asks || member_is(item, "address", "host-gateway");
    }
    fprintf(spec, "workstation=%s%c", asks ? "reached" : "barred", 0);
    for (size_t at = 0; (item = json_array_get(service->ports, at)) != NULL; at++) {
        fprintf(spec, "address=%s%c", member_text(item, "address"), 0);
    }
}

/* A new array. Reverse lookups give the host name, as the container's own /etc/hosts does. */
static json_t *names_on(const struct plan *plan, const struct plan_service *service,
                        const json_t *entry)
{
    const char *own = member_text_or(service->file, "hostname", service->name);
    json_t *names = json_array();
    if (!member_is(service->file, "domainname", "")) {
        array_add_unique(names,
                         json_sprintf("%s.%s", own, member_text(service->file, "domainname")));
    }
    array_add_unique(names, json_string(own));
    array_add_unique(names, json_string(service->name));
    array_add_unique(names,
                     json_sprintf("%s-%s-1", member_text(plan->project, "name"), service->name));
    json_array_extend(names, json_object_get(service->file, "aliases"));
    json_array_extend(names, json_object_get(entry, "aliases"));
    return names;
}

void compose_networks_write_names(FILE *spec, const struct plan *plan,
                                  const struct plan_service *service)
{
    const char *key;
    json_t *entry;
    json_object_foreach (json_object_get(service->file, "networks"), key, entry) {
        json_t *names = names_on(plan, service, entry), *id = id_of(plan, key);
        json_t *prefixed = json_sprintf("%s_%s", member_text(plan->project, "name"), key);
        const json_t *definition = definition_of(plan, key);
        const char *domain = member_text_or(definition, "name", json_string_value(prefixed));
        for (size_t at = 0; at < json_array_size(names); at++) {
            const char *name = json_string_value(json_array_get(names, at));
            const int bytes = (int)strlen(name) - (name[strlen(name) - 1] == '.');
            fprintf(spec, "name=%s %.*s%c", json_string_value(id), bytes, name, 0);
            fprintf(spec, "name=%s %.*s.%s%c", json_string_value(id), bytes, name, domain, 0);
        }
        json_decref(prefixed);
        json_decref(id);
        json_decref(names);
    }
}
