/* Copies Linux files from a restore point: the old world archives them, this process renames the
 * members, and the running world unpacks them. No local file is touched. */
#include <archive_entry.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/item.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"

static enum outcome pack(const struct item_transfer *transfer, struct stretch *packed)
{
    char path[REMOTE_NAME_BYTES_MAX + 2], tar[] = "tar", create[] = "-cf", output[] = "-";
    char *words[] = {tar, create, output, path};
    struct stat facts;
    (void)snprintf(path, sizeof path, "./%s", transfer->from);
    const struct shell_program program = {.cluster = transfer->then,
                                          .what = "get",
                                          .directory = "/",
                                          .words = words,
                                          .count = 4,
                                          .output = packed->file};
    int result = shell_run(&program);
    if (result == 0 && fstat(packed->file, &facts) == 0) {
        packed->bytes = (uint64_t)facts.st_size;
        return OUTCOME_OK;
    }
    return outcome_fail(
        OUTCOME_FAILED,
        "/%s was not copied, and nothing was changed: %s; without --to files come to this "
        "machine, and `put` stores them; other restore points: %s history %s",
        transfer->from,
        result == 126 || result == 127 ? "the system had no `tar` at that restore point"
                                       : "`tar` could not pack it at that restore point",
        command_name(), transfer->now->shown);
}

/* False: `name` is not at or below what was asked for, or too long. */
static bool rename_path(const struct item_transfer *transfer, const char *name,
                        char renamed[PATH_MAX])
{
    size_t bytes = strlen(transfer->from);
    if (name == NULL) {
        return false;
    }
    name += strncmp(name, "./", 2) == 0 ? 2 : 0;
    return strncmp(name, transfer->from, bytes) == 0 && (name[bytes] == 0 || name[bytes] == '/') &&
           strstr(name, "/../") == NULL &&
           snprintf(renamed, PATH_MAX, "%s%s", transfer->to, name + bytes) < PATH_MAX;
}

static const char *copy_member(const struct item_transfer *transfer, struct archive *from,
                               struct archive_entry *entry, struct archive *to)
{
    static char piece[ROOTFS_PIECE_BYTES];
    char path[PATH_MAX], link[PATH_MAX];
    const char *other = archive_entry_hardlink(entry);
    if (!rename_path(transfer, archive_entry_pathname(entry), path) ||
        (other != NULL && !rename_path(transfer, other, link))) {
        return fault("its archive has a path that was not asked for, or is too long");
    }
    archive_entry_copy_pathname(entry, path);
    if (other != NULL) {
        archive_entry_copy_hardlink(entry, link);
    }
    if (archive_write_header(to, entry) < ARCHIVE_WARN) {
        return fault_of_archive(to);
    }
    la_ssize_t got;
    while ((got = archive_read_data(from, piece, sizeof piece)) > 0) {
        if (archive_write_data(to, piece, (size_t)got) != got) {
            return fault_of_archive(to);
        }
    }
    return got < 0 ? fault_of_archive(from) : NULL;
}

static const char *rename_all(const struct item_transfer *transfer, struct stretch *packed,
                              struct stretch *renamed)
{
    struct archive *from = stretch_read_tar(packed), *to = scratch_write_tar(renamed);
    struct archive_entry *entry;
    const char *wrong = NULL;
    for (int result;
         wrong == NULL && (result = archive_read_next_header(from, &entry)) != ARCHIVE_EOF;) {
        wrong = result == ARCHIVE_OK || result == ARCHIVE_WARN
                    ? copy_member(transfer, from, entry, to)
                    : fault_of_archive(from);
    }
    if (wrong == NULL && archive_file_count(to) == 0) {
        wrong =
            fault("it is a socket or an object of Python, which lives in its program; look at it "
                  "in a clone: %s restore %s NEW_DIR --at MOMENT",
                  command_name(), transfer->now->shown);
    }
    archive_read_free(from);
    return scratch_end_tar(to, wrong);
}

static enum outcome unpack(const struct item_transfer *transfer, int tar)
{
    enum outcome outcome = system_add(transfer->now, "get", tar);
    if (outcome != OUTCOME_OK && !transfer->is_aside) {
        progress("whole files that have come stay in /%s; remove that before you try again",
                 transfer->to);
    }
    return outcome;
}

enum outcome item_carry_files(const struct item_transfer *transfer)
{
    struct stretch packed = {.file = -1}, renamed = {.file = -1};
    scratch_choose(transfer->then->directory);
    const char *wrong = scratch_new(&packed);
    wrong = wrong == NULL ? scratch_new(&renamed) : wrong;
    enum outcome outcome = wrong == NULL ? pack(transfer, &packed) : OUTCOME_OK;
    if (outcome == OUTCOME_OK && wrong == NULL) {
        wrong = rename_all(transfer, &packed, &renamed);
    }
    if (wrong != NULL) {
        outcome = outcome_fail(OUTCOME_FAILED, "/%s was not copied, and nothing was changed: %s",
                               transfer->from, wrong);
    }
    outcome = outcome == OUTCOME_OK ? copy_turn_to(transfer->now) : outcome;
    outcome = outcome == OUTCOME_OK ? unpack(transfer, renamed.file) : outcome;
    if (packed.file >= 0) {
        close(packed.file);
    }
    if (renamed.file >= 0) {
        close(renamed.file);
    }
    return outcome;
}
