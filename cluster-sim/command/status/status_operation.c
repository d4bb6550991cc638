#include "cluster-sim/command/status/status_operation.h"

#include <stdio.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/operation.h"

static const char *const ways_back[OPERATION_KINDS] = {
    [OPERATION_MEMBERS] = "or remove what is left over: eidolon node remove DIR NODE\n",
    [OPERATION_SETTINGS] = "to undo it, give that command the earlier values\n",
    [OPERATION_SIZES] = "a world and its disks cannot shrink again\n",
    [OPERATION_NODE] = "to undo it, give that command the earlier values\n",
    [OPERATION_UPGRADE] =
        "or go back, where it began: eidolon upgrade DIR --to DIR/kernel.before\n",
};

void status_operation_derive(const struct cluster *cluster, struct cluster_status *status)
{
    static char steps[2 * OPERATION_WORDS_BYTES];
    const struct agent_operation *record = &status->operation;
    operation_look(cluster, node_settings_reachable(cluster, status), &status->operation);
    const enum operation_kind kind = operation_find_abandoned(record);
    if (kind == OPERATION_KINDS) {
        return;
    }
    const char *words = record->unfinished[kind], *end = strstr(words, " DIR");
    struct condition *condition =
        &status->nodes[cluster_first_node(cluster)].conditions[CONDITION_OPERATION_ABANDONED];
    (void)snprintf(condition->text, sizeof condition->text,
                   "`%.*s` is unfinished, and its command no longer runs",
                   end != NULL ? (int)(end - words) : (int)sizeof record->verb, words);
    (void)snprintf(steps, sizeof steps, "finish it: eidolon %s\n%s", words, ways_back[kind]);
    condition->first_step = steps;
}

void status_operation_print(const struct cluster_status *status)
{
    if (status->operation.holder != 0) {
        printf("in progress: `%s`, on %s\n", status->operation.verb, status->operation.machine);
    }
}

json_t *status_operation_json(const struct cluster_status *status)
{
    const struct agent_operation *record = &status->operation;
    const bool is_running = record->holder != 0;
    json_t *unfinished = json_array();
    for (unsigned kind = 0; kind < OPERATION_KINDS; kind++) {
        if (record->unfinished[kind][0] != '\0') {
            json_append(unfinished, json_text(record->unfinished[kind], true));
        }
    }
    if (!is_running && json_array_size(unfinished) == 0) {
        json_decref(unfinished);
        return json_null();
    }
    json_t *object = json_object();
    json_put(object, "running", json_text(record->verb, is_running));
    json_put(object, "machine", json_text(record->machine, is_running));
    json_put(object, "unfinished", unfinished);
    return object;
}
