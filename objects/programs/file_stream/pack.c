#include "objects/programs/file_stream/pack.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "objects/programs/file_stream/paths.h"

enum { PROC_MAGIC = 0x9fa0, SYSFS_MAGIC = 0x62656572 };

struct pack {
    struct stream *stream;
    const struct pack_source *source;
    void *first_names; /* tsearch(3) */
    unsigned depth;
};

/* Of a file with hard links. The time tells it from a later file with the same inode number. */
struct first_name {
    uint64_t key[4];
    char path[];
};

static bool fail(struct pack *pack)
{
    const char *path = pack->stream->entry.path;
    return stream_fail(pack->stream, "cannot read %.300s%s%.300s: %s", pack->source->path,
                       *path == 0 ? "" : "/", path, strerror(errno));
}

static bool leave_out(struct pack *pack, const char *notice)
{
    if (pack->depth == 0)
        return stream_fail(pack->stream, "%.300s %s", pack->source->path, notice);
    stream_notice(pack->stream, notice);
    return true;
}

static int compare_files(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct first_name));
}

/* Sets the entry's link if the file was sent under another name. */
static bool find_first_name(struct pack *pack, const struct stat *facts)
{
    struct stream_entry *entry = &pack->stream->entry;
    struct first_name *name = malloc(sizeof *name + strlen(entry->path) + 1);
    if (name == NULL)
        return fail(pack);
    *name = (struct first_name){{facts->st_dev, facts->st_ino, (uint64_t)facts->st_mtim.tv_sec,
                                 (uint64_t)facts->st_mtim.tv_nsec}};
    strcpy(name->path, entry->path);
    struct first_name **first = tsearch(name, &pack->first_names, compare_files);
    if (first != NULL && *first == name)
        return true;
    free(name);
    if (first == NULL)
        return fail(pack);
    strcpy(entry->link, (*first)->path);
    return true;
}

static bool add_xattrs(struct pack *pack, int file)
{
    static char names[STREAM_PIECE_BYTES];
    struct stream *stream = pack->stream;
    const ssize_t all = flistxattr(file, names, sizeof names);
    if (all < 0)
        return errno == EOPNOTSUPP || fail(pack);
    for (const char *name = names; name < names + all; name += strlen(name) + 1) {
        const ssize_t bytes = fgetxattr(file, name, stream->piece, sizeof stream->piece);
        if (bytes < 0 && errno != ENODATA)
            return fail(pack);
        if (bytes >= 0 &&
            !stream_add_xattr(stream, (struct stream_xattr){name, stream->piece, (uint32_t)bytes}))
            return false;
    }
    return true;
}

static bool pack_regular(struct pack *pack, int file, const struct stat *facts)
{
    struct stream *stream = pack->stream;
    bool has_ended = false;
    if (facts->st_nlink > 1 && !find_first_name(pack, facts))
        return false;
    stream->entry.header.bytes = *stream->entry.link == 0 ? (uint64_t)facts->st_size : 0;
    if (!add_xattrs(pack, file) || !stream_write_entry(stream))
        return false;
    for (uint64_t left = stream->entry.header.bytes, bytes; left > 0; left -= bytes) {
        bytes = left < sizeof stream->piece ? left : sizeof stream->piece;
        const ssize_t got = has_ended ? 0 : read(file, stream->piece, bytes);
        if (got < 0)
            return fail(pack);
        if (got == 0 && !has_ended) {
            stream_notice(stream, "became shorter while it was read, and is padded with zeros");
            memset(stream->piece, 0, sizeof stream->piece);
            has_ended = true;
        }
        bytes = has_ended ? bytes : (uint64_t)got;
        if (!stream_write(stream, stream->piece, bytes))
            return false;
    }
    return true;
}

static bool pack_entry(struct pack *pack, int parent, const char *name);

/* The recursion ends at STREAM_DEPTH_MAX. */
static bool pack_child(struct pack *pack, int parent, const char *name)
{
    char *path = pack->stream->entry.path;
    const size_t bytes = strlen(path);
    if (bytes + 1 + strlen(name) >= PATH_MAX || pack->depth == STREAM_DEPTH_MAX)
        return stream_fail(pack->stream, "a path has more than %d levels or %d bytes: %.300s...",
                           STREAM_DEPTH_MAX, PATH_MAX - 1, path);
    strcpy(stpcpy(path + bytes, bytes == 0 ? "" : "/"), name);
    pack->depth++;
    const bool is_done = pack_entry(pack, parent, name);
    pack->depth--;
    path[bytes] = 0;
    return is_done;
}

static bool pack_directory(struct pack *pack, DIR *directory)
{
    const int file = dirfd(directory);
    const char *notice = pack->source->filter == NULL ? NULL : pack->source->filter(file);
    if (notice != NULL)
        return leave_out(pack, notice);
    if (!add_xattrs(pack, file) || !stream_write_entry(pack->stream))
        return false;
    for (;;) {
        errno = 0;
        const struct dirent *child = readdir(directory);
        if (child == NULL)
            return errno == 0 || fail(pack);
        if (!paths_names_directory(child->d_name) && !pack_child(pack, file, child->d_name))
            return false;
    }
}

static void describe(struct stream_entry *entry, const struct stat *facts)
{
    entry->header = (struct stream_header){.mode = facts->st_mode,
                                           .uid = facts->st_uid,
                                           .gid = facts->st_gid,
                                           .mtime_s = facts->st_mtim.tv_sec,
                                           .mtime_ns = (uint32_t)facts->st_mtim.tv_nsec,
                                           .device = facts->st_rdev};
    *entry->link = 0;
}

static bool is_generated(int file)
{
    struct statfs system;
    return fstatfs(file, &system) == 0 &&
           (system.f_type == PROC_MAGIC || system.f_type == SYSFS_MAGIC);
}

/* Closes the file, which may have been replaced since its name was looked at. */
static bool pack_open_file(struct pack *pack, int file)
{
    struct stat facts = {0};
    DIR *directory = NULL;
    const bool is_known = fstat(file, &facts) == 0;
    bool is_done;
    describe(&pack->stream->entry, &facts);
    if ((pack->depth == 0 || S_ISDIR(facts.st_mode)) && is_generated(file))
        is_done = leave_out(pack, "is not copied: the kernel generates it");
    else if (S_ISREG(facts.st_mode))
        is_done = pack_regular(pack, file, &facts);
    else if (is_known && (directory = fdopendir(file)) != NULL)
        is_done = pack_directory(pack, directory);
    else
        is_done = fail(pack);
    (void)(directory != NULL ? closedir(directory) : close(file));
    return is_done;
}

static bool fail_unless_deleted(struct pack *pack)
{
    return errno == ENOENT && pack->depth > 0 ? leave_out(pack, "was deleted before it was read")
                                              : fail(pack);
}

static bool pack_entry(struct pack *pack, int parent, const char *name)
{
    struct stream_entry *entry = &pack->stream->entry;
    struct stat facts;
    if (fstatat(parent, name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
        return fail_unless_deleted(pack);
    if (S_ISSOCK(facts.st_mode))
        return leave_out(pack, "is not copied: it is a socket");
    if (S_ISREG(facts.st_mode) || S_ISDIR(facts.st_mode)) {
        const int file =
            openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
        return file < 0 ? fail_unless_deleted(pack) : pack_open_file(pack, file);
    }
    describe(entry, &facts);
    const ssize_t bytes =
        S_ISLNK(facts.st_mode) ? readlinkat(parent, name, entry->link, sizeof entry->link - 1) : 0;
    if (bytes < 0)
        return fail_unless_deleted(pack);
    entry->link[bytes] = 0;
    return stream_write_entry(pack->stream);
}

bool stream_pack(struct stream *stream, const struct pack_source *source)
{
    char name[NAME_MAX + 1];
    struct pack pack = {.stream = stream, .source = source};
    const int parent =
        paths_resolve(source->path, source->follows || paths_names_directory(source->path), name);
    if (parent < 0)
        return fail(&pack);
    const bool is_done = pack_entry(&pack, parent, name);
    close(parent);
    tdestroy(pack.first_names, free);
    return is_done;
}
