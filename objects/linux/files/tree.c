/* Where paths lead, and what changes there. */
#include "objects/linux/files/tree.h"

#include <asm-generic/errno.h>
#include <linux/openat2.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/acl.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/identity.h"

static struct node root;

void tree_init(void)
{
    root = (struct node){.mode = S_IFDIR | 0755, .number = 2, .links = 1, .parent = &root};
    node_touch(&root);
    mounts_init(&root);
}

struct node *tree_root(void)
{
    return &root;
}

/* --- Looking ---------------------------------------------------------------------------------- */

/* What is left of a path, and above it, of each link on the way whose text is being read. */
struct walk {
    const char *rests[LINKS_FOLLOWED_MAX + 1];
    unsigned depth, links;
    size_t cost; /* see WALK_COST_MAX */
    const struct search *search;
};

/* Returns the bytes of the next name; 0: there is none, and *slash: there was one behind the last. */
static size_t next_name(struct walk *walk, const char **name, bool *slash)
{
    for (*slash = false;; walk->depth--) {
        const char **rest = &walk->rests[walk->depth];
        *name = *rest + strspn(*rest, "/");
        *slash = *slash || *name != *rest;
        size_t bytes = strcspn(*name, "/");
        *rest = *name + bytes;
        if (bytes > 0 || walk->depth == 0)
            return bytes;
    }
}

/* Not even a slash follows. */
static bool is_at_end(const struct walk *walk)
{
    unsigned depth = walk->depth;
    while (depth > 0 && *walk->rests[depth] == 0)
        depth--;
    return *walk->rests[depth] == 0;
}

/* The path goes on there. */
static int64_t arrive(const struct walk *walk, struct spot spot, struct place *place)
{
    if (spot.mount != place->mount && (walk->search->bounds & RESOLVE_NO_XDEV) != 0)
        return -EXDEV;
    place->mount = spot.mount;
    place->node = spot.node;
    return 0;
}

static const struct entry *name_of(const struct node *node);

/* A directory may have been moved out of a bind mount, through another mount of its volume. */
static bool is_in_its_mount(struct walk *walk, struct spot spot)
{
    const struct node *node = spot.node, *top = spot.mount->root;
    if (top == spot.mount->volume->root)
        return true;
    for (; node != top && name_of(node) != NULL; walk->cost++)
        node = name_of(node)->folder;
    return node == top;
}

static int64_t go_up(struct walk *walk, struct place *place)
{
    const struct search *search = walk->search;
    struct spot spot = place_spot(place);
    while (!spot_is(spot, search->root) && spot.node == spot.mount->root &&
           spot.mount->point.mount != NULL)
        spot = spot.mount->point;
    if (spot_is(spot, search->root) || spot.node == spot.mount->root)
        return (search->bounds & RESOLVE_BENEATH) != 0 ? -EXDEV : 0;
    spot.node = spot.node->parent;
    return is_in_its_mount(walk, spot) ? arrive(walk, spot_top(spot), place) : -ENOENT;
}

static int64_t go_down(const struct walk *walk, struct place *place)
{
    struct node *folder = place->folder;
    struct probe *probe = walk->search->probe;
    if (probe != NULL && (node_operations_of(folder)->list != NULL ||
                          !folder_is_resident(folder, place->name, probe)))
        return -EAGAIN;
    if (node_operations_of(folder)->lookup != NULL)
        node_operations_of(folder)->lookup(folder, place->name);
    const struct entry *entry = folder_entry(folder, place->name);
    place->node = entry == NULL ? NULL : entry->node;
    if (place->node == NULL || place->node->mounts == NULL)
        return 0;
    return arrive(walk, spot_top(place_spot(place)), place);
}

/* By a magic link, which leads to a node, not to a path. */
static int64_t jump(const struct walk *walk, struct place *place)
{
    uint32_t bounds = walk->search->bounds;
    struct spot target;
    int64_t error = node_operations_of(place->node)->follow(place->node, &target);
    if (error != 0)
        return error;
    if ((bounds & RESOLVE_NO_MAGICLINKS) != 0)
        return -ELOOP;
    if ((bounds & (RESOLVE_BENEATH | RESOLVE_IN_ROOT)) != 0)
        return -EXDEV;
    place->folder = NULL;
    return arrive(walk, target, place);
}

/* fs.protected_symlinks = 1: in a sticky directory that all may write to, a path's last link is
 * followed only if it belongs to the caller or to the directory's owner. */
static bool may_follow(const struct walk *walk, const struct place *place)
{
    const struct node *link = place->node, *folder = place->folder;
    if ((folder->mode & (S_ISVTX | S_IWOTH)) != (S_ISVTX | S_IWOTH) || link->user == folder->user ||
        link->user == identity_current()->users[FOR_FILES])
        return true;
    for (unsigned depth = 0; depth <= walk->depth; depth++) {
        const char *rest = walk->rests[depth];
        if (rest[strspn(rest, "/")] != 0)
            return true;
    }
    return false;
}

static int64_t follow_link(struct walk *walk, struct place *place)
{
    struct node *link = place->node;
    const struct search *search = walk->search;
    if (++walk->links > LINKS_FOLLOWED_MAX || (search->bounds & RESOLVE_NO_SYMLINKS) != 0 ||
        mount_has(place->mount, ST_NOSYMFOLLOW))
        return -ELOOP;
    if (!may_follow(walk, place))
        return -EACCES;
    if (search->probe != NULL && (link->made != 0 || link->text == NULL ||
                                  !paging_probe(search->probe, link->text, link->bytes + 1)))
        return -EAGAIN;
    if (node_operations_of(link)->follow != NULL)
        return jump(walk, place);
    int64_t error = node_refresh(link);
    if (node_operations_of(link)->read_link == NULL && search->probe == NULL)
        node_note_access(link);
    if (error == 0 && link->bytes == 0)
        error = -ENOENT;
    if (error != 0)
        return error;
    walk->rests[++walk->depth] = link->text;
    if (*link->text != '/')
        return arrive(walk, (struct spot){place->folder_mount, place->folder}, place);
    place->folder = NULL;
    return (search->bounds & RESOLVE_BENEATH) != 0 ? -EXDEV : arrive(walk, search->root, place);
}

/* One name further, which has so many bytes. */
static int64_t go_on(struct walk *walk, const char *name, size_t bytes, struct place *place)
{
    struct node *folder = place->node;
    struct probe *probe = walk->search->probe;
    if (probe != NULL && folder != NULL && !paging_probe(probe, folder, sizeof *folder))
        return -EAGAIN;
    if (folder == NULL || !S_ISDIR(folder->mode))
        return folder == NULL ? -ENOENT : -ENOTDIR;
    walk->cost += WALK_STEP_COST + attributes_bytes(folder->attributes);
    if (walk->cost > WALK_COST_MAX)
        return -ELOOP;
    if (identity_may(identity_current(), folder, MAY_EXEC) != 0)
        return -EACCES;
    if (bytes > NAME_BYTES_MAX)
        return -ENAMETOOLONG;
    memcpy(place->name, name, bytes);
    place->name[bytes] = 0;
    place->is_dot = name[0] == '.' && (bytes == 1 || (bytes == 2 && name[1] == '.'));
    place->folder = folder;
    place->folder_mount = place->mount;
    if (place->is_dot)
        return bytes == 1 ? 0 : go_up(walk, place);
    int64_t error = go_down(walk, place);
    if (error != 0 || place->node == NULL || !S_ISLNK(place->node->mode) ||
        (!walk->search->follow && is_at_end(walk)))
        return error;
    return follow_link(walk, place);
}

int64_t tree_search(const struct search *search, const char *path, struct place *place)
{
    if (strlen(path) >= PATH_BYTES_MAX)
        return -ENAMETOOLONG;
    if (*path == 0)
        return -ENOENT;
    if (*path == '/' && (search->bounds & RESOLVE_BENEATH) != 0)
        return -EXDEV;
    struct walk walk;
    walk.rests[0] = path;
    walk.depth = walk.links = 0;
    walk.cost = 0;
    walk.search = search;
    const char *name;
    struct spot first = *path == '/' ? search->root : search->from;
    *place = (struct place){.node = first.node, .mount = first.mount};
    for (size_t bytes; (bytes = next_name(&walk, &name, &place->slash)) > 0;) {
        int64_t error = go_on(&walk, name, bytes, place);
        if (error != 0)
            return error;
    }
    bool is_file = place->node != NULL && !S_ISDIR(place->node->mode);
    return place->slash && is_file ? -ENOTDIR : 0;
}

int64_t tree_find(struct node *from, const char *path, bool follow, struct place *place)
{
    const struct search search = {
        .root = {mount_first(), &root}, .from = {mount_of(from), from}, .follow = follow};
    return search.from.mount == NULL ? -ENOENT : tree_search(&search, path, place);
}

bool place_is_covered(const struct place *place)
{
    if (place->node == NULL || place->mount != place->folder_mount)
        return place->node != NULL;
    const struct mount *mount = place->node->mounts;
    while (mount != NULL && mount_is_attached(place->mount) &&
           mount->namespace != place->mount->namespace)
        mount = mount->next_here;
    return mount != NULL;
}

/* --- Changing --------------------------------------------------------------------------------- */

/* NULL: there is no memory, or no room in the folder's index. */
static struct entry *entry_for(const struct place *place)
{
    bool has_room = place->node != NULL || folder_has_room(place->folder, place->name);
    return has_room ? entry_new(place->name) : NULL;
}

static void put_entry(const struct place *place, struct entry *entry, struct node *node)
{
    folder_put(place->folder, entry, node);
    node_touch(place->folder);
    node->state_ns = place->folder->state_ns;
}

int64_t tree_link(const struct place *place, struct node *node)
{
    if (node->links >= NAMES_OF_FILE_MAX)
        return -EMLINK;
    struct entry *entry = entry_for(place);
    if (entry == NULL)
        return -ENOSPC;
    put_entry(place, entry, node);
    return 0;
}

struct node *tree_add_unnamed(const struct node *folder, uint32_t mode)
{
    struct node *node = volume_lacks_nodes(folder->volume) ? NULL : node_new(mode);
    if (node == NULL)
        return NULL;
    volume_join(node, folder);
    if ((folder->mode & S_ISGID) != 0) { /* the folder gives its group */
        node->group = folder->group;
        node->mode |= S_ISDIR(mode) ? S_ISGID : 0;
    }
    if (acl_inherit(node, folder))
        return node;
    node_release(node);
    return NULL;
}

struct node *tree_add(const struct place *place, uint32_t mode)
{
    struct entry *entry = entry_for(place);
    struct node *node = entry == NULL ? NULL : tree_add_unnamed(place->folder, mode);
    if (node == NULL)
        free(entry);
    else
        put_entry(place, entry, node);
    return node;
}

void tree_unlink(const struct place *place)
{
    node_touch(place->folder);
    place->node->state_ns = place->folder->state_ns;
    entry_remove(folder_entry(place->folder, place->name));
}

int64_t tree_move(const struct place *old, const struct place *new)
{
    struct entry *entry = entry_for(new);
    if (entry == NULL)
        return -ENOSPC;
    if (new->node != NULL)
        tree_unlink(new);
    put_entry(new, entry, old->node);
    tree_unlink(old);
    return 0;
}

void tree_exchange(const struct place *one, const struct place *other)
{
    entries_exchange(folder_entry(one->folder, one->name),
                     folder_entry(other->folder, other->name));
    node_touch(one->folder);
    node_touch(other->folder);
    one->node->state_ns = other->node->state_ns = other->folder->state_ns;
}

int64_t tree_make_folders(const char *path)
{
    char folder[PATH_BYTES_MAX];
    struct place place;
    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        if ((size_t)(end - path) >= sizeof folder)
            return -ENAMETOOLONG;
        memcpy(folder, path, (size_t)(end - path));
        folder[end - path] = 0;
        int64_t error = tree_find(&root, folder, true, &place);
        if (error == 0 && place.node == NULL && node_operations_of(place.folder)->list != NULL)
            error = -EACCES;
        if (error == 0 && place.node == NULL && tree_add(&place, S_IFDIR | 0755) == NULL)
            error = -ENOSPC;
        if (error != 0)
            return error;
    }
    return 0;
}

struct node *tree_make(const char *path, uint32_t mode, const void *data, size_t bytes)
{
    struct place place;
    if (tree_make_folders(path) != 0 || tree_find(&root, path, false, &place) != 0)
        return NULL;
    if (place.node != NULL && S_ISDIR(place.node->mode))
        return S_ISDIR(mode) ? place.node : NULL;
    if (place.folder == NULL || place_is_covered(&place))
        return NULL;
    if (place.node != NULL)
        tree_unlink(&place);
    struct node *node = tree_add(&place, mode);
    if (node == NULL)
        return NULL;
    bool is_whole = S_ISLNK(mode) ? node_set_text(node, data, bytes)
                                  : node_write(node, 0, data, bytes) == bytes;
    place.node = node;
    if (!is_whole)
        tree_unlink(&place);
    return is_whole ? node : NULL;
}

/* --- Telling ---------------------------------------------------------------------------------- */

/* Before what stands at *at, with a slash. False: there is no room. */
static bool put_before(char *path, size_t *at, const char *name)
{
    size_t bytes = strlen(name);
    if (bytes + 1 > *at)
        return false;
    while (bytes > 0)
        path[--*at] = name[--bytes];
    path[--*at] = '/';
    return true;
}

static const struct entry *name_of(const struct node *node)
{
    return node->names != NULL ? node->names : node->lost_name;
}

/* One step towards the top: to what its mount covers, or to its folder. False: there is none. */
static bool step_up(struct spot *spot, const struct entry **name)
{
    *name = spot->node == spot->mount->root ? NULL : name_of(spot->node);
    if (*name != NULL)
        spot->node = (*name)->folder;
    else if (spot->node == spot->mount->root && spot->mount->point.mount != NULL)
        *spot = spot->mount->point;
    else
        return false;
    return true;
}

size_t spot_path(struct spot root_spot, struct spot spot, char *path, size_t bytes_max)
{
    static const char gone[] = " (deleted)";
    const struct node *node = spot.node;
    char made[PATH_BYTES_MAX];
    size_t at = sizeof made;
    spot.mount = spot.mount != NULL ? spot.mount : mount_of(node);
    if (spot.mount == NULL)
        return 0;
    if (node->links == 0 && node->lost_name == NULL &&
        (node->text == NULL || !put_before(made, &at, node->text)))
        return 0;
    for (const struct entry *name; !spot_is(spot, root_spot) && step_up(&spot, &name);) {
        if (name != NULL && !put_before(made, &at, name->name))
            return 0;
    }
    if (at == sizeof made)
        made[--at] = '/';
    size_t bytes = sizeof made - at, more = node->links == 0 ? sizeof gone - 1 : 0;
    if (bytes + more + 1 > bytes_max)
        return 0;
    memcpy(path, made + at, bytes);
    memcpy(path + bytes, gone, more);
    path[bytes + more] = 0;
    return bytes + more;
}

size_t node_path(const struct node *node, char *path, size_t bytes_max)
{
    const struct spot spot = {NULL, (struct node *)(uintptr_t)node};
    return spot_path((struct spot){0}, spot, path, bytes_max);
}

bool spot_is_within(struct spot spot, struct spot top)
{
    for (const struct entry *name; !spot_is(spot, top);) {
        if (!step_up(&spot, &name))
            return false;
    }
    return true;
}

bool node_is_within(const struct node *node, const struct node *top)
{
    while (node != top && name_of(node) != NULL)
        node = name_of(node)->folder;
    return node == top;
}
