#include "objects/programs/file_stream/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "objects/programs/file_stream/paths.h"

#define DIRECTORY (O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* A directory gets its attributes last: new files would change its time, need its permissions, and
 * inherit its default ACL. */
struct deferred {
    struct deferred *next;
    struct stream_header header;
    char data[]; /* its path, NUL, and its extended attributes */
};

struct unpack {
    struct stream *stream;
    const struct unpack_target *target;
    int parent, top;         /* `top` is -1 unless it is a directory */
    char name[NAME_MAX + 1]; /* of the top, in `parent` */
    bool is_inside;          /* `parent` is the destination */
    bool cannot_chown;
    char temporary[32];
    struct deferred *deferred;
    size_t deferred_bytes;
};

static bool refuse(struct unpack *unpack, const char *reason)
{
    const char *path = unpack->stream->entry.path;
    const char *name = unpack->is_inside && strcmp(unpack->name, ".") != 0 ? unpack->name : "";
    return stream_fail(unpack->stream, "cannot write %.200s%s%.100s%s%.300s: %s",
                       unpack->target->path, *name == 0 ? "" : "/", name, *path == 0 ? "" : "/",
                       path, reason);
}

static bool fail(struct unpack *unpack)
{
    return refuse(unpack, strerror(errno));
}

/* --- One file. These functions set errno if they return false. --- */

/* An empty name stands for `file` itself. */
static bool set_owner(struct unpack *unpack, int file, const char *name)
{
    const struct stream_header *header = &unpack->stream->entry.header;
    if (!unpack->target->keeps_owners ||
        fchownat(file, name, header->uid, header->gid, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0)
        return true;
    if (errno != EPERM || geteuid() == 0)
        return false;
    if (!unpack->cannot_chown)
        stream_notice(unpack->stream, "and all other files become yours: only root keeps owners");
    unpack->cannot_chown = true;
    return true;
}

/* The owner comes first: chown(2) clears set-ID bits and file capabilities. */
static bool set_attributes(struct unpack *unpack, int file)
{
    const struct stream_entry *entry = &unpack->stream->entry;
    const struct timespec time = {entry->header.mtime_s, entry->header.mtime_ns};
    const bool keeps_all = unpack->target->keeps_privileges;
    const mode_t mode =
        entry->header.mode & (keeps_all || S_ISDIR(entry->header.mode) ? 07777 : 01777);
    struct stream_xattr xattr;
    if (!set_owner(unpack, file, ""))
        return false;
    for (size_t at = 0; keeps_all && stream_next_xattr(entry, &at, &xattr);) {
        if (fsetxattr(file, xattr.name, xattr.value, xattr.bytes, 0) == 0)
            continue;
        if (errno != EOPNOTSUPP)
            return false;
        stream_notice(unpack->stream, "loses an extended attribute that is not supported");
    }
    if (mode != (entry->header.mode & 07777))
        stream_notice(unpack->stream, "loses its set-user-ID or set-group-ID bit");
    return fchmod(file, mode) == 0 && futimens(file, (struct timespec[]){time, time}) == 0;
}

/* A piece of zeros becomes a hole, unless it is the last one, which sets the size. */
static bool write_content(struct stream *stream, int file)
{
    const uint64_t all = stream->entry.header.bytes;
    const char *piece = stream->piece;
    for (uint64_t at = 0, bytes; at < all; at += bytes) {
        bytes = stream_read_piece(stream, all - at);
        if (bytes == 0)
            return false;
        if (at + bytes < all && *piece == 0 && memcmp(piece, piece + 1, bytes - 1) == 0)
            continue;
        for (size_t done = 0; done < bytes;) {
            const ssize_t written = pwrite(file, piece + done, bytes - done, (off_t)(at + done));
            if (written < 0)
                return false;
            done += (size_t)written;
        }
    }
    return true;
}

static bool create_regular(struct unpack *unpack, int parent)
{
    const int file =
        openat(parent, unpack->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0)
        return false;
    const bool is_done = write_content(unpack->stream, file) && set_attributes(unpack, file);
    return close(file) == 0 && is_done;
}

static bool create_hard_link(struct unpack *unpack, int parent)
{
    const char *name;
    const int from = paths_open_parent(unpack->top, unpack->stream->entry.link, false, &name);
    if (from < 0)
        return false;
    const bool is_done = linkat(from, name, parent, unpack->temporary, 0) == 0;
    close(from);
    return is_done;
}

static bool create_special(struct unpack *unpack, int parent)
{
    const struct stream_header *header = &unpack->stream->entry.header;
    const struct timespec time = {header->mtime_s, header->mtime_ns};
    const char *name = unpack->temporary;
    const int result = S_ISLNK(header->mode)
                           ? symlinkat(unpack->stream->entry.link, parent, name)
                           : mknodat(parent, name, header->mode & (S_IFMT | 0777), header->device);
    return result == 0 && set_owner(unpack, parent, name) &&
           utimensat(parent, name, (struct timespec[]){time, time}, AT_SYMLINK_NOFOLLOW) == 0;
}

/* The space is reserved first, so that a full disk leaves the old content. */
static bool overwrite_mount_point(struct unpack *unpack, int parent, const char *name)
{
    const int flags = O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
    const off_t bytes = (off_t)unpack->stream->entry.header.bytes;
    const int from = openat(parent, unpack->temporary, O_RDONLY | flags);
    if (from < 0)
        return false;
    const int to = openat(parent, name, O_WRONLY | flags);
    bool is_done = to >= 0 && (bytes == 0 || fallocate(to, FALLOC_FL_KEEP_SIZE, 0, bytes) == 0);
    for (off_t at = 0; is_done && at < bytes;)
        is_done = sendfile(to, from, &at, (size_t)(bytes - at)) > 0;
    is_done = is_done && ftruncate(to, bytes) == 0 && set_attributes(unpack, to);
    close(from);
    return to >= 0 && close(to) == 0 && is_done;
}

/* --- The tree --- */

static bool put_file(struct unpack *unpack, int parent, const char *name)
{
    const struct stream_header *header = &unpack->stream->entry.header;
    const bool has_content = S_ISREG(header->mode) && header->link_bytes == 0;
    if ((S_ISCHR(header->mode) || S_ISBLK(header->mode)) && !unpack->target->keeps_privileges) {
        stream_notice(unpack->stream, "is not copied: it is a device");
        return unpack->top >= 0 || refuse(unpack, "there is nothing to copy");
    }
    bool is_done = has_content             ? create_regular(unpack, parent)
                   : S_ISREG(header->mode) ? create_hard_link(unpack, parent)
                                           : create_special(unpack, parent);
    if (is_done && renameat(parent, unpack->temporary, parent, name) != 0)
        is_done = errno == EBUSY && has_content && overwrite_mount_point(unpack, parent, name);
    is_done = is_done || fail(unpack);
    (void)unlinkat(parent, unpack->temporary, 0); /* rename(2) may leave a hard link, too */
    return is_done;
}

static bool defer(struct unpack *unpack)
{
    const struct stream_entry *entry = &unpack->stream->entry;
    const size_t bytes =
        sizeof(struct deferred) + strlen(entry->path) + 1 + entry->header.xattr_bytes;
    unpack->deferred_bytes += bytes;
    struct deferred *deferred =
        unpack->deferred_bytes > STREAM_DEFERRED_BYTES_MAX ? NULL : malloc(bytes);
    if (deferred == NULL)
        return refuse(unpack, "there are too many directories; copy them in parts");
    *deferred = (struct deferred){unpack->deferred, entry->header};
    memcpy(stpcpy(deferred->data, entry->path) + 1, entry->xattrs, entry->header.xattr_bytes);
    unpack->deferred = deferred;
    return true;
}

static bool put_at(struct unpack *unpack, int parent, const char *name)
{
    struct stat facts;
    if (unpack->target->may_write != NULL && !unpack->target->may_write(parent, name))
        return refuse(unpack, "it is protected");
    if (!S_ISDIR(unpack->stream->entry.header.mode))
        return put_file(unpack, parent, name);
    if (fstatat(parent, name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
        return mkdirat(parent, name, 0700) == 0 ? defer(unpack) : fail(unpack);
    if (!S_ISDIR(facts.st_mode))
        return refuse(unpack, "a directory cannot replace a file or a symbolic link");
    return !unpack->target->keeps_owners || defer(unpack);
}

static int open_parent(const struct unpack *unpack, const char **name)
{
    const char *path = unpack->stream->entry.path;
    return paths_open_parent(unpack->top, *path == 0 ? "." : path, true, name);
}

static bool put_below(struct unpack *unpack)
{
    const char *name;
    const int parent = open_parent(unpack, &name);
    if (parent < 0)
        return errno == ENOTDIR || errno == ELOOP || unpack->top < 0
                   ? refuse(unpack, "its path leads through a symbolic link or a file")
                   : fail(unpack);
    const bool is_done = put_at(unpack, parent, name);
    close(parent);
    return is_done;
}

static bool find_destination(struct unpack *unpack)
{
    const struct unpack_target *target = unpack->target;
    unpack->parent = paths_resolve(target->path, true, unpack->name);
    if (unpack->parent < 0)
        return fail(unpack);
    const int directory = openat(unpack->parent, unpack->name, O_PATH | DIRECTORY);
    if (directory < 0)
        return !target->needs_directory || fail(unpack);
    if (target->needs_directory) {
        unpack->top = directory;
        return true;
    }
    close(unpack->parent);
    unpack->parent = directory;
    unpack->is_inside = true;
    (void)snprintf(unpack->name, sizeof unpack->name, "%s", target->name);
    return true;
}

static bool put_top(struct unpack *unpack)
{
    if (!stream_read_entry(unpack->stream) || *unpack->stream->entry.path != 0)
        return refuse(unpack, "the source was not sent");
    const bool is_directory = S_ISDIR(unpack->stream->entry.header.mode);
    if (!is_directory && !unpack->is_inside && paths_names_directory(unpack->target->path))
        return refuse(unpack, "there is no such directory");
    if (S_ISLNK(unpack->stream->entry.header.mode) && !unpack->is_inside &&
        unpack->target->refuses_link)
        return refuse(unpack, "the source is a symbolic link; add -L, or copy it into a directory");
    if (!put_at(unpack, unpack->parent, unpack->name))
        return false;
    unpack->top = is_directory ? openat(unpack->parent, unpack->name, O_PATH | DIRECTORY) : -1;
    return !is_directory || unpack->top >= 0 || fail(unpack);
}

static void finish_directory(struct unpack *unpack, const struct deferred *deferred)
{
    struct stream_entry *entry = &unpack->stream->entry;
    const char *name;
    entry->header = deferred->header;
    strcpy(entry->path, deferred->data);
    memcpy(entry->xattrs, deferred->data + strlen(entry->path) + 1, entry->header.xattr_bytes);
    const int parent = open_parent(unpack, &name);
    const int directory = parent < 0 ? -1 : openat(parent, name, O_RDONLY | DIRECTORY);
    if (directory < 0 || !set_attributes(unpack, directory))
        (void)fail(unpack);
    if (directory >= 0)
        close(directory);
    if (parent >= 0)
        close(parent);
}

bool stream_unpack(struct stream *stream, const struct unpack_target *target)
{
    struct unpack unpack = {.stream = stream, .target = target, .parent = -1, .top = -1};
    unsigned long long unique;
    if (getrandom(&unique, sizeof unique, 0) < 0)
        return fail(&unpack);
    (void)snprintf(unpack.temporary, sizeof unpack.temporary, ".eidolon-%016llx", unique);
    const mode_t mask = umask(0);
    if (find_destination(&unpack) && (target->needs_directory || put_top(&unpack))) {
        while (stream_read_entry(stream) && put_below(&unpack)) {
        }
    }
    for (struct deferred *next; unpack.deferred != NULL; unpack.deferred = next) {
        next = unpack.deferred->next;
        finish_directory(&unpack, unpack.deferred);
        free(unpack.deferred);
    }
    umask(mask);
    if (unpack.top >= 0)
        close(unpack.top);
    if (unpack.parent >= 0)
        close(unpack.parent);
    return *stream->error == 0;
}
