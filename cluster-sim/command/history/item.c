#include "cluster-sim/command/history/item.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/rootfs/salvage.h"

/* *items: how many the world lists at `path`, up to 2. */
static enum outcome list(const struct cluster *cluster, const char *path, enum status *status,
                         uint64_t *items)
{
    static struct remote remote;
    static struct remote_item item;
    bool over = false;
    TRY(remote_open(&remote, cluster, "get"));
    enum outcome outcome = remote_ask(&remote, "list", path);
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
    enum outcome outcome = list(cluster, to, &status, &items);
    if (outcome != OUTCOME_OK || status == STATUS_NOT_FOUND ||
        (status == STATUS_OK && items == 0)) {
        return outcome;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "/%s is taken, and the present stays as it is; give --to another name, "
                        "or move that away first",
                        to);
}

static enum outcome carry_files(const struct item_transfer *transfer)
{
    TRY(copy_turn_to(transfer->now));
    const enum outcome outcome = salvage_copy(transfer->files, transfer->from, transfer->to);
    if (outcome != OUTCOME_OK && transfer->files->was_sent) {
        progress("whole files that have come stay in /%s; remove that before you try again",
                 transfer->to);
    }
    return outcome;
}

static enum outcome carry_from_copy(const struct item_transfer *transfer)
{
    bool is_left;
    TRY(item_carry_python(transfer, &is_left));
    return is_left ? carry_files(transfer) : OUTCOME_OK;
}

/* Is its first name one of SYSTEM in objects/python/root/nodes.py, which `root` does not show? */
static bool is_of_system(const char *path)
{
    char name[16];
    (void)snprintf(name, sizeof name, "/%.*s/", (int)strcspn(path, "/"), path);
    return strstr("/bin/boot/dev/etc/home/lib32/lib64/libx32/media/mnt/opt/proc/root/run/sbin/"
                  "srv/sys/tmp/usr/var/",
                  name) != NULL;
}

/* *is_left: only the Python of that restore point knows what the item is, and nothing was done. */
static enum outcome carry_from_disks(const struct item_transfer *transfer, bool *is_left)
{
    struct salvage_survey then = {.path = transfer->from};
    TRY(salvage_survey(transfer->files->cluster, "get", transfer->files->point, &then));
    if (!then.can_run) {
        progress("the world had crashed or hung then, so only files are read, and no objects");
        return carry_files(transfer);
    }
    /* `lib` is the system's in some worlds only. As a target, Coming.finish takes it either way. */
    const bool may_be_hidden = is_of_system(transfer->from) ||
                               strncmp(transfer->from, "lib/", 4) == 0 ||
                               strcmp(transfer->from, "lib") == 0;
    const bool is_file =
        then.mode != 0 && !S_ISDIR(then.mode) && (transfer->is_absolute || !may_be_hidden);
    *is_left = then.has_marks || (then.may_hide_objects && !is_file);
    return *is_left ? OUTCOME_OK : carry_files(transfer);
}

static enum outcome report(const struct item_transfer *transfer, bool has_loss)
{
    if (transfer->to[0] != 0) {
        printf("/%s of then is /%s now\n", transfer->from, transfer->to);
    }
    return has_loss || transfer->files->damage_count > 0
               ? outcome_fail(OUTCOME_DEGRADED, "what was read may be incomplete: what is named "
                                                "above is missing, or has zeros in its place")
               : OUTCOME_OK;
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

enum outcome item_run_get(struct cluster *cluster, const struct arguments *arguments)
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
    TRY(into_world ? micropython_refuse(cluster, "get --to") : OUTCOME_OK);
    TRY(history_find(cluster, "get", arguments_option(arguments, &get_at_option), &point));
    if (into_world) {
        TRY(check_free(cluster, to));
    }
    progress("reading %s", restore_point_text(&point, which));
    struct salvage files = {.cluster = cluster, .what = "get", .point = point.number};
    struct item_transfer transfer = {.now = cluster,
                                     .from = from,
                                     .to = to,
                                     .arguments = arguments,
                                     .is_absolute = arguments_word(arguments, 1)[0] == '/',
                                     .files = &files};
    if (remote_is_system(cluster)) {
        bool is_left = false;
        if (!into_world) {
            return transfer_get(cluster, arguments, point.number);
        }
        TRY(carry_from_disks(&transfer, &is_left));
        if (!is_left) {
            return report(&transfer, false);
        }
    }
    transfer.then = &copy.cluster;
    for (;;) {
        enum outcome outcome = copy_open(&copy, cluster, &point);
        if (outcome == OUTCOME_OK) {
            outcome =
                into_world ? carry_from_copy(&transfer) : transfer_get(&copy.cluster, arguments, 0);
        }
        const bool is_damaged = outcome != OUTCOME_OK && copy_met_damage(&copy, cluster);
        copy_close(&copy);
        if (!is_damaged) {
            return outcome == OUTCOME_OK ? report(&transfer, copy.has_loss) : outcome;
        }
        copy.is_whole = !copy_has_next_disk(&copy, cluster, &point);
        progress("the disk of node %u has it damaged, or cannot be read; %s", copy.node,
                 copy.is_whole ? "copying the restore point from all disks"
                               : "trying the next one");
    }
}
