#include "cluster-sim/command/compose/upload.h"

#include <archive_entry.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"
#include "include/world/container_store.h"

enum { WORLD_PAGE_BYTES = 4096 };

const struct stat upload_private = {.st_mode = S_IFREG | 0600};

static const char *begin_member(struct upload *upload, const char *path, const struct stat *facts,
                                const char *link, uint64_t bytes)
{
    char name[PATH_MAX];
    if (snprintf(name, sizeof name, "%s%s", *path == '/' ? "" : CONTAINER_STORE "/", path) >=
        PATH_MAX) {
        return fault("the name %.200s... is too long", path);
    }
    if (upload->writer == NULL) {
        CHECK(upload->count < sizeof upload->tars / sizeof *upload->tars);
        const char *wrong = scratch_new(&upload->tars[upload->count]);
        if (wrong != NULL) {
            return wrong;
        }
        upload->writer = scratch_write_tar(&upload->tars[upload->count++]);
    }
    struct archive_entry *entry = archive_entry_new();
    CHECK(entry != NULL);
    archive_entry_copy_pathname(entry, name + 1);
    if (link != NULL && S_ISREG(facts->st_mode)) {
        archive_entry_copy_hardlink(entry, link + 1);
    } else {
        archive_entry_copy_symlink(entry, link);
    }
    archive_entry_set_mode(entry, facts->st_mode);
    archive_entry_set_uid(entry, facts->st_uid);
    archive_entry_set_gid(entry, facts->st_gid);
    archive_entry_set_mtime(entry, facts->st_mtime, 0);
    archive_entry_set_size(entry, (la_int64_t)bytes);
    const char *wrong = scratch_admit(&upload->tars[upload->count - 1], bytes);
    if (wrong == NULL && archive_write_header(upload->writer, entry) < ARCHIVE_WARN) {
        wrong = fault_of_archive(upload->writer);
    }
    archive_entry_free(entry);
    upload->bytes += ROOTFS_FILE_BYTES + bytes + -bytes % WORLD_PAGE_BYTES;
    return wrong;
}

static const char *add_data(struct upload *upload, const char *data, size_t bytes)
{
    return archive_write_data(upload->writer, data, bytes) < 0 ? fault_of_archive(upload->writer)
                                                               : NULL;
}

const char *upload_add(struct upload *upload, const char *path, const struct stat *facts,
                       const char *link, struct stretch content)
{
    static char piece[ROOTFS_PIECE_BYTES];
    const char *wrong = begin_member(upload, path, facts, link, content.bytes);
    while (wrong == NULL && content.bytes > 0) {
        const size_t most = content.bytes < sizeof piece ? content.bytes : sizeof piece;
        const ssize_t got = pread(content.file, piece, most, (off_t)content.at);
        if (got <= 0) {
            return got < 0 ? strerror(errno) : "it became shorter while it was read";
        }
        wrong = add_data(upload, piece, (size_t)got);
        content.at += (uint64_t)got;
        content.bytes -= (uint64_t)got;
    }
    return wrong;
}

const char *upload_add_text(struct upload *upload, const char *path, const struct stat *facts,
                            const char *text, size_t bytes)
{
    const char *wrong = begin_member(upload, path, facts, NULL, bytes);
    return wrong == NULL && bytes > 0 ? add_data(upload, text, bytes) : wrong;
}

const char *upload_split(struct upload *upload)
{
    struct archive *writer = upload->writer;
    upload->writer = NULL;
    return writer == NULL ? NULL : scratch_end_tar(writer, NULL);
}

enum outcome upload_send(struct upload *upload, const struct cluster *cluster)
{
    const char *wrong = upload_split(upload);
    enum outcome outcome =
        wrong == NULL
            ? OUTCOME_OK
            : outcome_fail(OUTCOME_FAILED, "cannot pack the files for the world: %s", wrong);
    for (size_t at = 0; at < upload->count; at++) {
        const unsigned long long mib = upload->tars[at].bytes >> 20;
        if (outcome == OUTCOME_OK && mib > 0) {
            progress("copying %llu MiB into the world (part %zu of %zu)", mib, at + 1,
                     upload->count);
        }
        outcome =
            outcome == OUTCOME_OK ? system_add(cluster, "up", upload->tars[at].file) : outcome;
        close(upload->tars[at].file);
    }
    upload->count = upload->bytes = 0;
    return outcome;
}
