#include "cluster-sim/command/rootfs/directory.h"

#include <archive_entry.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/system_file.h"
#include "include/check.h"
#include "objects/programs/file_stream/walk.h"

static bool has(const char *directory, const char *name)
{
    char path[PATH_MAX];
    struct stat facts;
    return snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX &&
           lstat(path, &facts) == 0;
}

static bool is_image(const char *path)
{
    return has(path, "oci-layout") || has(path, "manifest.json");
}

bool directory_may_be_system(const char *path)
{
    for (const char *const *name = system_root_directories; *name != NULL; name++) {
        if (has(path, *name)) {
            return true;
        }
    }
    return is_image(path);
}

/* Hard links share a file's size. directory_write reports what cannot be read. */
static enum walk_step add_size(void *context, struct walk_entry *entry)
{
    uint64_t *bytes = context;
    if (entry->error != 0) {
        return WALK_SKIP;
    }
    if (S_ISREG(entry->facts.st_mode)) {
        *bytes += (uint64_t)entry->facts.st_size / MAX(entry->facts.st_nlink, 1);
    }
    return *bytes >> 20 < ROOTFS_UNPACKED_MIB_MAX ? WALK_CONTINUE : WALK_STOP;
}

const char *directory_measure(const char *path, uint64_t *bytes)
{
    char root[PATH_MAX];
    *bytes = 0;
    if (directory_may_be_system(path) && !is_image(path) &&
        snprintf(root, sizeof root, "%s/.", path) < PATH_MAX) {
        walk_tree(&(struct walk){.visit = add_size, .context = bytes, .stays_on_mount = true},
                  root);
    }
    return scratch_admit(&(struct stretch){.file = -1}, *bytes);
}

struct writing {
    struct archive *disk, *tar; /* the first one only reads attributes */
    struct archive_entry_linkresolver *links;
    const struct stretch *to;
    const char *wrong;
};

static const char *unreadable(const struct walk_entry *entry, int error)
{
    return error == ENAMETOOLONG
               ? fault("a path in it has more than %d levels, or is longer than Linux takes",
                       WALK_DEPTH_MAX)
               : fault("./%s in it cannot be read: %s; what only root may read needs sudo",
                       entry->below, strerror(error));
}

static const char *write_member(struct writing *writing, struct walk_entry *entry,
                                struct archive_entry *member)
{
    static char piece[ROOTFS_PIECE_BYTES];
    const uint64_t bytes = S_ISREG(entry->facts.st_mode) ? (uint64_t)archive_entry_size(member) : 0;
    const char *wrong = scratch_admit(writing->to, bytes);
    if (wrong != NULL || (bytes > 0 && !walk_open(entry))) {
        return wrong != NULL ? wrong : unreadable(entry, entry->error);
    }
    la_ssize_t taken = archive_write_header(writing->tar, member) < ARCHIVE_WARN ? -1 : bytes > 0;
    while (taken > 0) { /* the library cuts or pads a file whose size has changed */
        const ssize_t got = read(entry->file, piece, sizeof piece);
        if (got < 0) {
            return unreadable(entry, errno);
        }
        taken = archive_write_data(writing->tar, piece, (size_t)got);
    }
    return taken < 0 ? fault_of_archive(writing->tar) : NULL;
}

static enum walk_step visit(void *context, struct walk_entry *entry)
{
    struct writing *writing = context;
    char name[PATH_MAX];
    if (entry->error != 0 || snprintf(name, sizeof name, "./%s", entry->below) >= PATH_MAX) {
        writing->wrong = unreadable(entry, entry->error != 0 ? entry->error : ENAMETOOLONG);
    } else if (!entry->is_special) {
        struct archive_entry *member = archive_entry_new(), *spare;
        CHECK(member != NULL);
        archive_entry_copy_pathname(member, name);
        archive_entry_copy_sourcepath(member, entry->path);
        const int result =
            archive_read_disk_entry_from_file(writing->disk, member, -1, &entry->facts);
        archive_entry_linkify(writing->links, &member, &spare);
        writing->wrong = result < ARCHIVE_WARN ? unreadable(entry, archive_errno(writing->disk))
                                               : write_member(writing, entry, member);
        archive_entry_free(member);
    }
    return writing->wrong == NULL ? WALK_CONTINUE : WALK_STOP;
}

const char *directory_write(const char *path, struct stretch *to)
{
    char root[PATH_MAX];
    if (snprintf(root, sizeof root, "%s/.", path) >= PATH_MAX) { /* it may be a link itself */
        return fault("its name is too long");
    }
    struct writing writing = {archive_read_disk_new(), scratch_write_tar(to),
                              archive_entry_linkresolver_new(), to, NULL};
    CHECK(writing.disk != NULL);
    CHECK(writing.links != NULL);
    archive_entry_linkresolver_set_strategy(writing.links, archive_format(writing.tar));
    archive_read_disk_set_behavior(writing.disk, ARCHIVE_READDISK_NO_ACL |
                                                     ARCHIVE_READDISK_NO_FFLAGS |
                                                     ARCHIVE_READDISK_NO_SPARSE);
    const struct walk walk = {.visit = visit,
                              .context = &writing,
                              .copies_devices = true,
                              .gives_to_root = true,
                              .stays_on_mount = true};
    walk_tree(&walk, root);
    archive_entry_linkresolver_free(writing.links);
    archive_read_free(writing.disk);
    return scratch_end_tar(writing.tar, writing.wrong);
}
