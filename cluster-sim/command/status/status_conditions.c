#include "cluster-sim/command/status/status_conditions.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/status/status_control.h"
#include "cluster-sim/command/status/status_health.h"

enum { ADVICE_BYTES = 2048, EXPANDED_BYTES = 8 * PATH_MAX };

/* --- Deriving --- */

__attribute__((format(printf, 3, 4))) static struct condition *
add(struct node_status *node, enum condition_kind kind, const char *format, ...)
{
    struct condition *condition = &node->conditions[kind];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(condition->text, sizeof condition->text, format, arguments);
    va_end(arguments);
    return condition;
}

unsigned status_conditions_failed_alarms(const struct node_status *host, const char **last)
{
    for (unsigned at = 0; at < host->notice_count; at++) {
        const char *text = host->notices[at].text;
        unsigned count = 0;
        int end = 0;
        if (sscanf(text, CONDITION_ALARMS_NOTICE "%9u %n", &count, &end) == 1) {
            *last = text + end;
            return count;
        }
    }
    return 0;
}

static void derive_from_world(struct node_status *node)
{
    const struct world_health *health = &node->health;
    char when[TIMESTAMP_BYTES];
    const char *last_alarm = "";
    const unsigned failed_alarms = status_conditions_failed_alarms(node, &last_alarm);
    if (failed_alarms > 0) {
        add(node, CONDITION_ALARM_FAILED, "alarms have failed: %u, of which the last is %s",
            failed_alarms, last_alarm);
    }
    if (health->stalled_ms >= STATUS_HANGS_MS) {
        add(node, CONDITION_WORLD_HANGS,
            "the world hangs: no program has run for %" PRIu64 " s of computing",
            health->stalled_ms / 1000);
    }
    if (health->exhausted[0] != 0) {
        add(node, CONDITION_WORLD_EXHAUSTED, "the world has run out of: %s", health->exhausted);
    }
    if (health->objects_upgrading) {
        struct condition *moving =
            add(node, CONDITION_OBJECTS_LOST,
                "the world's Python is being upgraded, and its objects are not back yet (%s)",
                timestamp_text(health->objects_lost_ms / 1000, when));
        moving->number = health->objects_point;
        moving->first_step = "if that was interrupted, finish it: eidolon object upgrade DIR\n";
    } else if (health->objects_lost_ms != 0) {
        struct condition *lost = add(node, CONDITION_OBJECTS_LOST,
                                     "the world's Python has ended, and its objects are gone (%s)",
                                     timestamp_text(health->objects_lost_ms / 1000, when));
        lost->number = health->objects_point;
        lost->first_step = lost->number != 0 ? "bring them all back, and leave files as they are: "
                                               "eidolon object restore DIR NUMBER\n"
                                             : "no restore point was kept then; `object restore` "
                                               "takes an earlier one: eidolon history DIR\n";
    } else if (health->servers_lost_ms != 0) {
        struct condition *lost =
            add(node, CONDITION_OBJECTS_LOST, "a server has ended without saving its objects (%s)",
                timestamp_text(health->servers_lost_ms / 1000, when));
        lost->number = health->servers_point;
        lost->first_step = lost->number != 0 ? "roll the world back, so that it saves them: "
                                               "eidolon rewind DIR NUMBER\n"
                                             : "no restore point was kept then; an earlier one has "
                                               "them: eidolon history DIR\n";
    }
    if (health->damaged_ms != 0) {
        add(node, CONDITION_WORLD_DAMAGED,
            "the world may be damaged: a system call was abandoned half done (%s)",
            timestamp_text(health->damaged_ms / 1000, when));
    }
}

static void derive(struct cluster_status *status, unsigned number)
{
    struct node_status *node = &status->nodes[number];
    if (number == status->host) {
        derive_from_world(node);
        status_control_derive(node);
    }
    if (number == status->leader && node->past.lost_points > 0) {
        struct condition *lost =
            add(node, CONDITION_POINTS_LOST,
                "named or undo restore points are lost: %u, of which the oldest is number %u",
                node->past.lost_points, node->past.oldest_lost);
        lost->number = node->past.oldest_lost;
    }
    if (number == status->leader && node->past.cold_point != 0) {
        struct condition *cold =
            add(node, CONDITION_COLD_REBOOT,
                "a cold reboot is unfinished: only restore point %u has all files and objects",
                node->past.cold_point);
        cold->number = node->past.cold_point;
    }
    if (host_space_level(&node->space) != HOST_HAS_SPACE) {
        char text[CONDITION_TEXT_BYTES];
        const enum condition_kind kind = host_space_describe(&node->space, number, text);
        add(node, kind, "%s", text);
    }
    const struct confinement_gaps gaps = node->unconfined;
    if (gaps.is_root || gaps.lacks_seccomp) {
        add(node, CONDITION_UNCONFINED, "QEMU of node %u runs%s%s", number,
            gaps.is_root ? " as root" : "", gaps.lacks_seccomp ? " without seccomp" : "");
    }
    if (node->kernel.is_trial) {
        add(node, CONDITION_KERNEL_TRIAL,
            "node %u runs a new kernel on trial, and falls back unless `upgrade` confirms it",
            number);
    } else if (node->kernel.failed[0] != 0) {
        struct condition *failed = add(node, CONDITION_KERNEL_FAILED,
                                       "node %u fell back from the kernel %s to its previous one",
                                       number, node->kernel.failed);
        failed->number = number;
    }
    if (node->store.damaged > 0) {
        add(node, CONDITION_BLOCKS_LOST,
            "node %u found damaged blocks that it could not repair: %" PRIu64, number,
            node->store.damaged);
    }
}

static bool has_any(const struct cluster_status *status, bool degrades)
{
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
            if (status->nodes[node].conditions[kind].text[0] != 0 &&
                condition_types[kind].degrades == degrades) {
                return true;
            }
        }
    }
    return false;
}

void status_conditions_judge(struct cluster_status *status)
{
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        derive(status, node);
    }
    if (status->state == CLUSTER_OK && has_any(status, true)) {
        status->state = CLUSTER_DEGRADED;
    }
}

/* --- Printing --- */

/* Does `word` stand at `at` of `text`, after a space? */
static bool is_word(const char *text, const char *at, const char *word)
{
    const size_t bytes = strlen(word);
    return at >= text + 2 && at[-1] == ' ' && strncmp(at, word, bytes) == 0 &&
           strchr(" ;/\n", at[bytes]) != NULL;
}

const char *status_conditions_expand(const struct cluster *cluster, const char *text,
                                     uint64_t number)
{
    static char expanded[EXPANDED_BYTES];
    char digits[24];
    size_t used = 0;
    bool in_command = false;
    (void)snprintf(digits, sizeof digits, "%" PRIu64, number);
    expanded[0] = 0;
    for (const char *at = text; *at != 0 && used < sizeof expanded;) {
        const char letter[2] = {*at, 0}, *piece = letter;
        if (is_word(text, at, "eidolon") && strchr(":;", at[-2]) != NULL) {
            piece = command_name();
            in_command = true;
        } else if (in_command && is_word(text, at, "DIR")) {
            piece = cluster->shown;
        } else if (number != 0 && is_word(text, at, "NUMBER")) {
            piece = digits;
        }
        used += (size_t)snprintf(expanded + used, sizeof expanded - used, "%s", piece);
        at += piece == letter ? 1 : strcspn(at, " ;/\n");
    }
    return expanded;
}

static const char *advice_of(const struct cluster *cluster, enum condition_kind kind,
                             const struct condition *condition)
{
    char advice[ADVICE_BYTES];
    (void)snprintf(advice, sizeof advice, "%s%s",
                   condition->first_step != NULL ? condition->first_step : "",
                   condition_types[kind].advice);
    return status_conditions_expand(cluster, advice, condition->number);
}

/* A line for each node that has it, then the advice. */
static void print_kind(const struct cluster *cluster, const struct cluster_status *status,
                       enum condition_kind kind)
{
    const struct condition *last = NULL;
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].conditions[kind].text[0] != 0) {
            last = &status->nodes[node].conditions[kind];
            printf("  %s\n", last->text);
        }
    }
    for (const char *line = last != NULL ? advice_of(cluster, kind, last) : ""; *line != 0;) {
        const size_t bytes = strcspn(line, "\n");
        printf("    %.*s\n", (int)bytes, line);
        line += bytes + (line[bytes] == '\n');
    }
}

static void print_group(const struct cluster *cluster, const struct cluster_status *status,
                        bool degrades)
{
    for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
        if (condition_types[kind].degrades == degrades) {
            print_kind(cluster, status, kind);
        }
    }
}

void status_conditions_print(const struct cluster *cluster, const struct cluster_status *status)
{
    print_group(cluster, status, true);
    if (has_any(status, false)) {
        printf("warnings:\n");
        print_group(cluster, status, false);
    }
}

json_t *status_conditions_json(const struct cluster *cluster, const struct cluster_status *status)
{
    json_t *conditions = json_array();
    for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
        const struct condition_type *type = &condition_types[kind];
        FOR_EACH_NODE (node, cluster->members) {
            const struct condition *condition = &status->nodes[node].conditions[kind];
            if (condition->text[0] == 0) {
                continue;
            }
            json_t *object = json_pack("{ss si sb}", "kind", type->name, "node", (int)node,
                                       "degrades", type->degrades);
            json_put(object, "text", json_text(condition->text, true));
            json_put(object, "advice", json_text(advice_of(cluster, kind, condition), true));
            json_append(conditions, object);
        }
    }
    return conditions;
}
