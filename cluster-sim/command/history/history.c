#include "cluster-sim/command/history/history.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/disk/boot_config.h"

static struct past past;
static struct cluster_status status;
static struct background_call call;

/* --- The list --- */

static double mib(uint64_t bytes)
{
    return (double)bytes / (1 << 20);
}

static bool has_sizes(void)
{
    return past.is_measured && !past.is_counting;
}

static void print_row(const struct cluster *cluster, const struct restore_point *point)
{
    char when[TIMESTAMP_BYTES], takes[32] = "-", disks[48] = "";
    const char *label = restore_point_label(point);
    if (has_sizes()) {
        (void)snprintf(takes, sizeof takes, "%.1f MiB", mib(point->bytes));
    }
    if (point->is_damaged || (past.is_measured && point->disks < cluster_quorum(cluster))) {
        (void)snprintf(disks, sizeof disks, "  (%son %u of %u disks)",
                       point->is_damaged ? "damaged; readable " : "", point->disks,
                       cluster_size(cluster));
    }
    printf("%6llu  %-36s  %10s%s%s%s\n", (unsigned long long)point->number,
           timestamp_text(point->time_ms / 1000, when), takes, *label != 0 ? "  " : "", label,
           disks);
}

static void print_notes(const struct cluster *cluster)
{
    char when[TIMESTAMP_BYTES];
    if (has_sizes() && past.count > 0) {
        printf("they take %.1f of the %.0f MiB that each disk has for them\n", mib(past.bytes),
               mib(past.bytes_max));
    }
    if (past.short_ms != 0) {
        printf("the disks are small for this world: restore points were dropped for room, last on "
               "%s\nwhich ones: %s events %s; more room: %s resize %s --disk %u\n",
               timestamp_text(past.short_ms / 1000, when), command_name(), cluster->shown,
               command_name(), cluster->shown, sizes_next_disk_mib(cluster));
    }
}

static void print_table(const struct cluster *cluster)
{
    const char *command = command_name(), *directory = cluster->shown;
    if (past.count == 0) {
        printf("no restore point yet: they are taken automatically while the world changes; to "
               "take one now: %s history keep %s NAME\n",
               command, directory);
        print_notes(cluster);
        return;
    }
    printf("%6s  %-36s  %10s  %s\n", "number", "time", "takes", "name");
    for (unsigned at = 0; at < past.count; at++) {
        print_row(cluster, &past.points[at]);
    }
    printf("\n");
    print_notes(cluster);
    unsigned long long last = past.points[past.count - 1].number;
    const char *item = cluster->world_program == BOOT_WORLD_LINUX ? "/PATH" : "OBJECT";
    printf("all of the world back: %s rewind %s %llu\n", command, directory, last);
    printf("one file back: %s get %s %s --at %llu --to %s\n", command, directory, item, last, item);
}

static void print_json(void)
{
    json_t *points = json_array();
    for (unsigned at = 0; at < past.count; at++) {
        const struct restore_point *point = &past.points[at];
        json_t *row = json_append_object(points);
        json_put(row, "number", json_unsigned(point->number, true));
        json_put(row, "time", json_time(point->time_ms, true));
        json_put(row, "kind", json_text(moment_kind_word(point->kind), true));
        json_put(row, "name", json_text(point->name, point->kind == MOMENT_NAMED));
        json_put(row, "bytes", json_unsigned(point->bytes, has_sizes()));
        json_put(row, "disks", json_unsigned(point->disks, past.is_measured));
        json_put(row, "damaged", past.is_measured ? json_boolean(point->is_damaged) : json_null());
    }
    json_t *history = json_pack("{so}", "moments", points);
    json_put(history, "bytes", json_unsigned(past.bytes, has_sizes()));
    json_put(history, "bytes_max", json_unsigned(past.bytes_max, past.is_measured));
    json_put(history, "short_of_room", json_time(past.short_ms, past.short_ms != 0));
    json_put(history, "older_node", json_null());
    json_print_document(history);
}

static enum outcome history_list(struct cluster *cluster, const struct arguments *arguments)
{
    uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_COUNT_MS;
    TRY(nodes_list(cluster, "history", &past));
    while (past.is_counting && clock_ms() < deadline_ms) {
        sleep_ms(COMMAND_BACKUP_ASK_MS);
        TRY(nodes_list(cluster, "history", &past));
    }
    if (arguments_want_json(arguments)) {
        print_json();
    } else {
        print_table(cluster);
    }
    return OUTCOME_OK;
}

/* --- One of them --- */

static enum outcome fail_missing(const struct cluster *cluster, const char *text, bool is_time)
{
    char oldest[PAST_TEXT_BYTES];
    if (past.count == 0) {
        return outcome_fail(OUTCOME_NOT_FOUND, "%s has no restore point yet; see: %s history %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    if (is_time) {
        return outcome_fail(
            OUTCOME_NOT_FOUND,
            "no restore point is as old as `%s`: the oldest is %s; all: %s history %s", text,
            restore_point_text(&past.points[0], oldest), command_name(), cluster->shown);
    }
    return outcome_fail(OUTCOME_NOT_FOUND,
                        "%s has no restore point `%s`; those that it has: %s history %s",
                        cluster->shown, text, command_name(), cluster->shown);
}

enum outcome history_find(const struct cluster *cluster, const char *what, const char *text,
                          struct restore_point *point)
{
    const struct restore_point *found;
    past.count = 0; /* check the syntax before asking a node */
    if (past_find(&past, text, time(NULL), &found) == STATUS_INVALID) {
        return outcome_fail(
            OUTCOME_USAGE,
            "a restore point is a number or a name of `%s history %s`; last; how long ago, as 10m, "
            "2h or 1d; or a time, as 14:30 or '2026-01-31 14:30'; not `%s`",
            command_name(), cluster->shown, text);
    }
    TRY(nodes_list(cluster, what, &past));
    enum status result = past_find(&past, text, time(NULL), &found);
    if (result != STATUS_OK) {
        return fail_missing(cluster, text, result == STATUS_EMPTY);
    }
    *point = *found;
    return OUTCOME_OK;
}

void history_begin(const struct cluster *cluster)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    if (cluster->world_program != BOOT_WORLD_LINUX || access("isolated", F_OK) == 0) {
        return; /* the latter is the command's own, and gone soon */
    }
    status_collect(cluster, &status);
    if (nodes_look(cluster, &status, &past) == STATUS_OK && past.count == 0) {
        (void)snprintf(line, sizeof line, "moments keep %llu +", nodes_generate_token());
        enum status result = nodes_change(cluster, line, &call);
        (void)result;
    }
}

unsigned history_keep_undo(const struct cluster *cluster, const char *what)
{
    unsigned number = 0;
    const enum status result = nodes_keep_undo(cluster, &call, &number);
    if (result == STATUS_OK) {
        progress("the world as it is now is kept as restore point %u", number);
        return number;
    }
    progress("no restore point is kept before this %s, so `rewind` cannot undo it: %s", what,
             nodes_reason(&call));
    return 0;
}

void history_keep_upgrade_undo(const struct cluster *cluster)
{
    const unsigned number = history_keep_undo(cluster, "upgrade");
    if (number == 0) {
        return;
    }
    FILE *file = fopen(UPGRADE_POINTS_FILE, "ae");
    const bool is_written = file != NULL && fprintf(file, "%u\n", number) > 0;
    if (file == NULL || fclose(file) != 0 || !is_written) {
        progress("warning: a rewind to it would update the world's code, as %s/" UPGRADE_POINTS_FILE
                 " cannot be written: %s",
                 cluster->shown, strerror(errno));
    }
}

bool history_is_upgrade_undo(uint64_t number)
{
    FILE *file = fopen(UPGRADE_POINTS_FILE, "re");
    unsigned noted = 0;
    if (file == NULL) {
        return false;
    }
    while (noted != number && fscanf(file, "%9u", &noted) == 1) {
    }
    (void)fclose(file);
    return noted == number;
}

static enum outcome history_keep(struct cluster *cluster, const struct arguments *arguments)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    const char *name = arguments_word(arguments, 1);
    unsigned number;
    if (!past_is_name(name)) {
        return outcome_fail(OUTCOME_USAGE,
                            "a restore point's name is a letter, then up to %d letters, digits, "
                            "`.`, `_` and `-`, and neither `last` nor `yesterday`; not `%s`",
                            MOMENT_NAME_BYTES - 2, name);
    }
    TRY(nodes_await_leader(cluster, "history keep", &status));
    (void)snprintf(line, sizeof line, "moments keep %llu %s", nodes_generate_token(), name);
    enum status result = nodes_change(cluster, line, &call);
    if (result != STATUS_OK) {
        return nodes_fail(cluster, "history keep", result, &call);
    }
    if (sscanf(call.text, "kept 1 number %u", &number) == 1) {
        printf("the present is kept as restore point %u, %s\n", number, name);
    }
    return OUTCOME_OK;
}

static enum outcome history_drop(struct cluster *cluster, const struct arguments *arguments)
{
    char line[MANAGEMENT_LINE_BYTES_MAX], which[PAST_TEXT_BYTES];
    struct restore_point point = {.number = 0};
    const char *text = arguments_word(arguments, 1);
    uint64_t number;
    /* Deletion is irreversible, so it takes a name or a number, not a time. */
    if (!past_is_name(text) && !parse_number(text, 0, UINT64_MAX, &number)) {
        return outcome_fail(
            OUTCOME_USAGE,
            "a restore point is dropped by its number or its name, not by `%s`; see: %s history %s",
            text, command_name(), cluster->shown);
    }
    TRY(nodes_await_leader(cluster, "history drop", &status));
    TRY(history_find(cluster, "history drop", text, &point));
    (void)snprintf(line, sizeof line, "moments drop %llu", (unsigned long long)point.number);
    enum status result = nodes_change(cluster, line, &call);
    if (result != STATUS_OK) {
        return nodes_fail(cluster, "history drop", result, &call);
    }
    printf("dropped: %s\n", restore_point_text(&point, which));
    return OUTCOME_OK;
}

const struct command cmd_history_keep = {
    .name = "history keep",
    .form = "DIR NAME",
    .summary = "take a named restore point",
    .details = "It is kept until `history drop` deletes it, or the world needs its disk space. It "
               "is refused if the disks are too full for it.",
    .example = "history keep demo before-update",
    .with = history_keep,
};

const struct command cmd_history_drop = {
    .name = "history drop",
    .form = "DIR MOMENT",
    .summary = "delete a restore point",
    .details = "MOMENT is its number or name in the output of `history`. Dropping a lost one "
               "acknowledges the loss.",
    .example = "history drop demo before-update",
    .with = history_drop,
};

const struct command cmd_history = {
    .name = "history",
    .form = "DIR [OPTIONS]",
    .summary = "list the restore points",
    .details = "While the world changes, one is taken every ten minutes (see `history "
               "retention`), and before each `rewind` and `upgrade`. The JSON calls them "
               "`moments`. They are on the nodes' disks, so they do not replace a backup.",
    .options = {&output_option},
    .example = "history demo",
    .with = history_list,
};
