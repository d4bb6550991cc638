/* `eidolon history retention`: shows or sets the schedule of restore points. */
#include <stdio.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/base/when.h"
#include "cluster-sim/command/history/nodes.h"

#define WHAT "history retention"

enum { DURATION_BYTES = 16 };

static const struct command_option every_option = {
    "--every", "DURATION", .help = "take a restore point this often, from 1m to 1d",
    .fallback = "unchanged"};
static const struct command_option keep_option = {
    "--keep", "DURATION", .help = "keep scheduled ones this long, from 1h to 365d",
    .fallback = "unchanged"};
static const struct command_option reset_option = {
    "--reset", .help = "return to the default: every 10m, for 14d"};

static struct past past;

static const char *format_duration(unsigned minutes, char text[DURATION_BYTES])
{
    if (minutes % RETENTION_DAY == 0) {
        (void)snprintf(text, DURATION_BYTES, "%ud", minutes / RETENTION_DAY);
    } else if (minutes % RETENTION_HOUR == 0) {
        (void)snprintf(text, DURATION_BYTES, "%uh", minutes / RETENTION_HOUR);
    } else {
        (void)snprintf(text, DURATION_BYTES, "%um", minutes);
    }
    return text;
}

/* *minutes stays if the option is absent. */
static enum outcome parse_duration(const struct arguments *arguments,
                                   const struct command_option *option, unsigned least,
                                   unsigned most, uint32_t *minutes)
{
    char from[DURATION_BYTES], to[DURATION_BYTES];
    const char *text = arguments_option(arguments, option);
    uint64_t seconds;
    if (text == NULL) {
        return OUTCOME_OK;
    }
    if (arguments_has(arguments, &reset_option)) {
        return outcome_fail(OUTCOME_USAGE, "give either --reset or %s", option->name);
    }
    if (!when_parse_duration(text, &seconds) || seconds % 60 != 0 || seconds / 60 < least ||
        seconds / 60 > most) {
        return outcome_fail(
            OUTCOME_USAGE, "%s takes minutes, hours or days (m, h, d) from %s to %s; not `%s`",
            option->name, format_duration(least, from), format_duration(most, to), text);
    }
    *minutes = (uint32_t)(seconds / 60);
    return OUTCOME_OK;
}

static enum outcome confirm_deletions(struct retention wanted)
{
    char question[128];
    const unsigned count = past_count_outlived(&past, wanted, (uint64_t)time(NULL) * 1000);
    (void)snprintf(question, sizeof question,
                   "This schedule deletes %u of the %u restore points now. Continue?", count,
                   past.count);
    return count == 0 ? OUTCOME_OK : confirm_ask(question, "the schedule is unchanged");
}

/* A field of 0 keeps its value. */
static enum outcome change(const struct cluster *cluster, struct retention wanted, bool asks)
{
    static struct cluster_status status;
    static struct background_call call;
    char line[MANAGEMENT_LINE_BYTES_MAX], every[DURATION_BYTES], keep[DURATION_BYTES];
    TRY(nodes_await_leader(cluster, WHAT, &status));
    TRY(nodes_list(cluster, WHAT, &past));
    wanted = retention_or(wanted, past.retention);
    if (!retention_is_valid(wanted)) {
        return outcome_fail(OUTCOME_USAGE, "--keep %s is shorter than --every %s; change both",
                            format_duration(wanted.keep_minutes, keep),
                            format_duration(wanted.every_minutes, every));
    }
    if (asks && !retention_equals(wanted, past.retention)) {
        TRY(confirm_deletions(wanted));
    }
    (void)snprintf(line, sizeof line, "moments retention %u %u", (unsigned)wanted.every_minutes,
                   (unsigned)wanted.keep_minutes);
    const enum status result = nodes_change(cluster, line, &call);
    past.retention = wanted;
    return result == STATUS_OK ? OUTCOME_OK : nodes_fail(cluster, WHAT, result, &call);
}

static void print_retention(struct retention retention, bool wants_json)
{
    char every[DURATION_BYTES], keep[DURATION_BYTES];
    const bool is_default = retention_equals(retention, RETENTION_DEFAULT);
    if (wants_json) {
        json_print_document(json_pack("{sIsIsb}", "every_s", 60LL * retention.every_minutes,
                                      "keep_s", 60LL * retention.keep_minutes, "default",
                                      is_default));
        return;
    }
    printf("restore points are taken every %s, and kept for %s%s\n",
           format_duration(retention.every_minutes, every),
           format_duration(retention.keep_minutes, keep), is_default ? " (the default)" : "");
}

static enum outcome run_retention(struct cluster *cluster, const struct arguments *arguments)
{
    const struct retention unchanged = {0};
    struct retention wanted =
        arguments_has(arguments, &reset_option) ? RETENTION_DEFAULT : unchanged;
    TRY(parse_duration(arguments, &every_option, 1, RETENTION_EVERY_MAX, &wanted.every_minutes));
    TRY(parse_duration(arguments, &keep_option, RETENTION_KEEP_MIN, RETENTION_KEEP_MAX,
                       &wanted.keep_minutes));
    const bool asks = !arguments_has(arguments, &yes_option);
    TRY(retention_equals(wanted, unchanged) ? nodes_list(cluster, WHAT, &past)
                                            : change(cluster, wanted, asks));
    print_retention(past.retention, arguments_want_json(arguments));
    return OUTCOME_OK;
}

const struct command cmd_history_retention = {
    .name = WHAT,
    .form = "DIR [OPTIONS]",
    .summary = "show or set the schedule of restore points",
    .details = "It asks before a new schedule deletes scheduled restore points. That does not "
               "affect named ones, undo points or the newest one.",
    .options = {&every_option, &keep_option, &reset_option, &yes_option, &output_option},
    .example = "history retention demo --every 1h --keep 3d",
    .with = run_retention,
};
