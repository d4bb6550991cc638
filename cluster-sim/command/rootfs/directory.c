#include "cluster-sim/command/rootfs/directory.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/system_file.h"
#include "include/check.h"

static bool has(const char *directory, const char *name)
{
    char path[PATH_MAX];
    struct stat facts;
    return snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX &&
           lstat(path, &facts) == 0;
}

bool directory_may_be_system(const char *path)
{
    for (const char *const *name = system_root_directories; *name != NULL; name++) {
        if (has(path, *name)) {
            return true;
        }
    }
    return has(path, "oci-layout") || has(path, "manifest.json");
}

static void give_to_root(struct archive_entry *entry)
{
    if (geteuid() != 0 && archive_entry_uid(entry) == geteuid()) {
        archive_entry_set_uid(entry, 0);
    }
    if (geteuid() != 0 && archive_entry_gid(entry) == getegid()) {
        archive_entry_set_gid(entry, 0);
    }
}

static const char *unreadable(struct archive *disk, const char *name)
{
    return fault("%s in it cannot be read: %s; what only root may read needs sudo", name,
                 strerror(archive_errno(disk)));
}

static const char *write_member(struct archive *disk, struct archive_entry *entry,
                                struct archive *tar)
{
    static char piece[ROOTFS_PIECE_BYTES];
    la_ssize_t got = 0;
    if (archive_write_header(tar, entry) < ARCHIVE_WARN) {
        return fault_of_archive(tar);
    }
    while (archive_entry_filetype(entry) == AE_IFREG && archive_entry_size(entry) > 0 &&
           (got = archive_read_data(disk, piece, sizeof piece)) > 0) {
        if (archive_write_data(tar, piece, (size_t)got) < 0) {
            return fault_of_archive(tar);
        }
    }
    return got < 0 ? unreadable(disk, archive_entry_pathname(entry)) : NULL;
}

static const char *write_members(struct archive *disk, size_t root_bytes, struct archive *tar,
                                 const struct stretch *to)
{
    char name[PATH_MAX] = "something";
    const char *wrong = NULL;
    struct archive_entry *entry, *spare;
    struct archive_entry_linkresolver *links = archive_entry_linkresolver_new();
    CHECK(links != NULL);
    archive_entry_linkresolver_set_strategy(links, archive_format(tar));
    for (int result;
         wrong == NULL && (result = archive_read_next_header(disk, &entry)) != ARCHIVE_EOF;) {
        if (result < ARCHIVE_WARN) {
            wrong = unreadable(disk, name);
            break;
        }
        (void)archive_read_disk_descend(disk);
        if (snprintf(name, sizeof name, ".%s", archive_entry_pathname(entry) + root_bytes) >=
            PATH_MAX) {
            wrong = fault("a name in it is longer than Linux takes");
        } else if (archive_entry_filetype(entry) != AE_IFSOCK) {
            archive_entry_copy_pathname(entry, name);
            give_to_root(entry);
            archive_entry_linkify(links, &entry, &spare);
            wrong = scratch_admit(to, (uint64_t)archive_entry_size(entry));
            wrong = wrong == NULL ? write_member(disk, entry, tar) : wrong;
        }
    }
    archive_entry_linkresolver_free(links);
    return wrong;
}

const char *directory_write(const char *path, struct stretch *to)
{
    char root[PATH_MAX];
    if (snprintf(root, sizeof root, "%s/.", path) >= PATH_MAX) { /* it may be a link itself */
        return fault("its name is too long");
    }
    int here = open(".", O_PATH | O_CLOEXEC);
    struct archive *disk = archive_read_disk_new(), *tar = scratch_write_tar(to);
    CHECK(disk != NULL);
    archive_read_disk_set_symlink_physical(disk);
    archive_read_disk_set_behavior(disk, ARCHIVE_READDISK_NO_TRAVERSE_MOUNTS |
                                             ARCHIVE_READDISK_NO_ACL | ARCHIVE_READDISK_NO_FFLAGS |
                                             ARCHIVE_READDISK_NO_SPARSE);
    const char *wrong = archive_read_disk_open(disk, root) == ARCHIVE_OK
                            ? write_members(disk, strlen(root), tar, to)
                            : fault_of_archive(disk);
    archive_read_free(disk);
    if (here >= 0) { /* the library may have left it */
        (void)!fchdir(here);
        close(here);
    }
    return scratch_end_tar(tar, wrong);
}
