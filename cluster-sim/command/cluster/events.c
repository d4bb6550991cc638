/* `eidolon events`: what happened to a cluster and when, merged from all its nodes (event_file.h).
 *
 * It needs no node to run, and of a cluster on one machine no background process. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/base/when.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/status/status_conditions.h"

static const struct command_option since_option = {
    "--since", "WHEN",
    .help = "only events since then: an age such as 90m, 12h or 7d, or a time such as '2026-01-31 "
            "22:00'",
    .fallback = "all that are kept"};

/* --- Since when --- */

static enum outcome take_since(const char *text, uint64_t *since_ms)
{
    struct when since = {.first = 0};
    if (text != NULL && !when_parse(text, time(NULL), &since)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--since takes how long ago, as 90m, 12h or 7d, or a time, as "
                            "2026-01-31 or '2026-01-31 22:00'; not `%s`",
                            text);
    }
    *since_ms = since.first > 0 ? (uint64_t)since.first * 1000 : 0;
    return OUTCOME_OK;
}

/* --- Telling --- */

static void print_table(const struct cluster *cluster, const struct event_list *list)
{
    printf("%-19s  %-7s  %s\n", "time", "level", "what happened");
    for (size_t at = 0; at < list->count; at++) {
        const struct event *event = &list->events[at];
        time_t seconds = (time_t)(event->time_ms / 1000);
        char instant[32] = "unknown";
        struct tm local;
        if (event->time_ms != 0 && localtime_r(&seconds, &local) != NULL) {
            (void)strftime(instant, sizeof instant, "%Y-%m-%d %H:%M:%S", &local);
        }
        printf("%-19s  %-7s  %s\n", instant, event_level_word(event->level),
               status_conditions_expand(cluster, event->sentence, 0));
    }
}

static void print_json(const struct cluster *cluster, const struct event_list *list,
                       const char *const reasons[])
{
    json_t *events = json_array(), *silent = json_array();
    for (size_t at = 0; at < list->count; at++) {
        const struct event *event = &list->events[at];
        json_t *object = json_append_object(events);
        json_put(object, "node", json_integer(event->node));
        json_put(object, "time", json_time(event->time_ms, event->time_ms != 0));
        json_put(object, "level", json_text(event_level_word(event->level), true));
        json_put(object, "kind", json_text(event->kind, true));
        json_put(object, "text",
                 json_text(status_conditions_expand(cluster, event->sentence, 0), true));
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (reasons[node - 1] != NULL) {
            json_append(silent, json_integer(node));
        }
    }
    json_print_document(json_pack("{so so}", "events", events, "silent", silent));
}

/* --- Collecting --- */

static enum outcome collect(const struct cluster *cluster, struct event_list *list,
                            uint64_t since_ms, const char *reasons[COMMAND_NODES_MAX])
{
    unsigned here = node_identity_here();
    if (here != 0) {
        event_list_load(list, here, since_ms);
        return OUTCOME_OK;
    }
    return node_ops(cluster)->list_events(cluster, list, since_ms, reasons);
}

static enum outcome report(const struct cluster *cluster, uint64_t since_ms, bool json)
{
    const char *reasons[COMMAND_NODES_MAX] = {NULL};
    struct event_list list = {.events = NULL};
    enum outcome outcome = collect(cluster, &list, since_ms, reasons);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    event_list_sort(&list);
    if (json) {
        print_json(cluster, &list, reasons);
    } else {
        print_table(cluster, &list);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (reasons[node - 1] != NULL) {
            outcome = outcome_fail(OUTCOME_DEGRADED, "what only node %u knows is missing: %s", node,
                                   reasons[node - 1]);
        }
    }
    event_list_free(&list);
    return outcome;
}

/* DEGRADED: a host does not answer, so what only it knows is missing; said. */
static enum outcome events_command(struct cluster *cluster, const struct arguments *arguments)
{
    uint64_t since_ms = 0;
    TRY(take_since(arguments_option(arguments, &since_option), &since_ms));
    return report(cluster, since_ms, arguments_want_json(arguments));
}

const struct command cmd_events = {
    .name = "events",
    .form = "DIR [OPTIONS]",
    .summary = "list failovers, lost nodes, disk faults and other events",
    .options = {&since_option, &output_option},
    .example = "events demo --since 12h",
    .looks = true,
    .with = events_command,
};
