#include "cluster-sim/command/status/status_control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"

enum { WORD_BYTES = ABI_NOTICE_TEXT_BYTES + 1 };

struct task {
    char session[WORD_BYTES], name[WORD_BYTES], state[WORD_BYTES];
    bool overdue, failing, has_counts;
    uint64_t scans, missed, failures;
};

static const struct {
    const char *state, *meaning;
} states[] = {
    {"runs", "runs"},
    {"former", "former: its last change raised an exception, so the version before that runs"},
    {"safe", "safe: its last scan raised an exception"},
    {"stopped", "stopped"},
};

/* The state in words; NULL: it is none. */
static const char *meaning_of(const char *state)
{
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        if (strcmp(state, states[i].state) == 0) {
            return states[i].meaning;
        }
    }
    return NULL;
}

/* Is the notice about a task? */
static bool read_task(const struct world_notice *notice, struct task *task)
{
    static_assert(ABI_NOTICE_TEXT_BYTES == 120, "as the format has it");
    char end, counts[3][19];
    *task = (struct task){.overdue = notice->overdue};
    task->has_counts =
        sscanf(notice->text, "%120s task %120s %18[0-9] %18[0-9] %18[0-9]%*[ ]%120s %c",
               task->session, task->state, counts[0], counts[1], counts[2], task->name, &end) == 6;
    if (task->has_counts) {
        task->scans = strtoull(counts[0], NULL, 10);
        task->missed = strtoull(counts[1], NULL, 10);
        task->failures = strtoull(counts[2], NULL, 10);
    } else if (sscanf(notice->text, "%120s task %120s %120s %c", task->session, task->state,
                      task->name, &end) != 3) {
        return false;
    }
    task->failing = strcmp(task->state, "former") == 0 || strcmp(task->state, "safe") == 0;
    return meaning_of(task->state) != NULL;
}

/* What the notice says of a command that was dropped; NULL: it is about something else. `session`:
 * its name, which ends where the text begins that stands before that. */
static const char *read_dropped(const struct world_notice *notice, char session[WORD_BYTES])
{
    int begin = 0;
    if (sscanf(notice->text, "%120s dropped %n", session, &begin) != 1 || begin == 0) {
        return NULL;
    }
    return notice->text + begin;
}

/* The total of this kind over all sessions. */
static unsigned long count(const struct node_status *host, const char *kind)
{
    unsigned long all = 0;
    for (unsigned i = 0; i < host->notice_count; i++) {
        const char *word = strchr(host->notices[i].text, ' ');
        size_t bytes = strlen(kind);
        char digits[7];
        if (word != NULL && strncmp(word + 1, kind, bytes) == 0 &&
            sscanf(word + 1 + bytes, " %6[0-9]", digits) == 1) {
            all += strtoul(digits, NULL, 10);
        }
    }
    return all;
}

static bool has_more(const struct node_status *host)
{
    return host->notice_count > 0 &&
           strcmp(host->notices[host->notice_count - 1].text, "- more") == 0;
}

/* The text names as many tasks as fit. */
static void add_task(struct condition *condition, const char *heading, const struct task *task)
{
    const size_t used = strlen(condition->text);
    (void)snprintf(condition->text + used, sizeof condition->text - used, "%s %s %s",
                   used == 0 ? heading : ",", task->session, task->name);
}

void status_control_derive(struct node_status *host)
{
    struct condition failing = {0}, overdue = {0};
    struct task task;
    for (unsigned i = 0; i < host->notice_count; i++) {
        if (!read_task(&host->notices[i], &task)) {
            continue;
        }
        if (task.failing) {
            add_task(&failing, "control tasks have raised an exception:", &task);
        }
        if (task.overdue) {
            add_task(&overdue, "control tasks are overdue:", &task);
        }
    }
    host->conditions[CONDITION_TASK_FAILING] = failing;
    host->conditions[CONDITION_TASK_OVERDUE] = overdue;
}

static void print_task(const struct cluster *cluster, const struct task *task)
{
    int width = 26 - (int)strlen(task->session);
    printf("%s %-*s  %s%s\n", task->session, width > 0 ? width : 0, task->name,
           meaning_of(task->state), task->overdue ? "; its next scan is overdue" : "");
    if (task->failing) {
        printf("  which one: %s session show %s %s\n", command_name(), cluster->shown,
               task->session);
    }
}

void status_print_control(const struct cluster *cluster, const struct node_status *host)
{
    struct task task;
    bool first = true;
    for (unsigned i = 0; i < host->notice_count; i++) {
        if (read_task(&host->notices[i], &task)) {
            printf("%s", first ? "\nsession and task             state\n" : "");
            first = false;
            print_task(cluster, &task);
        }
    }
    if (has_more(host)) {
        printf("and more tasks than are listed here\n");
    }
    unsigned long forced = count(host, "forced"), alarms = count(host, "alarms");
    if (forced > 0) {
        printf("forced: %lu value%s\n", forced, forced == 1 ? "" : "s");
    }
    if (alarms > 0) {
        printf("alarms: %lu that nobody has acknowledged\n", alarms);
    }
    for (unsigned i = 0; i < host->notice_count; i++) {
        char session[WORD_BYTES];
        const char *command = read_dropped(&host->notices[i], session);
        if (command != NULL) {
            printf("dropped command, after failed scans or an outage: %s %s\n", session, command);
        }
    }
}

json_t *status_control_json(const struct node_status *host)
{
    struct task task;
    char session[WORD_BYTES];
    json_t *tasks = json_array(), *dropped = json_array();
    for (unsigned i = 0; i < host->notice_count; i++) {
        if (read_task(&host->notices[i], &task)) {
            json_t *object = json_append_object(tasks);
            json_put(object, "session", json_text(task.session, true));
            json_put(object, "name", json_text(task.name, true));
            json_put(object, "state", json_text(task.state, true));
            json_put(object, "overdue", json_boolean(task.overdue));
            json_put(object, "failing", json_boolean(task.failing));
            json_put(object, "scans", json_unsigned(task.scans, task.has_counts));
            json_put(object, "missed", json_unsigned(task.missed, task.has_counts));
            json_put(object, "failures", json_unsigned(task.failures, task.has_counts));
        }
        const char *command = read_dropped(&host->notices[i], session);
        if (command != NULL) {
            json_t *object = json_append_object(dropped);
            json_put(object, "session", json_text(session, true));
            json_put(object, "command", json_text(command, true));
        }
    }
    json_t *control = json_pack("{so sb}", "tasks", tasks, "all", !has_more(host));
    json_put(control, "forced", json_unsigned(count(host, "forced"), true));
    json_put(control, "alarms", json_unsigned(count(host, "alarms"), true));
    json_put(control, "dropped", dropped);
    return control;
}
