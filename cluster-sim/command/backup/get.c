/* `eidolon get`: its options, and a backup as its source. Nothing of a backup runs: its files are
 * read from its pages. Every failure is reported. */
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/backup_memory.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/history/item.h"

static const struct command_option backup_option = {
    "--backup", "ID", .help = "read this backup of a repository", .fallback = "its newest"};

static bool names_backup(const struct arguments *arguments)
{
    const char *source = arguments_word(arguments, 0);
    struct stat about;
    if (cluster_is_directory(source)) {
        return false;
    }
    return arguments_has(arguments, &backup_option) ||
           arguments_has(arguments, &passphrase_file_option) || strcmp(source, "-") == 0 ||
           (stat(source, &about) == 0 && !S_ISDIR(about.st_mode)) || repository_is_at(source);
}

static enum outcome read_backup(struct backup_input *input, const char *object, const char *path)
{
    const struct backup_facts *facts = &input->content.facts;
    struct stored_memory memory;
    char when[TIMESTAMP_BYTES];
    if (facts->world_program != BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world of this backup has MicroPython, and no file system; `get` "
                            "from an offline clone: %s restore BACKUP NEW_DIR --clone",
                            command_name());
    }
    progress("reading the backup of %s", timestamp_text(facts->made_s, when));
    enum outcome outcome = backup_memory_open(input, &memory);
    outcome = outcome == OUTCOME_OK ? transfer_get_from_backup(&memory, object, path) : outcome;
    backup_memory_close(&memory);
    const bool is_incomplete =
        facts->lost_pages > 0 ||
        (input->entry != NULL && (input->entry->root.flags & ROOT_INCOMPLETE));
    if (outcome == OUTCOME_OK && is_incomplete) {
        return outcome_fail(OUTCOME_DEGRADED, "what was read may be incomplete: this backup was "
                                              "taken from damaged disks, or from too few");
    }
    return outcome == OUTCOME_OK ? replay_conclude(&input->replay) : outcome;
}

static enum outcome check_discard(const struct arguments *arguments)
{
    const bool has_discard = arguments_repeated(arguments, &discard_option, 0) != NULL;
    return has_discard && !arguments_has(arguments, &get_to_option)
               ? outcome_fail(OUTCOME_USAGE, "--discard is for objects that come into the world: "
                                             "it goes with --at and --to")
               : OUTCOME_OK;
}

static enum outcome get_from_backup(const struct arguments *arguments)
{
    static struct backup_input input;
    char object[REMOTE_NAME_BYTES_MAX], path[PATH_MAX];
    TRY(check_discard(arguments));
    if (arguments_has(arguments, &get_at_option) || arguments_has(arguments, &get_to_option)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--at and --to need a cluster's directory; --backup ID chooses a "
                            "backup of a repository, and `put` copies a file into a world");
    }
    TRY(transfer_name(arguments_word(arguments, 1), object));
    TRY(transfer_choose_path(NULL, object, arguments_word(arguments, 2), path));
    input = (struct backup_input){.file = arguments_word(arguments, 0),
                                  .passphrase_file =
                                      arguments_option(arguments, &passphrase_file_option),
                                  .id = arguments_option(arguments, &backup_option),
                                  .consequence = "; nothing was copied"};
    enum outcome outcome = backup_input_open(&input);
    outcome = outcome == OUTCOME_OK ? read_backup(&input, object, path) : outcome;
    backup_input_close(&input);
    return outcome;
}

static enum outcome get_from_cluster(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments_has(arguments, &backup_option) ||
        arguments_has(arguments, &passphrase_file_option)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s is a cluster; --backup and --passphrase-file are for a backup in "
                            "its place, and --at MOMENT reads a restore point",
                            cluster->shown);
    }
    TRY(check_discard(arguments));
    return item_run_get(cluster, arguments);
}

const struct command cmd_get = {
    .name = "get",
    .form = "DIR OBJECT [PATH] [OPTIONS]",
    .summary = "copy a file or directory out of the world, or out of a backup",
    .details =
        "OBJECT is a path in the world. PATH is where to write it: - is standard output, "
        "and the default is its own name in the current directory. If the world has crashed "
        "or hangs, the files are read from the nodes' disks. DIR may also be a backup file, "
        "- for standard input, or a repository; none of its programs run. " HELP_RESTORE_POINT,
    .options = {&get_at_option, &get_to_option, &discard_option, &backup_option,
                &passphrase_file_option},
    .example = "get demo /srv/www --at 10m --to /srv/www.old",
    .is_alone = names_backup,
    .alone = get_from_backup,
    .with = get_from_cluster,
};
