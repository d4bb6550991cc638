#include "cluster-sim/command/history/objects/python_files.h"

#include <archive.h>
#include <archive_entry.h>
#include <sodium.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/rootfs/python.h"
#include "include/check.h"

#define OWN_DIRECTORY "usr/lib/eidolon/"
#define MANIFEST OWN_DIRECTORY "python/manifest"
#define PROGRAM OWN_DIRECTORY "python/bin/python3"
#define WANTED OWN_DIRECTORY "python-wanted"

enum { MEMBER_BYTES_MAX = 32 << 20, MANIFEST_BYTES_MAX = 1 << 20, BLOCK_BYTES = 4096 };
enum { DIGITS = 2 * crypto_hash_sha256_BYTES };

/* A file. Of a larger one only the end is kept, which matches no member. */
struct content {
    enum status status;
    uint64_t bytes;
    char data[MEMBER_BYTES_MAX + 1];
};

static struct remote remote;
static struct remote_item item;
static struct content ours, theirs;
static char their_manifest[MANIFEST_BYTES_MAX];

static enum outcome read_theirs(const char *path)
{
    bool over = true;
    theirs.bytes = 0;
    theirs.data[0] = 0;
    TRY(remote_ask(&remote, "get", path));
    TRY(remote_take(&remote, &item, &over, &theirs.status));
    if (over) {
        return OUTCOME_OK;
    }
    for (uint64_t left = item.bytes; left > 0; left -= theirs.bytes) {
        theirs.bytes = left < MEMBER_BYTES_MAX ? left : MEMBER_BYTES_MAX;
        TRY(remote_read(&remote, theirs.data, theirs.bytes));
    }
    theirs.data[theirs.bytes] = 0;
    return remote_finish(&remote, &theirs.status);
}

/* Unlike `look`, a listing shows a dangling symbolic link. */
static enum outcome find_name(const char *path, bool *exists)
{
    char directory[PATH_MAX];
    enum status status;
    text_copy(directory, sizeof directory, path);
    char *slash = strrchr(directory, '/');
    const char *name = slash == NULL ? path : slash + 1;
    *(slash == NULL ? directory : slash) = 0;
    *exists = false;
    TRY(remote_ask(&remote, "list", directory));
    for (bool over = false; !over;) {
        TRY(remote_take(&remote, &item, &over, &status));
        *exists |= !over && strcmp(item.name, name) == 0;
    }
    return OUTCOME_OK;
}

static bool is_in_manifest(const struct content *content, const char *path)
{
    char digits[DIGITS + 1], line[DIGITS + PATH_MAX + 8];
    uint8_t digest[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(digest, (const uint8_t *)content->data, content->bytes);
    format_hex(digest, sizeof digest, digits);
    (void)snprintf(line, sizeof line, "%s  /%s\n", digits, path);
    return strstr(their_manifest, line) != NULL;
}

/* Directories and symbolic links are only ever added. */
static enum outcome decide(const char *path, bool is_file, bool wants_all, bool *installs)
{
    bool exists;
    if (is_file && strncmp(path, OWN_DIRECTORY, strlen(OWN_DIRECTORY)) == 0) {
        /* A new executable is what gives a process the new files. */
        *installs = wants_all || strcmp(path, PROGRAM) == 0 || !is_in_manifest(&ours, path);
        return OUTCOME_OK;
    }
    TRY(find_name(path, &exists));
    TRY(read_theirs(path));
    *installs = !exists;
    if (!exists || !is_file ||
        (theirs.bytes == ours.bytes && memcmp(theirs.data, ours.data, ours.bytes) == 0)) {
        return OUTCOME_OK;
    }
    *installs = is_in_manifest(&theirs, path);
    if (!*installs) {
        printf("/%s is your own file, and stays\n", path);
    }
    return OUTCOME_OK;
}

static enum outcome compare_member(struct archive_entry *entry, const char *path,
                                   struct python_files *files)
{
    bool installs = false;
    TRY(decide(path, archive_entry_filetype(entry) == AE_IFREG, files->wants_all, &installs));
    if (installs) {
        tar_add_entry(&files->tar, entry, ours.data);
        files->count++;
        files->new_bytes += ours.bytes + BLOCK_BYTES;
    }
    return OUTCOME_OK;
}

static enum outcome compare_manifest(struct archive_entry *entry, const char *path,
                                     struct python_files *files)
{
    (void)entry;
    if (strstr(path, "/__pycache__/") != NULL) {
        memcpy(&files->magic, ours.data, sizeof files->magic);
    }
    files->has_manifest = their_manifest[0] != 0;
    files->is_current = strcmp(path, MANIFEST) == 0 && strcmp(ours.data, their_manifest) == 0;
    return OUTCOME_OK;
}

/* Is called with the member's content in `ours`. */
typedef enum outcome visitor(struct archive_entry *entry, const char *path,
                             struct python_files *files);

static enum outcome read_members(struct archive *archive, visitor *visit,
                                 struct python_files *files)
{
    char file[PATH_MAX], path[PATH_MAX] = "";
    struct archive_entry *entry;
    TRY(own_file_find(python_archive(files->minor), file));
    TRY(read_theirs(MANIFEST));
    text_copy(their_manifest, sizeof their_manifest, theirs.data);
    archive_read_support_format_tar(archive);
    int result = archive_read_open_filename(archive, file, 1 << 16);
    while (result == ARCHIVE_OK &&
           (result = archive_read_next_header(archive, &entry)) == ARCHIVE_OK &&
           archive_read_data(archive, ours.data, MEMBER_BYTES_MAX) == archive_entry_size(entry)) {
        ours.bytes = (uint64_t)archive_entry_size(entry);
        ours.data[ours.bytes] = 0;
        text_copy(path, sizeof path, archive_entry_pathname(entry));
        char *slash = strrchr(path, '/');
        if (slash != NULL && slash[1] == 0) {
            *slash = 0;
        }
        TRY(visit(entry, path, files));
    }
    return result == ARCHIVE_EOF && strcmp(path, MANIFEST) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "%s failed: %s is damaged; install Eidolon again",
                              remote.what, file);
}

static enum outcome visit_members(const struct cluster *cluster, const char *what, visitor *visit,
                                  struct python_files *files)
{
    TRY(remote_open(&remote, cluster, what));
    struct archive *archive = archive_read_new();
    CHECK(archive != NULL);
    const enum outcome outcome = read_members(archive, visit, files);
    archive_read_free(archive);
    remote_close(&remote);
    return outcome;
}

/* Into `theirs`. */
static enum outcome fetch(const struct cluster *cluster, const char *what, const char *path)
{
    TRY(remote_open(&remote, cluster, what));
    const enum outcome outcome = read_theirs(path);
    remote_close(&remote);
    return outcome;
}

enum outcome python_files_choose(const struct cluster *cluster, const char *what, unsigned *minor)
{
    TRY(fetch(cluster, what, PYTHON_OF_IMAGE));
    const bool has_own = theirs.bytes > 0;
    TRY(fetch(cluster, what, PYTHON_DEBIAN_VERSION));
    *minor = python_for_system(theirs.data, has_own);
    return OUTCOME_OK;
}

enum outcome python_files_note(const struct cluster *cluster, const char *what, unsigned minor)
{
    char text[16];
    enum status status = STATUS_OK;
    const size_t bytes = (size_t)snprintf(text, sizeof text, "3.%u\n", minor);
    TRY(remote_open(&remote, cluster, what));
    enum outcome outcome = remote_put(&remote, WANTED, bytes, 0644);
    outcome = outcome == OUTCOME_OK ? remote_send(&remote, text, bytes) : outcome;
    outcome = outcome == OUTCOME_OK ? remote_finish(&remote, &status) : outcome;
    remote_close(&remote);
    return outcome != OUTCOME_OK || status == STATUS_OK
               ? outcome
               : outcome_fail(OUTCOME_FAILED, "%s failed: cannot write /" WANTED ": %s", what,
                              status_sentence(status));
}

enum outcome python_files_recall(const struct cluster *cluster, const char *what, unsigned *minor)
{
    TRY(fetch(cluster, what, WANTED));
    if (sscanf(theirs.data, "3.%3u", minor) != 1) {
        *minor = PYTHON_MINOR_OLD;
    }
    return OUTCOME_OK;
}

enum outcome python_files_look(const struct cluster *cluster, const char *what,
                               struct python_files *files)
{
    return visit_members(cluster, what, compare_manifest, files);
}

enum outcome python_files_compare(const struct cluster *cluster, const char *what,
                                  struct python_files *files)
{
    const int file = memfd_create("python", MFD_CLOEXEC);
    files->tar = tar_begin(file < 0 ? NULL : fdopen(file, "w+"));
    return visit_members(cluster, what, compare_member, files);
}
