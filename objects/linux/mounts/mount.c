#include "objects/linux/mounts/mount.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/ida.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/mounts/limits.h"
#include "objects/linux/mounts/volume.h"

static struct mount first_mount;
static char first_source[sizeof "world"];
static uint32_t mount_count;
static uint32_t last_mount_number; /* of those that are not from mount_ids */
STATE_VARIABLE(struct ida, mount_ids);

_Static_assert(MOUNTS_ALL_MAX <= IDA_IDS, "each mount gets an id");

void mounts_init(struct inode *root)
{
    volumes_init(root);
    strcpy(first_source, "world");
    first_mount = (struct mount){.root = root,
                                 .volume = volume_of(root),
                                 .number = 1,
                                 .flags = ST_RELATIME,
                                 .source = first_source};
    first_mount.volume->mounts = mount_count = last_mount_number = 1;
}

/* --- Asking ----------------------------------------------------------------------------------- */

struct mount *mount_first(void)
{
    return &first_mount;
}

struct mount *mount_root_of(const struct mount_namespace *namespace)
{
    return namespace == NULL ? &first_mount : namespace->root;
}

bool mount_is_attached(const struct mount *mount)
{
    return mount != NULL &&
           (mount->point.mount != NULL || mount == mount_root_of(mount->namespace));
}

bool mount_is_below(const struct mount *mount, const struct mount *top)
{
    while (mount != NULL && mount != top)
        mount = mount->point.mount;
    return mount != NULL;
}

struct mount *mount_of(const struct inode *inode)
{
    struct mount *mount = &first_mount;
    while (mount != NULL && inode->volume != NULL &&
           (mount->volume != inode->volume ||
            (mount->root != mount->volume->root && !inode_is_within(inode, mount->root))))
        mount = mount->next;
    return mount;
}

bool mount_has(const struct mount *mount, uint32_t flags)
{
    return mount != NULL &&
           ((mount->flags | (mount->volume->read_only ? ST_RDONLY : 0u)) & flags) != 0;
}

int64_t mount_may_write(const struct mount *mount)
{
    return mount_has(mount, ST_RDONLY) ? -EROFS : 0;
}

struct path path_follow_mounts(struct path location)
{
    for (struct mount *mount = location.inode->mounts; mount != NULL;) {
        if (mount->point.mount == location.mount) {
            location = (struct path){mount, mount->root};
            mount = location.inode->mounts;
        } else {
            mount = mount->next_here;
        }
    }
    return location;
}

/* --- Users ------------------------------------------------------------------------------------ */

static void let_go(struct inode *inode)
{
    inode_put(inode);
}

void mount_free_if_unused(struct mount *mount)
{
    if (mount->users > 0 || mount_is_attached(mount))
        return;
    let_go(mount->root);
    if (--mount->volume->mounts == 0)
        volume_clear(mount->volume);
    mount_count--;
    ida_free(&STATE(mount_ids), last_mount_number, mount->number);
    free(mount);
}

void mount_hold(struct mount *mount)
{
    if (mount != NULL && mount != &first_mount)
        mount->users++;
}

void mount_release(struct mount *mount)
{
    if (mount == NULL || mount == &first_mount)
        return;
    mount->users--;
    mount_free_if_unused(mount);
}

void path_hold(struct path location)
{
    if (location.inode != NULL)
        inode_get(location.inode);
    mount_hold(location.mount);
}

void path_set(struct path *kept, struct path location)
{
    struct path before = *kept;
    path_hold(location);
    *kept = location;
    if (before.inode != NULL)
        let_go(before.inode);
    mount_release(before.mount);
}

int64_t mount_new(struct inode *root, const char *source, uint32_t flags, struct mount **made)
{
    size_t bytes = strlen(source) + 1;
    struct mount *mount = mount_count < MOUNTS_ALL_MAX ? malloc(sizeof *mount + bytes) : NULL;
    if (mount == NULL)
        return mount_count < MOUNTS_ALL_MAX ? -ENOMEM : -ENOSPC;
    *mount = (struct mount){.root = root,
                            .volume = volume_of(root),
                            .number = ida_alloc(&STATE(mount_ids), last_mount_number),
                            .flags = flags,
                            .is_loose = true,
                            .source = memcpy(mount + 1, source, bytes)};
    inode_get(root);
    mount->volume->mounts++;
    mount_count++;
    *made = mount;
    return 0;
}

struct table_use table_use_mounts(void)
{
    return (struct table_use){mount_count, MOUNTS_ALL_MAX};
}
