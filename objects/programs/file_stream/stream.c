#include "objects/programs/file_stream/stream.h"

#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

enum { NS_PER_S = 1000000000 };

static bool fail_broken(struct stream *stream)
{
    stream->is_broken = true;
    return stream_fail(stream, "the transfer was interrupted; run the command again");
}

bool stream_write(struct stream *stream, const void *data, size_t bytes)
{
    return fwrite(data, 1, bytes, stream->file) == bytes || fail_broken(stream);
}

bool stream_write_entry(struct stream *stream)
{
    struct stream_entry *entry = &stream->entry;
    entry->header.path_bytes = (uint16_t)strlen(entry->path);
    entry->header.link_bytes = (uint16_t)strlen(entry->link);
    return stream_write(stream, &entry->header, sizeof entry->header) &&
           stream_write(stream, entry->path, entry->header.path_bytes) &&
           stream_write(stream, entry->link, entry->header.link_bytes) &&
           stream_write(stream, entry->xattrs, entry->header.xattr_bytes);
}

bool stream_write_end(struct stream *stream)
{
    const struct stream_header end = {0};
    return stream_write(stream, &end, sizeof end) &&
           (fflush(stream->file) == 0 || fail_broken(stream));
}

bool stream_add_xattr(struct stream *stream, struct stream_xattr xattr)
{
    struct stream_entry *entry = &stream->entry;
    const size_t bytes = strlen(xattr.name) + 1 + sizeof xattr.bytes + xattr.bytes;
    if (bytes > sizeof entry->xattrs - entry->header.xattr_bytes)
        return stream_fail(stream, "%.300s has more than %d KiB of extended attributes",
                           entry->path, STREAM_XATTR_BYTES_MAX >> 10);
    char *at = stpcpy(entry->xattrs + entry->header.xattr_bytes, xattr.name) + 1;
    memcpy(at, &xattr.bytes, sizeof xattr.bytes);
    if (xattr.bytes > 0)
        memcpy(at + sizeof xattr.bytes, xattr.value, xattr.bytes);
    entry->header.xattr_bytes += (uint32_t)bytes;
    return true;
}

static bool read_all(struct stream *stream, void *data, size_t bytes)
{
    return fread(data, 1, bytes, stream->file) == bytes || fail_broken(stream);
}

static bool is_valid(const struct stream_header *header)
{
    const mode_t mode = header->mode;
    return (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISFIFO(mode) || S_ISCHR(mode) ||
            S_ISBLK(mode)) &&
           (S_ISREG(mode) || S_ISLNK(mode) == (header->link_bytes > 0)) &&
           header->bytes <= (S_ISREG(mode) && header->link_bytes == 0 ? (uint64_t)INT64_MAX : 0) &&
           header->path_bytes < PATH_MAX && header->link_bytes < PATH_MAX &&
           header->xattr_bytes <= STREAM_XATTR_BYTES_MAX && header->mtime_ns < NS_PER_S;
}

static bool is_below_top(const char *path)
{
    for (bool has_more = *path != 0; has_more;) {
        const size_t bytes = strcspn(path, "/");
        if (bytes <= 2 && strspn(path, ".") == bytes)
            return false;
        has_more = path[bytes] != 0;
        path += bytes + 1;
    }
    return true;
}

bool stream_read_entry(struct stream *stream)
{
    static const struct stream_header end;
    struct stream_entry *entry = &stream->entry;
    struct stream_header *header = &entry->header;
    if (!read_all(stream, header, sizeof *header) || memcmp(header, &end, sizeof end) == 0)
        return false;
    if (!is_valid(header))
        return stream_fail(stream, "an invalid file was sent after `%.300s`", entry->path);
    if (!read_all(stream, entry->path, header->path_bytes) ||
        !read_all(stream, entry->link, header->link_bytes) ||
        !read_all(stream, entry->xattrs, header->xattr_bytes))
        return false;
    entry->path[header->path_bytes] = entry->link[header->link_bytes] = 0;
    return (is_below_top(entry->path) && (S_ISLNK(header->mode) || is_below_top(entry->link))) ||
           stream_fail(stream, "`%.300s` is refused: it could lead out of the destination",
                       entry->path);
}

size_t stream_read_piece(struct stream *stream, uint64_t left)
{
    const size_t bytes = left < sizeof stream->piece ? left : sizeof stream->piece;
    return read_all(stream, stream->piece, bytes) ? bytes : 0;
}

bool stream_next_xattr(const struct stream_entry *entry, size_t *offset, struct stream_xattr *xattr)
{
    const size_t left = entry->header.xattr_bytes - *offset;
    xattr->name = entry->xattrs + *offset;
    const size_t head_bytes = strnlen(xattr->name, left) + 1 + sizeof xattr->bytes;
    if (head_bytes > left)
        return false;
    memcpy(&xattr->bytes, xattr->name + head_bytes - sizeof xattr->bytes, sizeof xattr->bytes);
    xattr->value = xattr->name + head_bytes;
    *offset += head_bytes + xattr->bytes;
    return xattr->bytes <= left - head_bytes;
}

/* Also the control characters U+0080 to U+009F. */
static void make_printable(char *text)
{
    for (unsigned char *at = (unsigned char *)text; *at != 0; at++) {
        if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0)
            at[0] = at[1] = '?';
        else if (*at < ' ' || *at == 127)
            *at = '?';
    }
}

bool stream_fail(struct stream *stream, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    if (*stream->error == 0)
        (void)vsnprintf(stream->error, sizeof stream->error, format, values);
    va_end(values);
    make_printable(stream->error);
    return false;
}

void stream_notice(struct stream *stream, const char *text)
{
    char line[STREAM_MESSAGE_BYTES];
    if (stream->notice_count > STREAM_NOTICES_MAX)
        return;
    (void)snprintf(line, sizeof line, "%.300s %s",
                   *stream->entry.path == 0 ? "the source" : stream->entry.path, text);
    make_printable(line);
    (void)fprintf(stderr, "%s\n",
                  stream->notice_count++ < STREAM_NOTICES_MAX ? line : "more notices are omitted");
}
