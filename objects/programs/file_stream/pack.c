#include "objects/programs/file_stream/pack.h"

#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "objects/programs/file_stream/paths.h"
#include "objects/programs/file_stream/walk.h"

enum { PROC_MAGIC = 0x9fa0, SYSFS_MAGIC = 0x62656572 };

struct pack {
    struct stream *stream;
    const struct pack_source *source;
    void *first_names; /* tsearch(3) */
};

/* Of a file with hard links. The time tells it from a later file with the same inode number. */
struct first_name {
    uint64_t key[4];
    char path[];
};

static bool fail_with(struct pack *pack, int error)
{
    const char *path = pack->stream->entry.path;
    return stream_fail(pack->stream, "cannot read %.300s%s%.300s: %s", pack->source->path,
                       *path == 0 ? "" : "/", path, strerror(error));
}

static bool fail(struct pack *pack)
{
    return fail_with(pack, errno);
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

static bool is_generated(int file)
{
    struct statfs system;
    return fstatfs(file, &system) == 0 &&
           (system.f_type == PROC_MAGIC || system.f_type == SYSFS_MAGIC);
}

/* NULL: it is copied. */
static const char *why_left_out(const struct pack *pack, const struct walk_entry *entry)
{
    const bool is_directory = S_ISDIR(entry->facts.st_mode);
    if (entry->error != 0)
        return entry->error == ENOENT && entry->depth > 0 ? "was deleted before it was read" : NULL;
    if (entry->is_special)
        return "is not copied: it is a socket";
    if ((entry->depth == 0 || is_directory) && entry->file >= 0 && is_generated(entry->file))
        return "is not copied: the kernel generates it";
    return is_directory && pack->source->filter != NULL ? pack->source->filter(entry->file) : NULL;
}

static bool pack_entry(struct pack *pack, const struct walk_entry *entry)
{
    const struct stat *facts = &entry->facts;
    if (entry->error != 0)
        return fail_with(pack, entry->error);
    pack->stream->entry.header =
        (struct stream_header){.mode = facts->st_mode,
                               .uid = facts->st_uid,
                               .gid = facts->st_gid,
                               .mtime_s = facts->st_mtim.tv_sec,
                               .mtime_ns = (uint32_t)facts->st_mtim.tv_nsec,
                               .device = facts->st_rdev};
    strcpy(pack->stream->entry.link, entry->link);
    if (S_ISREG(facts->st_mode))
        return pack_regular(pack, entry->file, facts);
    return (entry->file < 0 || add_xattrs(pack, entry->file)) && stream_write_entry(pack->stream);
}

static enum walk_step visit(void *context, struct walk_entry *entry)
{
    struct pack *pack = context;
    struct stream *stream = pack->stream;
    if (entry->error == ENAMETOOLONG) {
        stream_fail(stream, "a path has more than %d levels or %d bytes: %.300s...", WALK_DEPTH_MAX,
                    PATH_MAX - 1, entry->below);
        return WALK_STOP;
    }
    strcpy(stream->entry.path, entry->below);
    if (entry->error == 0 && (S_ISREG(entry->facts.st_mode) || S_ISDIR(entry->facts.st_mode)))
        walk_open(entry);
    const char *notice = why_left_out(pack, entry);
    if (notice == NULL)
        return pack_entry(pack, entry) ? WALK_CONTINUE : WALK_STOP;
    if (entry->depth == 0) {
        stream_fail(stream, "%.300s %s", pack->source->path, notice);
        return WALK_STOP;
    }
    stream_notice(stream, notice);
    return WALK_SKIP;
}

bool stream_pack(struct stream *stream, const struct pack_source *source)
{
    char name[NAME_MAX + 1];
    struct pack pack = {.stream = stream, .source = source};
    const int parent =
        paths_resolve(source->path, source->follows || paths_names_directory(source->path), name);
    if (parent < 0)
        return fail(&pack);
    const struct walk walk = {.visit = visit, .context = &pack, .copies_devices = true};
    const bool is_done = walk_tree_at(&walk, source->path, parent, name);
    close(parent);
    tdestroy(pack.first_names, free);
    return is_done;
}
