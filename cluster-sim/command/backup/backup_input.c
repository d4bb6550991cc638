#include "cluster-sim/command/backup/backup_input.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/backup/compat/old_backups.h"
#include "cluster-sim/command/backup/passphrase.h"
#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/base/when.h"
#include "cluster-sim/command/state/disk.h"
#include "replicate/world/image/delta.h"

static enum outcome refuse(const char *file, enum status status, const char *consequence)
{
    char shown[PATH_MAX];
    text_shell_word(shown, sizeof shown, file);
    if (strcmp(file, "-") == 0) {
        text_copy(shown, sizeof shown, "standard input");
    }
    switch (status) {
    case STATUS_OK:
        return OUTCOME_OK;
    case STATUS_FOREIGN:
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not a backup of a cluster: `%s backup` did not write it", shown,
                            command_name());
    case STATUS_UNKNOWN_VERSION:
        return outcome_fail(
            OUTCOME_FAILED,
            "%s was written by a newer release of eidolon; restore it with that one", shown);
    case STATUS_REFUSED:
        return outcome_fail(OUTCOME_FAILED,
                            "this passphrase does not open %s; the file is not harmed: try again",
                            shown);
    case STATUS_TRUNCATED:
        return outcome_fail(OUTCOME_FAILED,
                            "%s ends too early: it was not copied completely, or its end is "
                            "damaged; copy it again, or take another backup%s",
                            shown, consequence);
    case STATUS_CORRUPT:
        return outcome_fail(
            OUTCOME_FAILED,
            "%s is damaged: what it has is not what was written; copy it again from "
            "where it came, or take another backup%s",
            shown, consequence);
    case STATUS_NO_MEMORY:
        return outcome_fail(
            OUTCOME_FAILED,
            "this machine has too little free memory to open %s: end something, then "
            "try again",
            shown);
    default:
        return outcome_fail(OUTCOME_FAILED, "%s cannot be read: %s%s", shown,
                            status_sentence(status), consequence);
    }
}

/* --- A file --- */

static enum status read_file(void *context, void *data, size_t bytes)
{
    return encrypted_read(context, data, bytes);
}

static enum outcome open_file(struct backup_input *input)
{
    char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX] = "";
    struct encrypted_header header;
    const bool is_stdin = strcmp(input->file, "-") == 0;
    if (input->id != NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "--backup chooses a backup in a repository, and %s is not a directory",
                            input->file);
    }
    if (is_stdin && isatty(STDIN_FILENO)) {
        return outcome_fail(OUTCOME_USAGE, "`-` means standard input, which is a terminal; "
                                           "redirect it, or name the backup's file");
    }
    input->descriptor = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                                 : open(input->file, O_RDONLY | O_CLOEXEC);
    if (input->descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s: %s", input->file, strerror(errno));
    }
    TRY(backup_input_refuse(input, encrypted_read_header(input->descriptor, &header)));
    enum outcome outcome = backup_get_passphrase(input->passphrase_file, false, passphrase);
    if (outcome == OUTCOME_OK) {
        outcome = backup_input_refuse(
            input, old_backups_open(&input->reader, input->descriptor, &header, passphrase));
    }
    explicit_bzero(passphrase, sizeof passphrase);
    TRY(outcome);
    return backup_input_refuse(input,
                               backup_content_read(&input->content, read_file, input->reader));
}

/* --- A repository --- */

enum outcome backup_unlock_repository(struct repository *repository, const char *passphrase_file)
{
    char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX] = "";
    enum outcome outcome = backup_get_passphrase(passphrase_file, repository->is_new, passphrase);
    outcome = outcome == OUTCOME_OK ? repository_open(repository, passphrase) : outcome;
    explicit_bzero(passphrase, sizeof passphrase);
    return outcome;
}

enum outcome backup_read_head(struct repository *repository, const struct catalog_entry *entry,
                              struct backup_content *content)
{
    struct catalog_head head;
    TRY(catalog_read_head(repository, entry, &head));
    enum status status = backup_content_parse_head(content, head.data, head.bytes);
    explicit_bzero(&head, sizeof head);
    if (status == STATUS_OK &&
        (content->facts.digest != entry->root.hashes + world_record_hash(&content->record) ||
         content->facts.page_count != entry->root.pages)) {
        status = STATUS_CORRUPT;
    }
    return refuse(entry->id, status, "");
}

static enum outcome open_repository(struct backup_input *input)
{
    struct repository *repository = &input->repository;
    if (!repository_is_at(input->file)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is a directory, not a backup or a repository; to clone a cluster, "
                            "add --at MOMENT",
                            input->file);
    }
    struct when when = {.last = -1};
    if (input->at != NULL && (!when_parse(input->at, time(NULL), &when) || when.last < 0)) {
        return outcome_fail(
            OUTCOME_USAGE,
            "`%s` is no time; a repository takes an age such as 10m, or a time such "
            "as 14:30:07 or '2026-01-31 14:30'",
            input->at);
    }
    const uint64_t until_s = (uint64_t)when.last;
    TRY(repository_locate(repository, input->file, input->file, REPOSITORY_READ));
    TRY(backup_unlock_repository(repository, input->passphrase_file));
    TRY(catalog_find_until(repository, input->id, until_s, &input->entry));
    for (struct catalog_entry *later = input->entry;
         input->is_newest && later < repository->backups + repository->backup_count; later++) {
        if (!later->is_unfinished && catalog_same_cluster(later, input->entry)) {
            input->entry = later;
        }
    }
    tree_walk_begin(&input->walk, repository, input->entry->root.top);
    TRY(backup_read_head(repository, input->entry, &input->content));
    if (input->entry->root.stream == 0 ||
        (input->id != NULL && input->at == NULL && !input->is_newest)) {
        return OUTCOME_OK;
    }
    TRY(segments_survey(repository));
    return replay_open(&input->replay, repository, input->entry, until_s, input->await_file,
                       &input->content);
}

/* The pages of the backup and of its segments, in one order. */
static enum status next_of_repository(struct backup_input *input, uint32_t *page, uint8_t *content)
{
    enum status status;
    do {
        status = input->has_stored
                     ? STATUS_OK
                     : tree_walk_page(&input->walk, &input->stored_page, input->stored);
        input->stored_page = status == STATUS_EMPTY ? UINT32_MAX : input->stored_page;
        if (status == STATUS_CORRUPT ||
            replay_next(&input->replay, input->next_page, page) != STATUS_OK) {
            return STATUS_CORRUPT;
        }
        input->has_stored = *page < input->stored_page || input->stored_page == UINT32_MAX;
        if (input->has_stored) {
            memset(content, 0, sizeof input->stored);
        } else {
            memcpy(content, input->stored, sizeof input->stored);
            *page = input->stored_page;
        }
        if (*page == UINT32_MAX) {
            return STATUS_EMPTY;
        }
        input->next_page = *page + 1;
        status = replay_apply(&input->replay, *page, content);
    } while (status == STATUS_OK && delta_page_is_zero(content));
    return status;
}

/* --- Either --- */

enum outcome backup_get_passphrase(const char *file, bool twice,
                                   char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX])
{
    TRY(passphrase_get(file, twice, passphrase));
    return secrets_prepare() == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
}

bool backup_input_is_directory(const char *file)
{
    struct stat about;
    return strcmp(file, "-") != 0 && stat(file, &about) == 0 && S_ISDIR(about.st_mode);
}

enum outcome backup_input_open(struct backup_input *input)
{
    input->descriptor = input->repository.lock = -1;
    return backup_input_is_directory(input->file) ? open_repository(input) : open_file(input);
}

enum status backup_input_next(struct backup_input *input, uint32_t *page,
                              uint8_t content[REPOSITORY_PAGE_BYTES])
{
    if (input->entry != NULL) {
        return next_of_repository(input, page, content);
    }
    if (backup_content_next_page(&input->content, page)) {
        return encrypted_read(input->reader, content, REPOSITORY_PAGE_BYTES);
    }
    const enum status status = encrypted_reader_end(input->reader);
    return status == STATUS_OK ? STATUS_EMPTY : status;
}

enum outcome backup_input_refuse(struct backup_input *input, enum status status)
{
    if (input->entry == NULL || status == STATUS_OK) {
        return refuse(input->file, status, input->consequence);
    }
    packs_report(&input->repository);
    return outcome_fail(OUTCOME_FAILED,
                        "backup %s is damaged, or was not copied completely%s; copy the repository "
                        "again, or look for an intact backup: %s backup --verify %s",
                        input->entry->id, input->consequence, command_name(),
                        input->repository.shown);
}

void backup_input_close(struct backup_input *input)
{
    encrypted_reader_free(input->reader);
    changes_free(&input->replay.changes);
    backup_content_free(&input->content);
    repository_close(&input->repository);
    if (input->descriptor >= 0) {
        close(input->descriptor);
    }
}
