#include "cluster-sim/command/compose/file/dependencies.h"

#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/networks.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

struct graph {
    const struct item *definitions;
    json_t *services, *ordered;
    const char *path[PROJECT_SERVICES_MAX]; /* the services being visited; none is there twice */
    size_t depth;
};

static void visit(struct graph *graph, const char *name);

static json_t *current(const struct graph *graph, const char *member)
{
    return json_object_get(json_object_get(graph->services, graph->path[graph->depth - 1]), member);
}

static bool check_no_cycle(const struct graph *graph, const struct item *item, const char *name)
{
    const char *cycle = NULL;
    for (size_t index = 0; index < graph->depth; index++) {
        if (cycle != NULL) {
            cycle = reader_format(item->reader, "%.600s -> %s", cycle, graph->path[index]);
        } else if (strcmp(graph->path[index], name) == 0) {
            cycle = name;
        }
    }
    if (cycle != NULL) {
        item_error(item, "dependency cycle: %s -> %s; remove one of these dependencies", cycle,
                   name);
    }
    return cycle == NULL;
}

static json_t *new_dependency(bool restart)
{
    return json_pack("{ss sb sb}", "condition", "service_started", "required", true, "restart",
                     restart);
}

/* Takes `dependency`. An earlier one on the same service stays. */
static void depend(struct graph *graph, const struct item *item, const char *name,
                   json_t *dependency)
{
    json_t *depends_on = current(graph, "depends_on");
    if (json_object_get(graph->services, name) != NULL) {
        if (json_object_get(depends_on, name) == NULL && check_no_cycle(graph, item, name)) {
            json_object_set(depends_on, name, dependency);
            visit(graph, name);
        }
    } else if (item_get(graph->definitions, name) == NULL) {
        item_error(item, "the service \"%.128s\" is not defined; check its name", name);
    } else if (member_flag(dependency, "required")) {
        item_error(
            item,
            "the service \"%.128s\" is not enabled; enable its profile, or set \"required: false\"",
            name);
    } else {
        item_notice(item, "ignored: the service is not enabled");
    }
    json_decref(dependency);
}

static void read_dependency(struct graph *graph, const struct item *item)
{
    static const struct key keys[] = {
        {"condition",
         .choices = "service_started, service_healthy, service_completed_successfully"},
        {"required", .value = value_boolean},
        {"restart", .value = value_boolean},
        {0},
    };
    json_t *dependency = new_dependency(false);
    keys_read(item, keys, dependency);
    depend(graph, item, item->key, dependency);
}

static void read_link(struct graph *graph, const struct item *item)
{
    char *rest = value_copy(item);
    const char *name = strsep(&rest, ":");
    depend(graph, item, name, new_dependency(true));
    if (rest != NULL && strcmp(rest, name) != 0) {
        struct item alias = *item;
        alias.text = rest;
        networks_parse_alias(&alias, json_object_get(graph->services, name));
    }
}

static void read_volumes_from(struct graph *graph, const struct item *item)
{
    char *mode = value_copy(item);
    const char *name = strsep(&mode, ":");
    if (mode != NULL && !text_is_among(mode, "ro, rw")) {
        value_invalid(item, "SERVICE or SERVICE:ro, with a service of this project");
        return;
    }
    depend(graph, item, name, new_dependency(false));
    const bool read_only = mode != NULL && strcmp(mode, "ro") == 0;
    array_add_unique(current(graph, "volumes_from"),
                     json_pack("{ss sb}", "service", name, "read_only", read_only));
}

static void read_all(struct graph *graph, const struct item *entries, enum item_kind kind,
                     void (*read)(struct graph *, const struct item *))
{
    if (entries == NULL || entries->kind == ITEM_NULL || !value_expect(entries, kind)) {
        return;
    }
    for (const struct item *item = item_first(entries); item != NULL; item = item_next(item)) {
        if (kind == ITEM_MAPPING || value_expect(item, ITEM_SCALAR)) {
            read(graph, item);
        }
    }
}

static void visit(struct graph *graph, const char *name)
{
    if (json_object_get(graph->ordered, name) != NULL) {
        return;
    }
    const struct item *definition = item_get(graph->definitions, name);
    graph->path[graph->depth++] = name;
    read_all(graph, item_get(definition, "depends_on"), ITEM_MAPPING, read_dependency);
    read_all(graph, item_get(definition, "links"), ITEM_LIST, read_link);
    read_all(graph, item_get(definition, "volumes_from"), ITEM_LIST, read_volumes_from);
    graph->depth--;
    json_object_set(graph->ordered, name, json_object_get(graph->services, name));
}

json_t *dependencies_resolve(const struct item *definitions, json_t *services)
{
    struct graph graph = {
        .definitions = definitions, .services = services, .ordered = json_object()};
    for (void *at = json_object_iter(services); at != NULL;
         at = json_object_iter_next(services, at)) {
        visit(&graph, json_object_iter_key(at));
    }
    return graph.ordered;
}
