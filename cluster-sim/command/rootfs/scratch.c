#include "cluster-sim/command/rootfs/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"

static char directory_path[PATH_MAX] = ".";

const char *fault(const char *format, ...)
{
    static char text[768];
    char made[sizeof text]; /* the last one may be part of this one */
    va_list values;
    va_start(values, format);
    (void)vsnprintf(made, sizeof made, format, values);
    va_end(values);
    for (char *at = made; *at != 0; at++) {
        if ((unsigned char)*at < ' ' || *at == 127) {
            *at = '?';
        }
    }
    return strcpy(text, made);
}

const char *fault_of_archive(struct archive *archive)
{
    const char *said = archive_error_string(archive);
    return fault("%s", said == NULL ? "it is damaged" : said);
}

/* --- Files without a name --- */

void scratch_choose(const char *directory)
{
    text_copy(directory_path, sizeof directory_path, directory);
    do {
        char *slash = strrchr(directory_path, '/');
        if (slash == NULL) {
            strcpy(directory_path, ".");
            return;
        }
        slash[slash == directory_path] = 0;
    } while (strcmp(directory_path, "/") != 0 && access(directory_path, F_OK) != 0);
}

const char *scratch_new(struct stretch *made)
{
    char path[PATH_MAX + 32];
    *made = (struct stretch){.file = open(directory_path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
    if (made->file < 0 && errno == EOPNOTSUPP) {
        (void)snprintf(path, sizeof path, "%s/.creating-XXXXXX", directory_path);
        made->file = mkostemp(path, O_CLOEXEC);
        if (made->file >= 0) {
            unlink(path);
        }
    }
    return made->file >= 0
               ? NULL
               : fault("no file can be made in %s: %s", directory_path, strerror(errno));
}

const char *scratch_admit(const struct stretch *file, uint64_t bytes)
{
    const uint64_t most = (uint64_t)ROOTFS_UNPACKED_MIB_MAX << 20;
    return bytes < most && file->bytes <= most - bytes
               ? NULL
               : fault("it is too large: unpacked it has more than %d MiB; leave something out, "
                       "and add it with `put` later",
                       ROOTFS_UNPACKED_MIB_MAX);
}

static bool would_fill_disk(int file, size_t bytes)
{
    struct statvfs disk;
    if (fstatvfs(file, &disk) != 0 || disk.f_blocks == 0) {
        return false;
    }
    const uint64_t share = disk.f_blocks / 100 * disk.f_frsize, most = ROOTFS_DISK_SPARE_MIB << 20;
    return disk.f_bavail * disk.f_frsize < bytes + (share < most ? share : most);
}

/* Returns 0 or an errno value. A whole piece of zeros becomes a hole. */
static int append(int file, const char *data, size_t bytes)
{
    if (bytes == ROOTFS_PIECE_BYTES && data[0] == 0 && memcmp(data, data + 1, bytes - 1) == 0) {
        const off_t end = lseek(file, (off_t)bytes, SEEK_CUR);
        return end >= 0 && ftruncate(file, end) == 0 ? 0 : errno;
    }
    return would_fill_disk(file, bytes) ? ENOSPC : file_write_all(file, data, bytes);
}

const char *scratch_add(struct stretch *file, const void *data, size_t bytes)
{
    static uint64_t all_bytes;
    const char *wrong = scratch_admit(file, bytes);
    if (wrong != NULL) {
        return wrong;
    }
    int error = append(file->file, data, bytes);
    file->bytes += bytes;
    all_bytes += bytes;
    if (progress_is_due()) {
        progress("  preparing the system's files: %llu MiB written",
                 (unsigned long long)(all_bytes >> 20));
    }
    return error == 0 ? NULL
                      : fault("it cannot be unpacked in %s: %s", directory_path, strerror(error));
}

const char *scratch_add_member(struct stretch *file, struct archive *archive)
{
    static char piece[ROOTFS_PIECE_BYTES];
    const char *wrong = NULL;
    la_ssize_t got = 0;
    while (wrong == NULL && (got = archive_read_data(archive, piece, sizeof piece)) > 0) {
        wrong = scratch_add(file, piece, (size_t)got);
    }
    return got < 0 ? fault("it is damaged or ends too early (%s)", fault_of_archive(archive))
                   : wrong;
}

/* --- Reading --- */

/* One archive at a time reads from a file. */
static la_ssize_t read_stretch(struct archive *archive, void *context, const void **data)
{
    static char piece[ROOTFS_PIECE_BYTES];
    struct stretch *from = context;
    size_t bytes = from->bytes < sizeof piece ? (size_t)from->bytes : sizeof piece;
    ssize_t got = pread(from->file, piece, bytes, (off_t)from->at);
    if (got < 0) {
        archive_set_error(archive, errno, "%s", strerror(errno));
        return ARCHIVE_FATAL;
    }
    from->at += (uint64_t)got;
    from->bytes -= (uint64_t)got;
    *data = piece;
    return got;
}

static la_int64_t skip_stretch(struct archive *archive, void *context, la_int64_t wanted)
{
    struct stretch *from = context;
    uint64_t bytes = (uint64_t)wanted < from->bytes ? (uint64_t)wanted : from->bytes;
    (void)archive;
    from->at += bytes;
    from->bytes -= bytes;
    return (la_int64_t)bytes;
}

struct archive *stretch_read_tar(struct stretch *from)
{
    struct archive *archive = archive_read_new();
    CHECK(archive != NULL);
    archive_read_support_format_tar(archive);
    /* If that fails, so does the first look at a member. */
    (void)archive_read_open2(archive, from, NULL, read_stretch, skip_stretch, NULL);
    return archive;
}

struct archive *stretch_read_unpacked(struct stretch *from, bool has_digest, bool *packed,
                                      const char **wrong)
{
    struct archive_entry *entry;
    struct archive *archive = archive_read_new();
    CHECK(archive != NULL);
    if (has_digest) {
        archive_read_support_filter_gzip(archive);
    } else { /* the library does not look at gzip's checksum */
        archive_read_support_filter_program_signature(archive, "gzip -dc", "\x1f\x8b", 2);
    }
    archive_read_support_filter_bzip2(archive);
    archive_read_support_filter_compress(archive);
    archive_read_support_filter_lz4(archive);
    archive_read_support_filter_lzip(archive);
    archive_read_support_filter_lzma(archive);
    archive_read_support_filter_xz(archive);
    archive_read_support_filter_zstd(archive);
    archive_read_support_format_raw(archive);
    archive_read_support_format_empty(archive);
    if (archive_read_open2(archive, from, NULL, read_stretch, NULL, NULL) == ARCHIVE_OK) {
        int result = archive_read_next_header(archive, &entry);
        *packed = archive_filter_count(archive) > 1;
        if (result == ARCHIVE_OK) {
            return archive;
        }
        if (result == ARCHIVE_EOF) {
            archive_read_free(archive);
            return NULL;
        }
        archive_set_error(archive, 0, "damaged");
    }
    *wrong = fault("it is no tar archive, or is damaged (%s)", fault_of_archive(archive));
    archive_read_free(archive);
    return NULL;
}

/* --- Writing --- */

static la_ssize_t write_scratch(struct archive *archive, void *context, const void *data,
                                size_t bytes)
{
    const char *wrong = scratch_add(context, data, bytes);
    if (wrong != NULL) {
        archive_set_error(archive, 0, "%s", wrong);
    }
    return wrong == NULL ? (la_ssize_t)bytes : ARCHIVE_FATAL;
}

struct archive *scratch_write_tar(struct stretch *to)
{
    struct archive *tar = archive_write_new();
    CHECK(tar != NULL);
    archive_write_set_format_pax_restricted(tar);
    /* Names are bytes, whatever this machine's language is. */
    (void)archive_write_set_options(tar, "hdrcharset=BINARY,xattrheader=SCHILY");
    archive_write_set_bytes_per_block(tar, ROOTFS_PIECE_BYTES);
    archive_write_set_bytes_in_last_block(tar, 1);
    (void)archive_write_open(tar, to, NULL, write_scratch, NULL);
    return tar;
}

const char *scratch_end_tar(struct archive *tar, const char *wrong)
{
    if (wrong != NULL) {
        archive_write_fail(tar);
    } else if (archive_write_close(tar) != ARCHIVE_OK) {
        wrong = fault_of_archive(tar);
    }
    archive_write_free(tar);
    return wrong;
}
