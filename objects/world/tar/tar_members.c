#include "objects/world/tar/tar_members.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "include/world/tar_extensions.h"
#include "objects/core/console.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/volume.h"
#include "objects/world/tar/limits.h"

enum outcome { MADE, NO_MEMORY, ABOVE_ROOT, NO_PLACE, OWN, FULL_DIRECTORY, NO_TARGET, UNKNOWN };

void tar_show_path(const char *path, char *text, size_t bytes_max)
{
    size_t bytes = 0;
    for (; path[bytes] != 0 && bytes + 1 < bytes_max; bytes++) {
        text[bytes] = path[bytes];
        if ((uint8_t)path[bytes] < ' ' || path[bytes] == 127)
            text[bytes] = '?';
    }
    text[bytes] = 0;
}

static void report(const char *path, enum outcome outcome, struct tar_count *count)
{
    static const char *const reasons[] = {
        [ABOVE_ROOT] = "its name has `..` in it",
        [NO_PLACE] = "no path leads there",
        [OWN] = "the world generates that path itself",
        [FULL_DIRECTORY] = "a directory that is not empty has that name",
        [NO_TARGET] = "the file is missing of which it is one more name",
        [UNKNOWN] = "it is of a kind that no file here is of"};
    char line[200], shown[120];
    count->left_out++;
    if (++count->lines > TAR_LINES_MAX + 1)
        return;
    if (count->lines > TAR_LINES_MAX)
        (void)snprintf(line, sizeof line, "archive: more is left out, and but counted");
    tar_show_path(path, shown, sizeof shown);
    if (count->lines <= TAR_LINES_MAX)
        (void)snprintf(line, sizeof line, "archive: %s is left out: %s", shown, reasons[outcome]);
    console_log(line);
}

/* From the root on, as the tree has it. False: a part of it is `..`. */
static bool clean_path(const char *present, char path[PATH_BYTES_MAX + 1])
{
    size_t filled = 0;
    for (;;) {
        present += strspn(present, "/");
        size_t bytes = strcspn(present, "/");
        if (bytes == 0)
            break;
        if (bytes == 2 && memcmp(present, "..", 2) == 0)
            return false;
        if (bytes != 1 || *present != '.') {
            path[filled++] = '/'; /* at most one byte more than the input */
            memcpy(path + filled, present, bytes);
            filled += bytes;
        }
        present += bytes;
    }
    path[filled] = 0;
    if (filled == 0)
        strcpy(path, "/");
    return true;
}

static void set_metadata(struct inode *inode, struct tar_member *member)
{
    inode->mode = (inode->mode & S_IFMT) | (S_ISLNK(inode->mode) ? 0777 : member->mode);
    inode->uid = member->metadata.user;
    inode->gid = member->metadata.group;
    inode->ctime_ns = inode_now_ns();
    inode->mtime_ns = member->metadata.mtime_ns;
    inode->atime_ns = member->metadata.atime_ns;
    attributes_free(&inode->xattrs);
    inode->xattrs = member->attributes;
    member->attributes = NULL;
    member->metadata.attributes += acl_drop_invalid(inode);
}

/* An existing directory stays, as does a symbolic link to one, such as `/lib`. */
static bool is_directory_there(struct tar_member *member, const char *path)
{
    struct path_lookup lookup;
    if (member->kind != TAR_DIRECTORY || tree_find(tree_root(), path, true, &lookup) != 0 ||
        lookup.inode == NULL || !S_ISDIR(lookup.inode->mode))
        return false;
    /* The archive describes the directory under a mount point, where /dev/shm is root's only. */
    bool is_mounted = lookup.inode->volume != NULL && lookup.inode == lookup.inode->volume->root;
    if (inode_operations_of(lookup.inode)->list == NULL && !is_mounted)
        set_metadata(lookup.inode, member);
    return true;
}

static uint32_t type_of(enum tar_kind kind)
{
    return kind == TAR_DIRECTORY ? S_IFDIR
           : kind == TAR_LINK    ? S_IFLNK
           : kind == TAR_LETTERS ? S_IFCHR
           : kind == TAR_BLOCKS  ? S_IFBLK
           : kind == TAR_PIPE    ? S_IFIFO
                                 : 0;
}

/* A node for the member: with its bytes, the one that it names, or a new one. */
static enum outcome find_inode(struct tar_member *member, struct inode *content,
                               struct inode **inode)
{
    char path[PATH_BYTES_MAX + 1];
    struct path_lookup lookup;
    *inode = content;
    if (member->kind == TAR_NAME) {
        bool is_there = clean_path(member->link, path) &&
                        tree_find(tree_root(), path, false, &lookup) == 0 && lookup.inode != NULL &&
                        !S_ISDIR(lookup.inode->mode);
        *inode = is_there ? lookup.inode : NULL;
        return is_there ? MADE : NO_TARGET;
    }
    if (content == NULL && type_of(member->kind) == 0)
        return UNKNOWN;
    if (content == NULL)
        *inode = inode_new(type_of(member->kind));
    if (*inode == NULL)
        return NO_MEMORY;
    if (member->kind == TAR_LINK && !inode_set_target(*inode, member->link, strlen(member->link))) {
        inode_release(*inode);
        return NO_MEMORY;
    }
    if (member->kind == TAR_LETTERS)
        (*inode)->device = device_of(member->device);
    (*inode)->rdev = member->device;
    set_metadata(*inode, member);
    return MADE;
}

/* Preserves timestamps that the archive has already set. */
static enum outcome put_name(const struct path_lookup *lookup, struct inode *inode,
                             const struct tar_count *count)
{
    struct inode *dir = lookup->dir;
    uint64_t mtime_ns = dir->mtime_ns;
    bool is_new = dir->ctime_ns >= count->begun_ns;
    if (lookup->inode != NULL)
        tree_unlink(lookup);
    int64_t error = tree_link(lookup, inode);
    if (is_new)
        dir->mtime_ns = mtime_ns;
    return error == 0 ? MADE : error == -EMLINK ? NO_PLACE : NO_MEMORY;
}

static enum outcome put_file(struct tar_member *member, struct inode *content, const char *path,
                             const struct tar_count *count)
{
    struct path_lookup lookup;
    int64_t error = tree_make_directories(path);
    if (error == 0)
        error = tree_find(tree_root(), path, false, &lookup);
    struct inode *there = error == 0 ? lookup.inode : NULL;
    if (error == -EACCES ||
        (error == 0 && lookup.dir != NULL && inode_operations_of(lookup.dir)->list != NULL) ||
        (there != NULL && inode_operations_of(there)->kind != NULL))
        return OWN;
    if (there != NULL && lookup.dir != NULL && lookup_is_mount_point(&lookup))
        return there->entries > 0 ? FULL_DIRECTORY : OWN;
    if (error != 0 || lookup.dir == NULL)
        return error == -ENOSPC ? NO_MEMORY : NO_PLACE;
    bool is_device = member->kind == TAR_LETTERS;
    if (there != NULL && there->device != NULL && (!is_device || there->rdev == member->device)) {
        if (is_device) /* the world's own devices stay, whatever an archive has in /dev */
            set_metadata(there, member);
        return MADE;
    }
    if (there != NULL && S_ISDIR(there->mode) &&
        (there->entries > 0 || inode_operations_of(there)->list != NULL))
        return FULL_DIRECTORY;
    struct inode *inode;
    enum outcome outcome = find_inode(member, content, &inode);
    if (outcome != MADE || inode == there)
        return outcome;
    if (inode->nlink > 0 && inode->volume != lookup.dir->volume)
        return NO_TARGET;
    inode_get(inode);
    outcome = put_name(&lookup, inode, count);
    inode_put(inode);
    return outcome;
}

/* A regular file of the first volume that nobody has open or mapped; otherwise NULL. */
static struct inode *find_idle_file(const char *present)
{
    char path[PATH_BYTES_MAX + 1];
    struct path_lookup lookup;
    if (!clean_path(present, path) || tree_find(tree_root(), path, false, &lookup) != 0)
        return NULL;
    struct inode *inode = lookup.inode;
    return inode != NULL && S_ISREG(inode->mode) && inode->volume == NULL && inode->open_count == 0
               ? inode
               : NULL;
}

static bool has_pages(const struct inode *file, uint64_t first, uint64_t count)
{
    const uint64_t end = PAGE_UP(file->size) / PAGE_BYTES;
    return first <= end && count <= end - first;
}

static enum outcome put_clone(const struct tar_member *member)
{
    struct inode *target = find_idle_file(member->path), *source = find_idle_file(member->link);
    if (target == NULL || source == NULL || member->extent_count != 1)
        return NO_TARGET;
    const uint64_t to = member->extents->at, count = member->extents->bytes,
                   from = member->next_extent;
    if (count > TAR_CLONE_PAGES_MAX || !has_pages(target, to, count) ||
        !has_pages(source, from, count))
        return NO_TARGET;
    if (from + count > source->size / PAGE_BYTES && !inode_clear_tail(source))
        return NO_MEMORY;
    for (uint64_t i = 0; i < count; i++) {
        if (pages_find(&source->pages, from + i) == 0 || pages_find(&target->pages, to + i) != 0)
            continue;
        if (!pages_clone(&target->pages, to + i, &source->pages, from + i))
            return NO_MEMORY;
        target->pages.has_stale_tail |= to + i == target->size / PAGE_BYTES;
    }
    return MADE;
}

bool tar_put_member(struct tar_member *member, struct inode *content, struct tar_count *count)
{
    char path[PATH_BYTES_MAX + 1];
    if (member->kind == TAR_LABEL)
        return true;
    enum outcome outcome = !clean_path(member->path, path)       ? ABOVE_ROOT
                           : (int)member->kind == TAR_TYPE_CLONE ? put_clone(member)
                           : is_directory_there(member, path)
                               ? MADE
                               : put_file(member, content, path, count);
    if (outcome == NO_MEMORY)
        return false;
    if (outcome != MADE) {
        report(member->path, outcome, count);
        return true;
    }
    count->made++;
    count->attributes += member->metadata.attributes;
    return true;
}
