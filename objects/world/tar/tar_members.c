#include "objects/world/tar/tar_members.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "include/tar_extensions.h"
#include "objects/core/console.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/volume.h"
#include "objects/world/tar/limits.h"

enum outcome { MADE, NO_MEMORY, ABOVE_ROOT, NO_PLACE, OWN, FULL_FOLDER, NO_TARGET, UNKNOWN };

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

static void tell(const char *path, enum outcome outcome, struct tar_count *count)
{
    static const char *const reasons[] = {[ABOVE_ROOT] = "its name has `..` in it",
                                          [NO_PLACE] = "no path leads there",
                                          [OWN] = "the world itself says what is there",
                                          [FULL_FOLDER] = "a folder with files has that name",
                                          [NO_TARGET] =
                                              "the file is missing of which it is one more name",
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
static bool clean_path(const char *told, char path[PATH_BYTES_MAX + 1])
{
    size_t filled = 0;
    for (;;) {
        told += strspn(told, "/");
        size_t bytes = strcspn(told, "/");
        if (bytes == 0)
            break;
        if (bytes == 2 && memcmp(told, "..", 2) == 0)
            return false;
        if (bytes != 1 || *told != '.') {
            path[filled++] = '/'; /* one more than was told, at most */
            memcpy(path + filled, told, bytes);
            filled += bytes;
        }
        told += bytes;
    }
    path[filled] = 0;
    if (filled == 0)
        strcpy(path, "/");
    return true;
}

static void set_facts(struct node *node, struct tar_member *member)
{
    node->mode = (node->mode & S_IFMT) | (S_ISLNK(node->mode) ? 0777 : member->mode);
    node->user = member->facts.user;
    node->group = member->facts.group;
    node->state_ns = node_now_ns();
    node->changed_ns = member->facts.changed_ns;
    node->accessed_ns = member->facts.accessed_ns;
    attributes_free(&node->attributes);
    node->attributes = member->attributes;
    member->attributes = NULL;
    member->facts.attributes += acl_drop_invalid(node);
}

/* A folder that is there stays, and so does a link to one: a system's `/lib` may be such. */
static bool is_folder_there(struct tar_member *member, const char *path)
{
    struct place place;
    if (member->kind != TAR_FOLDER || tree_find(tree_root(), path, true, &place) != 0 ||
        place.node == NULL || !S_ISDIR(place.node->mode))
        return false;
    /* Of a mount point it tells what the mount covers: there /dev/shm is for root alone. */
    bool is_mounted = place.node->volume != NULL && place.node == place.node->volume->root;
    if (node_operations_of(place.node)->list == NULL && !is_mounted)
        set_facts(place.node, member);
    return true;
}

static uint32_t type_of(enum tar_kind kind)
{
    return kind == TAR_FOLDER    ? S_IFDIR
           : kind == TAR_LINK    ? S_IFLNK
           : kind == TAR_LETTERS ? S_IFCHR
           : kind == TAR_BLOCKS  ? S_IFBLK
           : kind == TAR_PIPE    ? S_IFIFO
                                 : 0;
}

/* A node for the member: with its bytes, the one that it names, or a new one. */
static enum outcome find_node(struct tar_member *member, struct node *content, struct node **node)
{
    char path[PATH_BYTES_MAX + 1];
    struct place place;
    *node = content;
    if (member->kind == TAR_NAME) {
        bool is_there = clean_path(member->link, path) &&
                        tree_find(tree_root(), path, false, &place) == 0 && place.node != NULL &&
                        !S_ISDIR(place.node->mode);
        *node = is_there ? place.node : NULL;
        return is_there ? MADE : NO_TARGET;
    }
    if (content == NULL && type_of(member->kind) == 0)
        return UNKNOWN;
    if (content == NULL)
        *node = node_new(type_of(member->kind));
    if (*node == NULL)
        return NO_MEMORY;
    if (member->kind == TAR_LINK && !node_set_text(*node, member->link, strlen(member->link))) {
        node_release(*node);
        return NO_MEMORY;
    }
    if (member->kind == TAR_LETTERS)
        (*node)->device = device_of(member->device);
    (*node)->device_number = member->device;
    set_facts(*node, member);
    return MADE;
}

/* What the archive made or set before keeps the time that it told. */
static enum outcome put_name(const struct place *place, struct node *node,
                             const struct tar_count *count)
{
    struct node *folder = place->folder;
    uint64_t changed_ns = folder->changed_ns;
    bool is_new = folder->state_ns >= count->begun_ns;
    if (place->node != NULL)
        tree_unlink(place);
    int64_t error = tree_link(place, node);
    if (is_new)
        folder->changed_ns = changed_ns;
    return error == 0 ? MADE : error == -EMLINK ? NO_PLACE : NO_MEMORY;
}

static enum outcome put_file(struct tar_member *member, struct node *content, const char *path,
                             const struct tar_count *count)
{
    struct place place;
    int64_t error = tree_make_folders(path);
    if (error == 0)
        error = tree_find(tree_root(), path, false, &place);
    struct node *there = error == 0 ? place.node : NULL;
    if (error == -EACCES ||
        (error == 0 && place.folder != NULL && node_operations_of(place.folder)->list != NULL) ||
        (there != NULL && node_operations_of(there)->kind != NULL))
        return OWN;
    if (there != NULL && place.folder != NULL && place_is_covered(&place))
        return there->entries > 0 ? FULL_FOLDER : OWN;
    if (error != 0 || place.folder == NULL)
        return error == -ENOSPC ? NO_MEMORY : NO_PLACE;
    bool is_device = member->kind == TAR_LETTERS;
    if (there != NULL && there->device != NULL &&
        (!is_device || there->device_number == member->device)) {
        if (is_device) /* the world's own devices stay, whatever an archive has in /dev */
            set_facts(there, member);
        return MADE;
    }
    if (there != NULL && S_ISDIR(there->mode) &&
        (there->entries > 0 || node_operations_of(there)->list != NULL))
        return FULL_FOLDER;
    struct node *node;
    enum outcome outcome = find_node(member, content, &node);
    if (outcome != MADE || node == there)
        return outcome;
    if (node->links > 0 && node->volume != place.folder->volume)
        return NO_TARGET;
    node->opened++;
    outcome = put_name(&place, node, count);
    node->opened--;
    node_release(node);
    return outcome;
}

/* A regular file of the first volume that nobody has open or mapped; otherwise NULL. */
static struct node *find_idle_file(const char *told)
{
    char path[PATH_BYTES_MAX + 1];
    struct place place;
    if (!clean_path(told, path) || tree_find(tree_root(), path, false, &place) != 0)
        return NULL;
    struct node *node = place.node;
    return node != NULL && S_ISREG(node->mode) && node->volume == NULL && node->opened == 0 ? node
                                                                                            : NULL;
}

static bool has_pages(const struct node *file, uint64_t first, uint64_t count)
{
    const uint64_t end = PAGE_UP(file->bytes) / PAGE_BYTES;
    return first <= end && count <= end - first;
}

static enum outcome put_clone(const struct tar_member *member)
{
    struct node *target = find_idle_file(member->path), *source = find_idle_file(member->link);
    if (target == NULL || source == NULL || member->piece_count != 1)
        return NO_TARGET;
    const uint64_t to = member->pieces->at, count = member->pieces->bytes,
                   from = member->next_piece;
    if (count > TAR_CLONE_PAGES_MAX || !has_pages(target, to, count) ||
        !has_pages(source, from, count))
        return NO_TARGET;
    if (from + count > source->bytes / PAGE_BYTES && !node_clear_tail(source))
        return NO_MEMORY;
    for (uint64_t i = 0; i < count; i++) {
        if (pages_find(&source->pages, from + i) == 0 || pages_find(&target->pages, to + i) != 0)
            continue;
        if (!pages_clone(&target->pages, to + i, &source->pages, from + i))
            return NO_MEMORY;
        target->pages.has_stale_tail |= to + i == target->bytes / PAGE_BYTES;
    }
    return MADE;
}

bool tar_put_member(struct tar_member *member, struct node *content, struct tar_count *count)
{
    char path[PATH_BYTES_MAX + 1];
    if (member->kind == TAR_LABEL)
        return true;
    enum outcome outcome = !clean_path(member->path, path)       ? ABOVE_ROOT
                           : (int)member->kind == TAR_TYPE_CLONE ? put_clone(member)
                           : is_folder_there(member, path)       ? MADE
                                                           : put_file(member, content, path, count);
    if (outcome == NO_MEMORY)
        return false;
    if (outcome != MADE) {
        tell(member->path, outcome, count);
        return true;
    }
    count->made++;
    count->attributes += member->facts.attributes;
    return true;
}
