/* Path lookup, and changes to the directory tree. */
#include "objects/linux/files/tree.h"

#include <asm-generic/errno.h>
#include <linux/openat2.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/credentials.h"

static struct inode root;

void tree_init(void)
{
    root = (struct inode){.mode = S_IFDIR | 0755, .ino = 2, .nlink = 1, .parent = &root};
    inode_touch(&root);
    mounts_init(&root);
}

struct inode *tree_root(void)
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

/* Continues the walk at `location`. */
static int64_t arrive(const struct walk *walk, struct path location, struct path_lookup *lookup)
{
    if (location.mount != lookup->mount && (walk->search->resolve_flags & RESOLVE_NO_XDEV) != 0)
        return -EXDEV;
    lookup->mount = location.mount;
    lookup->inode = location.inode;
    return 0;
}

static const struct dentry *name_of(const struct inode *inode);

/* A directory may have been moved out of a bind mount, through another mount of its volume. */
static bool is_in_its_mount(struct walk *walk, struct path location)
{
    const struct inode *inode = location.inode, *top = location.mount->root;
    if (top == location.mount->volume->root)
        return true;
    for (; inode != top && name_of(inode) != NULL; walk->cost++)
        inode = name_of(inode)->dir;
    return inode == top;
}

static int64_t go_up(struct walk *walk, struct path_lookup *lookup)
{
    const struct search *search = walk->search;
    struct path location = lookup_location(lookup);
    while (!path_equal(location, search->root) && location.inode == location.mount->root &&
           location.mount->point.mount != NULL)
        location = location.mount->point;
    if (path_equal(location, search->root) || location.inode == location.mount->root)
        return (search->resolve_flags & RESOLVE_BENEATH) != 0 ? -EXDEV : 0;
    location.inode = location.inode->parent;
    return is_in_its_mount(walk, location) ? arrive(walk, path_follow_mounts(location), lookup)
                                           : -ENOENT;
}

static int64_t go_down(const struct walk *walk, struct path_lookup *lookup)
{
    struct inode *dir = lookup->dir;
    struct probe *probe = walk->search->probe;
    if (probe != NULL && (inode_operations_of(dir)->list != NULL ||
                          !directory_is_resident(dir, lookup->name, probe)))
        return -EAGAIN;
    if (inode_operations_of(dir)->lookup != NULL)
        inode_operations_of(dir)->lookup(dir, lookup->name);
    const struct dentry *dentry = directory_lookup(dir, lookup->name);
    lookup->inode = dentry == NULL ? NULL : dentry->inode;
    if (walk->search->view != 0 && lookup->inode != NULL && S_ISDIR(lookup->inode->mode))
        lookup->inode = syscall_hooks.view(lookup, walk->search->view);
    if (lookup->inode == NULL || lookup->inode->mounts == NULL)
        return 0;
    return arrive(walk, path_follow_mounts(lookup_location(lookup)), lookup);
}

/* Follows a magic link, which leads to an inode, not to a path. */
static int64_t jump(const struct walk *walk, struct path_lookup *lookup)
{
    uint32_t bounds = walk->search->resolve_flags;
    struct path target;
    int64_t error = inode_operations_of(lookup->inode)->follow(lookup->inode, &target);
    if (error != 0)
        return error;
    if ((bounds & RESOLVE_NO_MAGICLINKS) != 0)
        return -ELOOP;
    if ((bounds & (RESOLVE_BENEATH | RESOLVE_IN_ROOT)) != 0)
        return -EXDEV;
    lookup->dir = NULL;
    return arrive(walk, target, lookup);
}

/* fs.protected_symlinks = 1: in a sticky directory that all may write to, a path's last link is
 * followed only if it belongs to the caller or to the directory's owner. */
static bool may_follow(const struct walk *walk, const struct path_lookup *lookup)
{
    const struct inode *link = lookup->inode, *dir = lookup->dir;
    if ((dir->mode & (S_ISVTX | S_IWOTH)) != (S_ISVTX | S_IWOTH) || link->uid == dir->uid ||
        link->uid == credentials_current()->uids[FILE_SYSTEM])
        return true;
    for (unsigned depth = 0; depth <= walk->depth; depth++) {
        const char *rest = walk->rests[depth];
        if (rest[strspn(rest, "/")] != 0)
            return true;
    }
    return false;
}

static int64_t follow_link(struct walk *walk, struct path_lookup *lookup)
{
    struct inode *link = lookup->inode;
    const struct search *search = walk->search;
    if (++walk->links > LINKS_FOLLOWED_MAX || (search->resolve_flags & RESOLVE_NO_SYMLINKS) != 0 ||
        mount_has(lookup->mount, ST_NOSYMFOLLOW))
        return -ELOOP;
    if (!may_follow(walk, lookup))
        return -EACCES;
    if (search->probe != NULL && (link->generator != 0 || link->target == NULL ||
                                  !paging_probe(search->probe, link->target, link->size + 1)))
        return -EAGAIN;
    if (inode_operations_of(link)->follow != NULL)
        return jump(walk, lookup);
    int64_t error = inode_refresh(link);
    if (inode_operations_of(link)->read_link == NULL && search->probe == NULL)
        inode_note_access(link);
    if (error == 0 && link->size == 0)
        error = -ENOENT;
    if (error != 0)
        return error;
    walk->rests[++walk->depth] = link->target;
    if (*link->target != '/')
        return arrive(walk, (struct path){lookup->dir_mount, lookup->dir}, lookup);
    lookup->dir = NULL;
    return (search->resolve_flags & RESOLVE_BENEATH) != 0 ? -EXDEV
                                                          : arrive(walk, search->root, lookup);
}

/* One name further, which has so many bytes. */
static int64_t go_on(struct walk *walk, const char *name, size_t bytes, struct path_lookup *lookup)
{
    struct inode *dir = lookup->inode;
    struct probe *probe = walk->search->probe;
    if (probe != NULL && dir != NULL && !paging_probe(probe, dir, sizeof *dir))
        return -EAGAIN;
    if (dir == NULL || !S_ISDIR(dir->mode))
        return dir == NULL ? -ENOENT : -ENOTDIR;
    walk->cost += WALK_STEP_COST + attributes_bytes(dir->xattrs);
    if (walk->cost > WALK_COST_MAX)
        return -ELOOP;
    if (credentials_permit(credentials_current(), dir, MAY_EXEC) != 0)
        return -EACCES;
    if (bytes > NAME_BYTES_MAX)
        return -ENAMETOOLONG;
    memcpy(lookup->name, name, bytes);
    lookup->name[bytes] = 0;
    lookup->is_dot = name[0] == '.' && (bytes == 1 || (bytes == 2 && name[1] == '.'));
    lookup->dir = dir;
    lookup->dir_mount = lookup->mount;
    if (lookup->is_dot)
        return bytes == 1 ? 0 : go_up(walk, lookup);
    int64_t error = go_down(walk, lookup);
    if (error != 0 || lookup->inode == NULL || !S_ISLNK(lookup->inode->mode) ||
        (!walk->search->follow && is_at_end(walk)))
        return error;
    return follow_link(walk, lookup);
}

int64_t tree_search(const struct search *search, const char *path, struct path_lookup *lookup)
{
    if (strlen(path) >= PATH_BYTES_MAX)
        return -ENAMETOOLONG;
    if (*path == 0)
        return -ENOENT;
    if (*path == '/' && (search->resolve_flags & RESOLVE_BENEATH) != 0)
        return -EXDEV;
    struct walk walk;
    walk.rests[0] = path;
    walk.depth = walk.links = 0;
    walk.cost = 0;
    walk.search = search;
    const char *name;
    struct path first = *path == '/' ? search->root : search->from;
    *lookup = (struct path_lookup){.inode = first.inode, .mount = first.mount};
    for (size_t bytes; (bytes = next_name(&walk, &name, &lookup->slash)) > 0;) {
        int64_t error = go_on(&walk, name, bytes, lookup);
        if (error != 0)
            return error;
    }
    bool is_file = lookup->inode != NULL && !S_ISDIR(lookup->inode->mode);
    return lookup->slash && is_file ? -ENOTDIR : 0;
}

int64_t tree_find(struct inode *from, const char *path, bool follow, struct path_lookup *lookup)
{
    const struct search search = {
        .root = {mount_first(), &root}, .from = {mount_of(from), from}, .follow = follow};
    return search.from.mount == NULL ? -ENOENT : tree_search(&search, path, lookup);
}

bool lookup_is_mount_point(const struct path_lookup *lookup)
{
    if (lookup->inode == NULL || lookup->mount != lookup->dir_mount)
        return lookup->inode != NULL;
    const struct mount *mount = lookup->inode->mounts;
    while (mount != NULL && mount_is_attached(lookup->mount) &&
           mount->namespace != lookup->mount->namespace)
        mount = mount->next_here;
    return mount != NULL;
}

/* --- Changing --------------------------------------------------------------------------------- */

/* NULL: out of memory, or no room in the directory's index. */
static struct dentry *entry_for(const struct path_lookup *lookup)
{
    bool has_room = lookup->inode != NULL || directory_has_room(lookup->dir, lookup->name);
    return has_room ? dentry_new(lookup->name) : NULL;
}

static void put_entry(const struct path_lookup *lookup, struct dentry *dentry, struct inode *inode)
{
    directory_insert(lookup->dir, dentry, inode);
    inode_touch(lookup->dir);
    inode->ctime_ns = lookup->dir->ctime_ns;
}

int64_t tree_link(const struct path_lookup *lookup, struct inode *inode)
{
    if (inode->nlink >= NAMES_OF_FILE_MAX)
        return -EMLINK;
    struct dentry *dentry = entry_for(lookup);
    if (dentry == NULL)
        return -ENOSPC;
    put_entry(lookup, dentry, inode);
    return 0;
}

struct inode *tree_add_unnamed(const struct inode *dir, uint32_t mode)
{
    struct inode *inode = volume_lacks_inodes(dir->volume) ? NULL : inode_new(mode);
    if (inode == NULL)
        return NULL;
    volume_join(inode, dir);
    if ((dir->mode & S_ISGID) != 0) { /* inherit the directory's group */
        inode->gid = dir->gid;
        inode->mode |= S_ISDIR(mode) ? S_ISGID : 0;
    }
    if (acl_inherit(inode, dir))
        return inode;
    inode_release(inode);
    return NULL;
}

struct inode *tree_add(const struct path_lookup *lookup, uint32_t mode)
{
    struct dentry *dentry = entry_for(lookup);
    struct inode *inode = dentry == NULL ? NULL : tree_add_unnamed(lookup->dir, mode);
    if (inode == NULL)
        free(dentry);
    else
        put_entry(lookup, dentry, inode);
    return inode;
}

void tree_unlink(const struct path_lookup *lookup)
{
    inode_touch(lookup->dir);
    lookup->inode->ctime_ns = lookup->dir->ctime_ns;
    dentry_remove(directory_lookup(lookup->dir, lookup->name));
}

int64_t tree_move(const struct path_lookup *old, const struct path_lookup *new)
{
    struct dentry *dentry = entry_for(new);
    if (dentry == NULL)
        return -ENOSPC;
    if (new->inode != NULL)
        tree_unlink(new);
    put_entry(new, dentry, old->inode);
    tree_unlink(old);
    return 0;
}

void tree_exchange(const struct path_lookup *one, const struct path_lookup *other)
{
    dentries_exchange(directory_lookup(one->dir, one->name),
                      directory_lookup(other->dir, other->name));
    inode_touch(one->dir);
    inode_touch(other->dir);
    one->inode->ctime_ns = other->inode->ctime_ns = other->dir->ctime_ns;
}

int64_t tree_make_directories(const char *path)
{
    char dir[PATH_BYTES_MAX];
    struct path_lookup lookup;
    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        if ((size_t)(end - path) >= sizeof dir)
            return -ENAMETOOLONG;
        memcpy(dir, path, (size_t)(end - path));
        dir[end - path] = 0;
        int64_t error = tree_find(&root, dir, true, &lookup);
        if (error == 0 && lookup.inode == NULL && inode_operations_of(lookup.dir)->list != NULL)
            error = -EACCES;
        if (error == 0 && lookup.inode == NULL && tree_add(&lookup, S_IFDIR | 0755) == NULL)
            error = -ENOSPC;
        if (error != 0)
            return error;
    }
    return 0;
}

struct inode *tree_make(const char *path, uint32_t mode, const void *data, size_t bytes)
{
    struct path_lookup lookup;
    if (tree_make_directories(path) != 0 || tree_find(&root, path, false, &lookup) != 0)
        return NULL;
    if (lookup.inode != NULL && S_ISDIR(lookup.inode->mode))
        return S_ISDIR(mode) ? lookup.inode : NULL;
    if (lookup.dir == NULL || lookup_is_mount_point(&lookup))
        return NULL;
    if (lookup.inode != NULL)
        tree_unlink(&lookup);
    struct inode *inode = tree_add(&lookup, mode);
    if (inode == NULL)
        return NULL;
    bool is_whole = S_ISLNK(mode) ? inode_set_target(inode, data, bytes)
                                  : inode_write(inode, 0, data, bytes) == bytes;
    lookup.inode = inode;
    if (!is_whole)
        tree_unlink(&lookup);
    return is_whole ? inode : NULL;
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

static const struct dentry *name_of(const struct inode *inode)
{
    return inode->aliases != NULL ? inode->aliases : inode->unlinked_dentry;
}

/* Steps up to the mount point or the parent directory. False: there is none. */
static bool step_up(struct path *location, const struct dentry **name)
{
    *name = location->inode == location->mount->root ? NULL : name_of(location->inode);
    if (*name != NULL)
        location->inode = (*name)->dir;
    else if (location->inode == location->mount->root && location->mount->point.mount != NULL)
        *location = location->mount->point;
    else
        return false;
    return true;
}

size_t path_format(struct path root_location, struct path location, char *path, size_t bytes_max)
{
    static const char gone[] = " (deleted)";
    const struct inode *inode = location.inode;
    char made[PATH_BYTES_MAX];
    size_t at = sizeof made;
    location.mount = location.mount != NULL ? location.mount : mount_of(inode);
    if (location.mount == NULL)
        return 0;
    if (inode->nlink == 0 && inode->unlinked_dentry == NULL &&
        (inode->target == NULL || !put_before(made, &at, inode->target)))
        return 0;
    for (const struct dentry *name;
         !path_equal(location, root_location) && step_up(&location, &name);) {
        if (name != NULL && !put_before(made, &at, name->name))
            return 0;
    }
    if (at == sizeof made)
        made[--at] = '/';
    size_t bytes = sizeof made - at, more = inode->nlink == 0 ? sizeof gone - 1 : 0;
    if (bytes + more + 1 > bytes_max)
        return 0;
    memcpy(path, made + at, bytes);
    memcpy(path + bytes, gone, more);
    path[bytes + more] = 0;
    return bytes + more;
}

size_t inode_path(const struct inode *inode, char *path, size_t bytes_max)
{
    const struct path location = {NULL, (struct inode *)(uintptr_t)inode};
    return path_format((struct path){0}, location, path, bytes_max);
}

bool path_is_within(struct path location, struct path top)
{
    for (const struct dentry *name; !path_equal(location, top);) {
        if (!step_up(&location, &name))
            return false;
    }
    return true;
}

bool inode_is_within(const struct inode *inode, const struct inode *top)
{
    while (inode != top && name_of(inode) != NULL)
        inode = name_of(inode)->dir;
    return inode == top;
}
