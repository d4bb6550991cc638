#include "cluster-sim/command/backup/repository/repository.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/backup/compat/old_backups.h"
#include "cluster-sim/command/backup/repository/catalog.h"
#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/state/disk.h"
#include "include/check.h"

static enum outcome check_error(const struct repository *repository, const char *verb,
                                const char *name, int error)
{
    if (error == 0) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "cannot %s %s/%s: %s; no backup is harmed; %s, then run it again", verb,
                        repository->shown, name, strerror(error),
                        error == ENOSPC || error == EDQUOT ? "free some space" : "fix that");
}

/* --- Finding it --- */

static bool has_entry(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s/%s", directory, name) < (int)sizeof path &&
           access(path, F_OK) == 0;
}

static int is_key_file(const struct dirent *entry)
{
    const char *name = entry->d_name;
    return strcmp(name, OLD_BACKUPS_KEY_FILE) == 0 ||
           (strncmp(name, "key-", 4) == 0 && strspn(name + 4, "0123456789abcdef") == 16 &&
            name[20] == 0);
}

bool repository_has_key(const char *path)
{
    bool is_found = false;
    DIR *entries = opendir(path);
    if (entries == NULL) {
        return false;
    }
    for (const struct dirent *entry; !is_found && (entry = readdir(entries)) != NULL;) {
        is_found = is_key_file(entry);
    }
    closedir(entries);
    return is_found;
}

bool repository_is_at(const char *path)
{
    return repository_has_key(path) || has_entry(path, "packs") ||
           (has_entry(path, "backups") && !has_entry(path, "cluster"));
}

/* Apart from what a new file system has, and what another command that creates it writes. */
static bool is_empty(DIR *entries)
{
    static const char *const harmless[] = {".", "..", "lost+found", "lock", "key.new"};
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
        bool is_harmless = false;
        for (size_t at = 0; at < sizeof harmless / sizeof harmless[0]; at++) {
            is_harmless |= strcmp(entry->d_name, harmless[at]) == 0;
        }
        if (!is_harmless) {
            return false;
        }
    }
    return true;
}

enum outcome repository_locate(struct repository *repository, const char *path, const char *shown,
                               enum repository_use use)
{
    char here[PATH_MAX] = "";
    *repository = (struct repository){.use = use, .lock = -1};
    text_shell_word(repository->shown, sizeof repository->shown, shown);
    if (shown[0] == 0 || (path[0] != '/' && getcwd(here, sizeof here) == NULL) ||
        snprintf(repository->path, sizeof repository->path, "%s/%s", here,
                 path + (path[0] == '/')) >= (int)sizeof repository->path) {
        return outcome_fail(OUTCOME_USAGE, "the name of the repository is empty or too long");
    }
    DIR *entries = opendir(path);
    if (entries == NULL && (errno != ENOENT || use != REPOSITORY_ADD)) {
        return outcome_fail(OUTCOME_FAILED, "cannot open the repository %s: %s", repository->shown,
                            strerror(errno));
    }
    repository->is_new = use == REPOSITORY_ADD && (entries == NULL || is_empty(entries));
    if (entries != NULL) {
        closedir(entries);
    }
    if (repository->is_new || repository_has_key(path)) {
        return OUTCOME_OK;
    }
    if (repository_is_at(path)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s: its key is missing (the file `key-ID` or `key`), and no backup "
                            "opens without it; if this is a copy of a repository, copy it again",
                            repository->shown);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s is not a backup repository; `%s backup --incremental` creates one in "
                        "a new or empty directory",
                        repository->shown, command_name());
}

/* --- Opening it --- */

static enum outcome take_lock(struct repository *repository, int kind)
{
    char path[PATH_MAX];
    const bool only_reads = repository->use == REPOSITORY_READ;
    if (repository->lock < 0) { /* NFS locks exclusively only what is open for writing */
        repository->lock = open(
            repository_path(repository, "lock", path),
            (only_reads ? O_RDONLY : O_RDWR) | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    }
    int error = repository->lock >= 0 && flock(repository->lock, kind | LOCK_NB) == 0 ? 0 : errno;
    if (error == EWOULDBLOCK) {
        progress("waiting for another command that uses %s", repository->shown);
        error = flock(repository->lock, kind) == 0 ? 0 : errno;
    }
    return check_error(repository, "lock", "lock", only_reads ? 0 : error);
}

static int write_key(int descriptor, const struct repository_key *key, const char *passphrase)
{
    struct encrypted_writer *writer = NULL;
    int error = encrypted_writer_open(&writer, descriptor, passphrase);
    error = error != 0 ? error : encrypted_write(writer, key, sizeof *key);
    error = error != 0 ? error : encrypted_writer_end(writer);
    encrypted_writer_free(writer);
    return error == 0 && fsync(descriptor) != 0 ? errno : error;
}

static enum outcome create(struct repository *repository, const char *passphrase)
{
    char temporary[PATH_MAX], path[PATH_MAX], name[REPOSITORY_NAME_BYTES];
    if (mkdir(repository->path, 0700) != 0 && errno != EEXIST) {
        return outcome_fail(OUTCOME_FAILED, "cannot create the repository %s: %s",
                            repository->shown, strerror(errno));
    }
    TRY(access(repository_path(repository, "..", path), R_OK) == 0
            ? repository_sync(repository, "../")
            : OUTCOME_OK);
    TRY(take_lock(repository, LOCK_EX));
    if (repository_has_key(repository->path)) {
        repository->is_new = false; /* another command was faster */
        return OUTCOME_OK;
    }
    uint64_t id;
    repository_random(&id, sizeof id);
    (void)snprintf(name, sizeof name, "key-%016" PRIx64, id);
    repository_path(repository, name, path);
    struct repository_key *key = &repository->keys[repository->key_count++];
    repository_random(key, sizeof *key);
    key->magic = REPOSITORY_MAGIC;
    key->version = REPOSITORY_VERSION;
    const int descriptor = open(repository_path(repository, "key.new", temporary),
                                O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (descriptor < 0) {
        return check_error(repository, "write", name, errno);
    }
    int error = write_key(descriptor, key, passphrase);
    close(descriptor);
    error = error == 0 && rename(temporary, path) != 0 ? errno : error;
    return check_error(repository, "write", name, error != 0 ? error : file_keep_name(path));
}

static enum status decrypt_key(int descriptor, const char *passphrase, struct repository_key *key)
{
    struct encrypted_header header;
    struct encrypted_reader *reader = NULL;
    enum status status = encrypted_read_header(descriptor, &header);
    if (status == STATUS_OK) {
        status = encrypted_reader_open(&reader, descriptor, &header, passphrase);
    }
    status = status == STATUS_OK ? encrypted_read(reader, key, sizeof *key) : status;
    encrypted_reader_free(reader);
    if (status != STATUS_OK) {
        return status;
    }
    return key->magic != REPOSITORY_MAGIC       ? STATUS_FOREIGN
           : key->version != REPOSITORY_VERSION ? STATUS_UNKNOWN_VERSION
                                                : STATUS_OK;
}

static enum outcome read_key(struct repository *repository, const char *name,
                             const char *passphrase)
{
    char path[PATH_MAX];
    const char *shown = repository->shown;
    const int descriptor =
        open(repository_path(repository, name, path), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (descriptor < 0) {
        return check_error(repository, "read", name, errno);
    }
    const enum status status =
        decrypt_key(descriptor, passphrase, &repository->keys[repository->key_count]);
    close(descriptor);
    switch (status) {
    case STATUS_OK:
        repository->key_count++;
        return OUTCOME_OK;
    case STATUS_REFUSED:
        return outcome_fail(OUTCOME_FAILED, "this passphrase does not open %s/%s; try another",
                            shown, name);
    case STATUS_UNKNOWN_VERSION:
        return outcome_fail(OUTCOME_FAILED,
                            "%s was written by a newer release of eidolon; use that one", shown);
    case STATUS_NO_MEMORY:
        return check_error(repository, "read", name, ENOMEM);
    default:
        return outcome_fail(OUTCOME_FAILED,
                            "%s/%s is damaged, or is not the key of a backup repository; take "
                            "that file from any copy of the repository",
                            shown, name);
    }
}

/* There are several if one repository was copied over another. */
static enum outcome read_keys(struct repository *repository, const char *passphrase)
{
    struct dirent **files = NULL;
    const int count = scandir(repository->path, &files, is_key_file, alphasort);
    if (count <= 0) {
        return check_error(repository, "read", "key", count < 0 ? errno : ENOENT);
    }
    for (int at = 0; at < count; at++) {
        repository->lacks_key |= at >= REPOSITORY_KEYS_MAX ||
                                 read_key(repository, files[at]->d_name, passphrase) != OUTCOME_OK;
        free(files[at]);
    }
    free(files);
    if (repository->key_count == 0) {
        return OUTCOME_FAILED;
    }
    if (!repository->lacks_key) {
        return OUTCOME_OK;
    }
    progress("%s holds %d repositories, of which %u can be opened; the others' backups are shown "
             "as damaged, but may be intact",
             repository->shown, count, repository->key_count);
    return repository->use == REPOSITORY_READ
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "so nothing in it is changed; use another directory for new backups");
}

enum outcome repository_refuse_link(const struct repository *repository, const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    if (lstat(repository_path(repository, name, path), &about) != 0 || !S_ISLNK(about.st_mode)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s/%s is a symbolic link, which a repository never has; put the directory "
                        "itself there",
                        repository->shown, name);
}

static void forget_files(struct repository *repository)
{
    packs_free(repository->packs);
    free(repository->backups);
    repository->packs = NULL;
    repository->backups = NULL;
    repository->backup_count = 0;
}

/* Roots are listed first, so the packs of a backup that ends meanwhile do not seem missing. */
enum outcome repository_relock(struct repository *repository, enum repository_use use)
{
    forget_files(repository);
    repository->use = use;
    repository->written_bytes = 0;
    TRY(take_lock(repository, use == REPOSITORY_PRUNE ? LOCK_EX : LOCK_SH));
    TRY(catalog_load(repository));
    TRY(repository_refuse_link(repository, "packs"));
    return packs_load(repository);
}

enum outcome repository_open(struct repository *repository, const char *passphrase)
{
    TRY(repository->is_new ? create(repository, passphrase) : OUTCOME_OK);
    TRY(repository->is_new ? OUTCOME_OK : read_keys(repository, passphrase));
    return repository_relock(repository, repository->use);
}

void repository_unlock(struct repository *repository)
{
    forget_files(repository);
    if (repository->lock >= 0) {
        close(repository->lock);
    }
    repository->lock = -1;
}

void repository_close(struct repository *repository)
{
    repository_unlock(repository);
    explicit_bzero(repository, sizeof *repository);
    repository->lock = -1;
}

/* --- Its files --- */

const char *repository_path(const struct repository *repository, const char *name,
                            char path[PATH_MAX])
{
    const int bytes = snprintf(path, PATH_MAX, "%s/%s", repository->path, name);
    CHECK(bytes < PATH_MAX);
    return path;
}

int repository_try_write(const struct repository *repository, const char *name, const void *data,
                         size_t bytes)
{
    char path[PATH_MAX], temporary[PATH_MAX + sizeof ".new"];
    struct stat about;
    int error = 0;
    repository_path(repository, name, path);
    for (char *slash = path + strlen(repository->path);
         error == 0 && (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = 0; /* whoever created it may have been killed before the flush */
        error = mkdir(path, 0700) == 0 || errno == EEXIST ? file_keep_name(path) : errno;
    }
    (void)snprintf(temporary, sizeof temporary, "%s.new", path);
    if (error == 0 && lstat(temporary, &about) == 0 && unlink(temporary) != 0) {
        return errno; /* it may be a link, which file_write would follow */
    }
    return error != 0 ? error : file_write(path, data, bytes);
}

enum outcome repository_write(struct repository *repository, const char *name, const void *data,
                              size_t bytes)
{
    TRY(check_error(repository, "write", name,
                    repository_try_write(repository, name, data, bytes)));
    repository->written_bytes += bytes;
    return OUTCOME_OK;
}

/* If this fails, the far copy only keeps a file too many. */
static void note_deletion(const struct repository *repository, const char *name)
{
    char path[PATH_MAX];
    const int journal = open(repository_path(repository, REPOSITORY_PRUNED, path),
                             O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (journal >= 0) {
        (void)flock(journal, LOCK_EX);
        (void)dprintf(journal, "%s\n", name);
        close(journal);
    }
}

enum outcome repository_delete(struct repository *repository, const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    if (lstat(repository_path(repository, name, path), &about) != 0 || unlink(path) != 0) {
        return check_error(repository, "delete", name, errno == ENOENT ? 0 : errno);
    }
    note_deletion(repository, name);
    repository->deleted_bytes += (uint64_t)about.st_size;
    return OUTCOME_OK;
}

enum outcome repository_sync(const struct repository *repository, const char *name)
{
    char path[PATH_MAX];
    const int error = file_keep_name(repository_path(repository, name, path));
    return check_error(repository, "flush", name, error == ENOENT ? 0 : error);
}

enum outcome repository_list(struct repository *repository, const char *directory,
                             repository_visit_fn *visit)
{
    char path[PATH_MAX], name[REPOSITORY_NAME_BYTES];
    enum outcome outcome = OUTCOME_OK;
    TRY(repository_refuse_link(repository, directory));
    DIR *entries = opendir(repository_path(repository, directory, path));
    if (entries == NULL) {
        return check_error(repository, "read", directory, errno == ENOENT ? 0 : errno);
    }
    while (outcome == OUTCOME_OK) {
        errno = 0;
        const struct dirent *entry = readdir(entries);
        if (entry == NULL) {
            outcome = check_error(repository, "read", directory, errno);
            break;
        }
        if (entry->d_name[0] != '.' &&
            snprintf(name, sizeof name, "%s/%s", directory, entry->d_name) < (int)sizeof name) {
            outcome = visit(repository, name);
        }
    }
    closedir(entries);
    return outcome;
}

void repository_box(const uint8_t key[32], struct blob_address address, const void *plain,
                    size_t bytes, uint8_t *box)
{
    repository_random(box, REPOSITORY_NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(box + REPOSITORY_NONCE_BYTES, NULL, plain, bytes,
                                               (const uint8_t *)&address, sizeof address, NULL, box,
                                               key);
}

bool repository_unbox(const uint8_t key[32], struct blob_address address, const uint8_t *box,
                      size_t bytes, void *plain)
{
    return crypto_aead_xchacha20poly1305_ietf_decrypt(
               plain, NULL, NULL, box + REPOSITORY_NONCE_BYTES, bytes + REPOSITORY_TAG_BYTES,
               (const uint8_t *)&address, sizeof address, box, key) == 0;
}

void repository_random(void *buffer, size_t bytes)
{
    const int error = secrets_draw_bytes(buffer, bytes);
    CHECK(error == 0); /* secrets_prepare got some */
}

void *repository_need(void *memory)
{
    if (memory == NULL) {
        exit((int)outcome_fail(OUTCOME_FAILED, "this machine has too little free memory; no backup "
                                               "is harmed; end something, then run it again"));
    }
    return memory;
}
