#include "cluster-sim/command/compose/data/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <locale.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/tar_head.h"
#include "include/check.h"

static const char *reason_of(struct archive *archive)
{
    const char *text = archive_error_string(archive);
    return text != NULL ? text : "it is damaged";
}

static void show_progress(struct archive *tar)
{
    if (progress_is_due()) {
        progress("  copied %lld MiB", (long long)archive_filter_bytes(tar, 0) >> 20);
    }
}

/* --- Reading --- */

static bool fail_read(struct stream *stream, const char *reason)
{
    return stream_fail(stream, "cannot read the tar archive: %s", reason);
}

/* `..` stays, for the stream's reader to refuse. */
static void copy_normalized(char to[PATH_MAX], const char *path)
{
    char *end = to;
    for (size_t bytes; *(path += strspn(path, "/")) != 0; path += bytes) {
        bytes = strcspn(path, "/");
        if (bytes != 1 || *path != '.') {
            end = mempcpy(stpcpy(end, end == to ? "" : "/"), path, bytes);
        }
    }
    *end = 0;
}

static bool take_header(struct stream *stream, struct archive_entry *member)
{
    struct stream_entry *entry = &stream->entry;
    const char *path = archive_entry_pathname(member), *hard = archive_entry_hardlink(member);
    const char *link = hard != NULL ? hard : archive_entry_symlink(member);
    const mode_t mode = hard != NULL ? S_IFREG : archive_entry_mode(member);
    link = link != NULL ? link : "";
    if (path == NULL || strlen(path) >= PATH_MAX || strlen(link) >= PATH_MAX ||
        (uint64_t)archive_entry_uid(member) >= UINT32_MAX ||
        (uint64_t)archive_entry_gid(member) >= UINT32_MAX || (mode & S_IFMT) == 0) {
        return fail_read(stream, "a member has an invalid name, type or owner");
    }
    entry->header = (struct stream_header){
        .mode = mode,
        .uid = (uint32_t)archive_entry_uid(member),
        .gid = (uint32_t)archive_entry_gid(member),
        .mtime_s = archive_entry_mtime(member),
        .mtime_ns = (uint32_t)archive_entry_mtime_nsec(member),
        .device = archive_entry_rdev(member),
        .bytes = S_ISREG(mode) && hard == NULL ? (uint64_t)archive_entry_size(member) : 0};
    copy_normalized(entry->path, path);
    strcpy(entry->link, S_ISLNK(mode) ? link : "");
    if (hard != NULL) {
        copy_normalized(entry->link, hard);
    }
    return true;
}

static bool take_xattrs(struct stream *stream, struct archive_entry *member)
{
    struct stream_xattr xattr;
    size_t bytes;
    bool loses_acl = archive_entry_acl_types(member) != 0;
    archive_entry_xattr_reset(member);
    while (archive_entry_xattr_next(member, &xattr.name, &xattr.value, &bytes) == ARCHIVE_OK) {
        xattr.bytes = (uint32_t)bytes;
        loses_acl = loses_acl && strstr(xattr.name, "system.posix_acl_") == NULL;
        if (!stream_add_xattr(stream, xattr)) {
            return false;
        }
    }
    if (loses_acl) {
        stream_notice(stream, "loses its ACL; `tar --xattrs` stores it in a form that is kept");
    }
    return true;
}

/* libarchive may leave out a hole at the end of a file. */
static bool take_content(struct stream *stream, struct archive *tar)
{
    for (uint64_t left = stream->entry.header.bytes, bytes; left > 0; left -= bytes) {
        bytes = left < sizeof stream->piece ? left : sizeof stream->piece;
        const la_ssize_t got = archive_read_data(tar, stream->piece, bytes);
        if (got < 0) {
            return fail_read(stream, reason_of(tar));
        }
        if (got == 0) {
            memset(stream->piece, 0, bytes);
        }
        bytes = got == 0 ? bytes : (uint64_t)got;
        if (!stream_write(stream, stream->piece, bytes)) {
            return false;
        }
        show_progress(tar);
    }
    return archive_read_data_skip(tar) == ARCHIVE_OK || fail_read(stream, reason_of(tar));
}

/* In the C locale, a name that is not ASCII keeps its bytes, with a warning. libarchive accepts an
 * archive that is truncated between two members. */
static bool take_members(struct stream *stream, struct archive *tar)
{
    struct archive_entry *member;
    int result;
    while ((result = archive_read_next_header(tar, &member)) != ARCHIVE_EOF) {
        if (result != ARCHIVE_OK &&
            (result != ARCHIVE_WARN || strstr(reason_of(tar), "current locale") == NULL)) {
            return fail_read(stream, reason_of(tar));
        }
        if (!take_header(stream, member) || !take_xattrs(stream, member) ||
            !stream_write_entry(stream) || !take_content(stream, tar)) {
            return false;
        }
    }
    if (archive_filter_bytes(tar, 0) - archive_read_header_position(tar) < 2 * TAR_BLOCK_BYTES) {
        return fail_read(stream, "it is truncated: its end mark is missing");
    }
    return archive_file_count(tar) > 0 || fail_read(stream, "it has no members");
}

static la_ssize_t read_decompressed(struct archive *tar, void *raw, const void **data)
{
    size_t bytes = 0;
    const int result = archive_read_data_block(raw, data, &bytes, &(la_int64_t){0});
    if (result < ARCHIVE_OK) {
        archive_set_error(tar, EIO, "%s", reason_of(raw));
    }
    return result < ARCHIVE_OK ? -1 : (la_ssize_t)bytes;
}

/* A compressor's checksum comes after the end mark, so the input is read to its end. */
static bool take_rest(struct stream *stream, struct archive *raw)
{
    const void *data;
    size_t bytes;
    int result;
    while ((result = archive_read_data_block(raw, &data, &bytes, &(la_int64_t){0})) == ARCHIVE_OK) {
    }
    return (result == ARCHIVE_EOF && archive_read_close(raw) == ARCHIVE_OK) ||
           fail_read(stream, reason_of(raw));
}

bool tar_to_stream(int file, struct stream *stream)
{
    struct archive *raw = archive_read_new(), *tar = archive_read_new();
    struct archive_entry *whole;
    bool is_done;
    CHECK(raw != NULL);
    CHECK(tar != NULL);
    /* libarchive's own filter ignores gzip's checksum. */
    archive_read_support_filter_program_signature(raw, "gzip -dc", "\x1f\x8b", 2);
    archive_read_support_filter_bzip2(raw);
    archive_read_support_filter_xz(raw);
    archive_read_support_filter_zstd(raw);
    archive_read_support_format_raw(raw);
    archive_read_support_format_tar(tar);
    if (archive_read_open_fd(raw, file, STREAM_PIECE_BYTES) != ARCHIVE_OK ||
        archive_read_next_header(raw, &whole) != ARCHIVE_OK) {
        is_done = fail_read(stream, reason_of(raw));
    } else if (archive_read_open(tar, raw, NULL, read_decompressed, NULL) != ARCHIVE_OK) {
        is_done = fail_read(stream, reason_of(tar));
    } else {
        is_done = take_members(stream, tar) && take_rest(stream, raw) && stream_write_end(stream);
    }
    archive_read_free(tar);
    archive_read_free(raw);
    return is_done;
}

/* --- Writing --- */

static bool fail_write(struct stream *stream, struct archive *tar)
{
    return stream_fail(stream, "cannot write the tar archive: %s",
                       archive_errno(tar) > 0 ? strerror(archive_errno(tar)) : reason_of(tar));
}

static const char *name_member(const char *top, const char *path)
{
    static char name[2 * PATH_MAX];
    (void)snprintf(name, sizeof name, "%s%s%s", top, *path == 0 ? "" : "/", path);
    return name;
}

static bool put_header(struct stream *stream, const char *top, struct archive *tar)
{
    const struct stream_entry *entry = &stream->entry;
    struct archive_entry *member = archive_entry_new();
    struct stream_xattr xattr;
    CHECK(member != NULL);
    archive_entry_copy_pathname(member, name_member(top, entry->path));
    archive_entry_set_mode(member, entry->header.mode);
    archive_entry_set_uid(member, entry->header.uid);
    archive_entry_set_gid(member, entry->header.gid);
    archive_entry_set_mtime(member, entry->header.mtime_s, entry->header.mtime_ns);
    archive_entry_set_rdev(member, entry->header.device);
    archive_entry_set_size(member, (la_int64_t)entry->header.bytes);
    if (S_ISLNK(entry->header.mode)) {
        archive_entry_copy_symlink(member, entry->link);
    } else if (*entry->link != 0) {
        archive_entry_copy_hardlink(member, name_member(top, entry->link));
    }
    for (size_t at = 0; stream_next_xattr(entry, &at, &xattr);) {
        archive_entry_xattr_add_entry(member, xattr.name, xattr.value, xattr.bytes);
    }
    const int result = archive_write_header(tar, member); /* warns of names that are not UTF-8 */
    archive_entry_free(member);
    return result >= ARCHIVE_WARN || fail_write(stream, tar);
}

static bool put_content(struct stream *stream, struct archive *tar)
{
    for (uint64_t left = stream->entry.header.bytes, bytes; left > 0; left -= bytes) {
        bytes = stream_read_piece(stream, left);
        if (bytes == 0 || archive_write_data(tar, stream->piece, bytes) != (la_ssize_t)bytes) {
            return fail_write(stream, tar);
        }
        show_progress(tar);
    }
    return true;
}

/* A failed archive gets no end mark, so nothing is written after an error. */
static la_ssize_t write_unless_failed(struct archive *tar, void *file, const void *data,
                                      size_t bytes)
{
    const ssize_t written = write(*(int *)file, data, bytes);
    if (written < 0) {
        archive_set_error(tar, errno, "write");
    }
    return written;
}

/* In the C locale, libarchive would mark UTF-8 names as binary, and GNU tar would warn of that. */
bool tar_from_stream(struct stream *stream, const char *top, int file)
{
    const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL), before = uselocale(utf8);
    struct archive *tar = archive_write_new();
    CHECK(tar != NULL);
    archive_write_set_format_pax(tar);
    archive_write_set_options(tar, "xattrheader=SCHILY");
    if (archive_write_open(tar, &file, NULL, write_unless_failed, NULL) != ARCHIVE_OK) {
        (void)fail_write(stream, tar);
    }
    while (stream_read_entry(stream) && put_header(stream, top, tar) && put_content(stream, tar)) {
    }
    file = *stream->error == 0 ? file : -1;
    const bool is_done = archive_write_close(tar) == ARCHIVE_OK || fail_write(stream, tar);
    archive_write_free(tar);
    uselocale(before);
    if (utf8 != NULL) {
        freelocale(utf8);
    }
    return is_done && *stream->error == 0;
}
