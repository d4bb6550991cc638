/* `backup --list`, `--verify` and `--prune`, which need no cluster. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/incremental.h"
#include "cluster-sim/command/backup/repository/check.h"
#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/backup/repository/prune.h"
#include "cluster-sim/command/backup/repository/retention.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "replicate/world/image/image.h"

enum { NAME_CHARACTERS_MAX = 40 };

static const struct command_option keep_options[RETENTION_RULES] = {
    {"--keep-last", "N", .help = "keep the N newest backups", .fallback = "0"},
    {"--keep-daily", "N", .help = "keep the newest of each of the last N days that have a backup",
     .fallback = "0"},
    {"--keep-weekly", "N", .help = "the same for weeks, which begin on Monday", .fallback = "0"},
    {"--keep-monthly", "N", .help = "the same for months", .fallback = "0"},
};
static const struct command_option delete_option = {
    "--backup", "ID", .help = "delete this backup instead", .fallback = "none"};
static const struct command_option unused_option = {
    "--max-unused", "N", .help = "rewrite files of which more than N percent is unused",
    .fallback = "10"};
static const struct command_option dry_run_option = {"--dry-run",
                                                     .help = "only show what would be deleted"};
static const struct command_option only_option = {
    "--backup", "ID", .help = "check only this backup of a repository", .fallback = "all"};

static enum outcome with_repository(const struct arguments *arguments, enum repository_use use,
                                    enum outcome (*work)(struct repository *,
                                                         const struct arguments *))
{
    struct repository repository;
    const char *path = arguments_word(arguments, 0);
    enum outcome outcome = repository_locate(&repository, path, path, use);
    if (outcome == OUTCOME_OK) {
        outcome = backup_unlock_repository(&repository,
                                           arguments_option(arguments, &passphrase_file_option));
    }
    outcome = outcome == OUTCOME_OK ? segments_survey(&repository) : outcome;
    outcome = outcome == OUTCOME_OK ? work(&repository, arguments) : outcome;
    repository_close(&repository);
    return outcome;
}

/* --- The table --- */

/* What a command calls a backup that is unremarkable, and one that is unwanted. */
struct states {
    const char *usual, *unwanted;
};

static const char *state_of(const struct catalog_entry *entry, struct states states)
{
    return entry->is_unwanted                           ? states.unwanted
           : entry->is_unfinished                       ? "unfinished"
           : entry->is_unreadable || entry->is_damaged  ? "damaged"
           : (entry->root.flags & ROOT_INCOMPLETE) != 0 ? "incomplete"
                                                        : states.usual;
}

#define ROW "%-16s  %-19s  %9s  %9s  %-10s  %s"

/* `rows` NULL: print it. */
static void add_row(json_t *rows, const struct catalog_entry *entry, const char *state)
{
    const struct repository_root *root = &entry->root;
    const bool is_known = !entry->is_unreadable, has_size = is_known && !entry->is_unfinished;
    const uint64_t world_bytes = (uint64_t)root->pages * REPOSITORY_PAGE_BYTES;
    char cluster[2 * sizeof root->cluster_id + 1], name[4 * NAME_CHARACTERS_MAX + 1];
    char when[TIMESTAMP_BYTES], world[AMOUNT_BYTES], added[AMOUNT_BYTES];
    format_hex(root->cluster_id, sizeof root->cluster_id, cluster);
    if (rows != NULL) {
        json_t *row = json_append_object(rows);
        json_put(row, "id", json_text(entry->id, true));
        json_put(row, "time", json_time(root->made_s * 1000, is_known));
        json_put(row, "cluster", json_text(root->name, is_known));
        json_put(row, "cluster_id", json_text(cluster, is_known));
        json_put(row, "world_bytes", json_unsigned(world_bytes, has_size));
        json_put(row, "added_bytes", json_unsigned(root->added_bytes, has_size));
        json_put(row, "state", json_text(state, true));
        json_put(row, "segments", json_unsigned(entry->segment_count, true));
        json_put(row, "until", json_time(entry->until_ms, entry->until_ms != 0));
        json_put(row, "lacks_segment", json_boolean(entry->lacks_segment));
    } else if (is_known) {
        when[strcspn(timestamp_text(root->made_s, when), ",")] = 0;
        plain_line(name, NAME_CHARACTERS_MAX, root->name, strlen(root->name));
        printf(ROW " (%.8s)\n", entry->id, when,
               has_size ? backup_size_text(world_bytes, world) : "-",
               has_size ? backup_size_text(root->added_bytes, added) : "-", state, name, cluster);
        if (entry->until_ms != 0) {
            when[strcspn(timestamp_text(entry->until_ms / 1000, when), ",")] = 0;
            printf("%16s  %s  after %u segments\n", "until", when, entry->segment_count);
        }
    } else {
        printf(ROW "\n", entry->id, "-", "-", "-", state, "-");
    }
}

/* Takes `json`, which has the other members of the document. */
static void print_backups(const struct arguments *arguments, const struct catalog_entry *entries,
                          size_t count, struct states states, json_t *json)
{
    json_t *rows = arguments_want_json(arguments) ? repository_need(json_array()) : NULL;
    if (rows == NULL) {
        printf(ROW "\n", "ID", "TIME", "WORLD", "ADDED", "STATE", "CLUSTER");
    }
    for (size_t at = 0; at < count; at++) {
        add_row(rows, &entries[at], state_of(&entries[at], states));
    }
    if (rows != NULL) {
        json_put(json, "backups", rows);
        json_print_document(json);
    } else {
        json_decref(json);
    }
    (void)fflush(stdout);
}

/* Name the segments that are missing or damaged, and return their number. */
static size_t report_segments(const struct repository *repository,
                              const struct catalog_entry *entries, size_t count)
{
    char name[REPOSITORY_NAME_BYTES];
    size_t faults = 0;
    for (const struct catalog_entry *entry = entries; entry < entries + count; entry++) {
        if (entry->lacks_segment) {
            faults++;
            progress("warning: %s/%s is missing or damaged, so backup %s continues only up to it",
                     repository->shown,
                     segments_name(entry->root.stream,
                                   entry->root.first_segment + entry->segment_count, name),
                     entry->id);
        }
    }
    return faults;
}

/* --- --list --- */

static enum outcome list(struct repository *repository, const struct arguments *arguments)
{
    for (size_t at = 0; at < repository->backup_count; at++) {
        segments_check(repository, &repository->backups[at], false);
    }
    print_backups(arguments, repository->backups, repository->backup_count,
                  (struct states){"finished", ""}, json_object());
    bool has_damage =
        report_segments(repository, repository->backups, repository->backup_count) > 0;
    for (size_t at = 0; at < repository->backup_count; at++) {
        has_damage |=
            repository->backups[at].is_unreadable && !repository->backups[at].is_unfinished;
    }
    for (size_t at = 0; at < repository->packs->count; at++) {
        const struct pack *pack = repository->packs->all[at];
        has_damage |= pack->is_flagged || pack->is_truncated;
    }
    return has_damage
               ? outcome_fail(OUTCOME_DEGRADED, "%s has damaged files; see: %s backup --verify %s",
                              repository->shown, command_name(), repository->shown)
               : OUTCOME_OK;
}

static enum outcome run_list(const struct arguments *arguments)
{
    return with_repository(arguments, REPOSITORY_READ, list);
}

/* --- --verify --- */

static enum outcome warn_of_loss(void)
{
    return outcome_fail(OUTCOME_DEGRADED, "a backup is intact but incomplete: it was taken from "
                                          "damaged disks; keep your other backups");
}

static enum outcome verify_repository(struct repository *repository,
                                      const struct arguments *arguments)
{
    static struct backup_content content;
    const char *id = arguments_option(arguments, &only_option);
    struct catalog_entry *entries = repository->backups;
    const size_t count = id != NULL ? 1 : repository->backup_count;
    size_t finished = 0, damaged = 0, incomplete = 0;
    TRY(id != NULL ? catalog_find(repository, id, &entries) : OUTCOME_OK);
    for (size_t at = 0; at < count; at++) {
        struct catalog_entry *entry = &entries[at];
        if (!entry->is_unfinished) {
            check_backup(repository, entry, CHECK_PAGES);
            segments_check(repository, entry, true);
            entry->is_damaged |= backup_read_head(repository, entry, &content) != OUTCOME_OK;
            backup_content_free(&content);
            finished++;
            damaged += entry->is_damaged;
            incomplete += (entry->root.flags & ROOT_INCOMPLETE) != 0;
        }
    }
    if (id == NULL && !repository->lacks_key) {
        check_rest(repository);
    }
    print_backups(arguments, entries, count, (struct states){"intact", ""}, json_object());
    const size_t faults = packs_report(repository);
    const size_t gaps = report_segments(repository, entries, count);
    if (finished == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "there is no finished backup to verify; if %s is a copy, copy it again",
                            repository->shown);
    }
    if (damaged > 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%zu of %zu backups cannot be restored; take those files from another "
                            "copy and verify again, or take a new backup, which does without them",
                            damaged, finished);
    }
    if (gaps > 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the times from such a segment to the next backup cannot be restored; "
                            "take it from another copy, or restart `backup --follow`");
    }
    if (faults > 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "these backups do not need the damaged data, but "
                            "check the disk; `backup --prune` deletes unused data");
    }
    return incomplete > 0 ? warn_of_loss() : OUTCOME_OK;
}

static enum outcome verify_file(struct backup_input *input, bool as_json)
{
    _Alignas(64) uint8_t content[REPOSITORY_PAGE_BYTES];
    char when[TIMESTAMP_BYTES], size[AMOUNT_BYTES];
    const struct backup_facts *facts = &input->content.facts;
    TRY(backup_input_open(input));
    struct progress_meter meter =
        progress_begin("checking the backup", (uint64_t)facts->page_count * sizeof content);
    uint64_t digest = world_record_hash(&input->content.record);
    enum status status;
    for (uint32_t page; (status = backup_input_next(input, &page, content)) == STATUS_OK;) {
        digest += image_hash_content(page, content);
        progress_add(&meter, sizeof content);
    }
    if (status != STATUS_EMPTY || digest != facts->digest) {
        return backup_input_refuse(input, status == STATUS_EMPTY ? STATUS_CORRUPT : status);
    }
    if (as_json) {
        json_t *json = json_object(), *rows = json_array(), *row = json_append_object(rows);
        json_put(row, "time", json_time(facts->made_s * 1000, true));
        json_put(row, "cluster", json_text(facts->name, true));
        json_put(row, "world_bytes", json_unsigned(meter.bytes, true));
        json_put(row, "state", json_text(facts->lost_pages > 0 ? "incomplete" : "intact", true));
        json_put(json, "backups", rows);
        json_print_document(json);
    } else {
        printf("intact: the cluster `%s` as it was on %s; a world of %s\n", facts->name,
               timestamp_text(facts->made_s, when), backup_size_text(meter.bytes, size));
    }
    return facts->lost_pages > 0 ? warn_of_loss() : OUTCOME_OK;
}

static enum outcome run_verify(const struct arguments *arguments)
{
    struct backup_input input = {
        .file = arguments_word(arguments, 0),
        .passphrase_file = arguments_option(arguments, &passphrase_file_option),
        .id = arguments_option(arguments, &only_option),
        .consequence = "",
    };
    if (backup_input_is_directory(input.file)) {
        return with_repository(arguments, REPOSITORY_READ, verify_repository);
    }
    const enum outcome outcome = verify_file(&input, arguments_want_json(arguments));
    backup_input_close(&input);
    return outcome;
}

/* --- --prune --- */

/* False: no rule was given. */
static bool take_policy(const struct arguments *arguments, unsigned keep[RETENTION_RULES])
{
    bool is_given = false;
    for (unsigned rule = 0; rule < RETENTION_RULES; rule++) {
        keep[rule] = arguments_number(arguments, &keep_options[rule], 0);
        is_given |= arguments_has(arguments, &keep_options[rule]);
    }
    return is_given;
}

static enum outcome prune(struct repository *repository, const struct arguments *arguments)
{
    const struct prune_options options = {
        .unused_percent_max = arguments_number(arguments, &unused_option, PRUNE_UNUSED_PERCENT),
        .is_dry_run = arguments_has(arguments, &dry_run_option),
        .is_by_name = arguments_has(arguments, &delete_option),
    };
    unsigned keep[RETENTION_RULES];
    struct catalog_entry *named;
    char size[AMOUNT_BYTES];
    uint64_t freed_bytes;
    if (repository->backup_count == 0 && repository->packs->count > 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has data but no backup, so nothing is deleted; if it is a copy, "
                            "copy it again; otherwise delete the directory",
                            repository->shown);
    }
    if (options.is_by_name) {
        TRY(catalog_find(repository, arguments_option(arguments, &delete_option), &named));
        named->is_unwanted = true;
    } else if (take_policy(arguments, keep)) {
        retention_apply(repository->backups, repository->backup_count, keep);
    }
    const enum outcome outcome = prune_repository(repository, &options, &freed_bytes);
    TRY(outcome == OUTCOME_DEGRADED ? OUTCOME_OK : outcome);
    json_t *json = json_object();
    json_put(json, "freed_bytes", json_unsigned(freed_bytes, true));
    print_backups(arguments, repository->backups, repository->backup_count,
                  (struct states){"kept", options.is_dry_run ? "to delete" : "deleted"}, json);
    if (!arguments_want_json(arguments)) {
        printf("%s %s\n", options.is_dry_run ? "nothing was deleted; this would free" : "freed",
               backup_size_text(freed_bytes, size));
    }
    return outcome;
}

static enum outcome run_prune(const struct arguments *arguments)
{
    static const unsigned none[RETENTION_RULES];
    unsigned keep[RETENTION_RULES];
    const bool has_policy = take_policy(arguments, keep);
    if (has_policy && arguments_has(arguments, &delete_option)) {
        return outcome_fail(OUTCOME_USAGE, "give either --backup or the --keep options, not both");
    }
    if (has_policy && memcmp(keep, none, sizeof none) == 0) {
        return outcome_fail(OUTCOME_USAGE, "that would keep no backup; give a number above 0, or "
                                           "delete a backup with --backup ID");
    }
    if (arguments_number(arguments, &unused_option, 0) > 100) {
        return outcome_fail(OUTCOME_USAGE, "--max-unused takes a percentage, 0 to 100");
    }
    return with_repository(
        arguments, arguments_has(arguments, &dry_run_option) ? REPOSITORY_READ : REPOSITORY_PRUNE,
        prune);
}

const struct command cmd_backup_list = {
    .name = "backup --list",
    .form = "REPOSITORY [OPTIONS]",
    .summary = "list the incremental backups in a repository, oldest first",
    .details = "It does not check their data; `backup --verify` does.",
    .options = {&passphrase_file_option, &output_option},
    .example = "backup --list vault",
    .alone = run_list,
};

const struct command cmd_backup_verify = {
    .name = "backup --verify",
    .form = "FILE [OPTIONS]",
    .summary = "check a backup file or a repository, without a cluster",
    .details = "It reads every page. A FILE of - is standard input. Exits with 1 if a backup "
               "cannot be restored, and with 3 if one is incomplete or unused data is damaged. "
               "Later backups do without the files that it finds damaged.",
    .options = {&only_option, &passphrase_file_option, &output_option},
    .example = "backup --verify monday.save",
    .alone = run_verify,
};

const struct command cmd_backup_prune = {
    .name = "backup --prune",
    .form = "REPOSITORY [OPTIONS]",
    .summary = "delete backups from a repository, and free their space",
    .details = "A backup stays if any --keep option keeps it; each cluster is counted separately. "
               "Without those options and --backup, it only frees unused space. It waits for other "
               "commands that use the repository.",
    .options = {&keep_options[KEEP_LAST], &keep_options[KEEP_DAILY], &keep_options[KEEP_WEEKLY],
                &keep_options[KEEP_MONTHLY], &delete_option, &unused_option, &dry_run_option,
                &passphrase_file_option, &output_option},
    .example = "backup --prune vault --keep-daily 7 --keep-monthly 12",
    .alone = run_prune,
};
