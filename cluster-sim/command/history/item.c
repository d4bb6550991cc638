#include "cluster-sim/command/history/item.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/rootfs/salvage.h"

/* Send the request `verb` for `path`. *items: how many the world's reply lists. */
static enum outcome ask(const struct cluster *cluster, const char *verb, const char *path,
                        enum status *status, uint64_t *items)
{
    static struct remote remote;
    static struct remote_item item;
    bool over = false;
    TRY(remote_open(&remote, cluster, "get"));
    enum outcome outcome = remote_ask(&remote, verb, path);
    for (*items = 0; outcome == OUTCOME_OK && !over && *items < 2; *items += !over) {
        outcome = remote_take(&remote, &item, &over, status);
    }
    remote_close(&remote);
    return outcome;
}

static enum outcome check_free(const struct cluster *cluster, const char *to)
{
    enum status status = STATUS_OK;
    uint64_t items;
    enum outcome outcome = ask(cluster, "list", to, &status, &items);
    if (outcome != OUTCOME_OK || status == STATUS_NOT_FOUND ||
        (status == STATUS_OK && items == 0)) {
        return outcome;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s%s is taken, and the present stays as it is; give --to another name, "
                        "or move that away first",
                        remote_top(cluster), to);
}

static enum outcome carry_by_path(const struct item_transfer *transfer, item_carrier *carry_object)
{
    enum status status = STATUS_OK;
    uint64_t items;
    TRY(ask(transfer->then, "look", transfer->from, &status, &items));
    if (status == STATUS_NOT_FOUND || status == STATUS_NOT_FOLDER) {
        return outcome_fail(
            OUTCOME_FAILED, "%s%s was not there at that restore point; others: %s history %s",
            remote_top(transfer->now), transfer->from, command_name(), transfer->now->shown);
    }
    return remote_is_system(transfer->now) ? item_carry_files(transfer) : carry_object(transfer);
}

static enum outcome carry(const struct item_transfer *transfer, item_carrier *carry_object)
{
    bool is_left = true;
    if (remote_is_system(transfer->now)) {
        TRY(item_carry_python(transfer, &is_left));
    }
    if (is_left) {
        TRY(carry_by_path(transfer, carry_object));
    }
    printf("%s%s of then is %s%s now\n", remote_top(transfer->now), transfer->from,
           remote_top(transfer->now), transfer->to);
    return OUTCOME_OK;
}

/* *is_left: the restore point can run, so nothing was done. */
static enum outcome carry_from_disks(struct cluster *cluster, uint64_t point, const char *from,
                                     const char *to, bool *is_left)
{
    struct salvage files = {
        .cluster = cluster, .what = "get", .point = point, .from = from, .to = to};
    struct salvage_survey then = {.can_run = false};
    enum outcome outcome = salvage_survey(cluster, "get", point, &then);
    *is_left = outcome == OUTCOME_OK && then.can_run;
    if (outcome != OUTCOME_OK || then.can_run) {
        return outcome;
    }
    progress("the world had crashed or hung then, so only files are read, and no objects");
    outcome = salvage_read(&files);
    outcome = outcome == OUTCOME_OK ? salvage_send(&files) : outcome;
    salvage_close(&files);
    if (outcome == OUTCOME_OK) {
        printf("/%s of then is /%s now\n", from, to);
    }
    return outcome == OUTCOME_OK && files.damage_count > 0 ? OUTCOME_DEGRADED : outcome;
}

static bool is_plain_path(const char *path)
{
    for (const char *name = path;; name++) {
        size_t bytes = strcspn(name, "/");
        if (bytes <= 2 && strspn(name, ".") >= bytes) {
            return false;
        }
        name += bytes;
        if (*name == 0) {
            return true;
        }
    }
}

static enum outcome take_names(const struct arguments *arguments, char from[REMOTE_NAME_BYTES_MAX],
                               char to[REMOTE_NAME_BYTES_MAX])
{
    if (arguments_word(arguments, 2) != NULL) {
        return outcome_fail(OUTCOME_USAGE, "--to names a place in the world, PATH one on this "
                                           "machine: give one of them");
    }
    TRY(transfer_name(arguments_word(arguments, 1), from));
    TRY(transfer_name(arguments_option(arguments, &get_to_option), to));
    if (!is_plain_path(from) || !is_plain_path(to)) {
        return outcome_fail(OUTCOME_USAGE,
                            "with --to both are paths below the top, without `.` and `..`; all of "
                            "the world goes back by: %s rewind DIR MOMENT",
                            command_name());
    }
    return OUTCOME_OK;
}

enum outcome item_recover(struct cluster *cluster, const struct arguments *arguments,
                          item_carrier *carry_object)
{
    static struct copy copy;
    char from[REMOTE_NAME_BYTES_MAX] = "", to[REMOTE_NAME_BYTES_MAX] = "", which[PAST_TEXT_BYTES];
    struct restore_point point;
    bool into_world = arguments_has(arguments, &get_to_option);
    if (!arguments_has(arguments, &get_at_option)) {
        return into_world ? outcome_fail(OUTCOME_USAGE, "--to brings back what was there at a "
                                                        "restore point: it goes with --at MOMENT")
                          : transfer_get(cluster, arguments, 0);
    }
    TRY(into_world ? take_names(arguments, from, to)
                   : transfer_name(arguments_word(arguments, 1), from));
    TRY(history_find(cluster, "get", arguments_option(arguments, &get_at_option), &point));
    if (into_world) {
        TRY(check_free(cluster, to));
    }
    progress("reading %s", restore_point_text(&point, which));
    enum outcome outcome;
    if (remote_is_system(cluster)) {
        bool is_left = false;
        outcome = into_world ? carry_from_disks(cluster, point.number, from, to, &is_left)
                             : transfer_get(cluster, arguments, point.number);
        if (!is_left) {
            return outcome;
        }
    }
    const struct item_transfer transfer = {.then = &copy.cluster,
                                           .now = cluster,
                                           .from = from,
                                           .to = to,
                                           .is_absolute = arguments_word(arguments, 1)[0] == '/'};
    for (;;) {
        outcome = copy_open(&copy, cluster, &point);
        if (outcome == OUTCOME_OK) {
            outcome = into_world ? carry(&transfer, carry_object)
                                 : transfer_get(&copy.cluster, arguments, 0);
        }
        const bool is_damaged = outcome != OUTCOME_OK && copy_met_damage(&copy, cluster);
        copy_close(&copy);
        if (outcome == OUTCOME_OK && copy.has_loss) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "what was read may be incomplete: the restore "
                                "point has zeros in place of the pages named above");
        }
        if (!is_damaged) {
            return outcome;
        }
        copy.is_whole = !copy_has_next_disk(&copy, cluster, &point);
        progress("the disk of node %u has it damaged, or cannot be read; %s", copy.node,
                 copy.is_whole ? "copying the restore point from all disks"
                               : "trying the next one");
    }
}
