#include "objects/linux/mounts/mount.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/mounts/limits.h"
#include "objects/linux/mounts/volume.h"

static struct mount first_mount;
static char first_source[sizeof "world"];
static uint32_t mount_count, last_mount_number;

void mounts_init(struct node *root)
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

bool mount_is_attached(const struct mount *mount)
{
    return mount != NULL && (mount == &first_mount || mount->point.mount != NULL);
}

bool mount_is_below(const struct mount *mount, const struct mount *top)
{
    while (mount != NULL && mount != top)
        mount = mount->point.mount;
    return mount != NULL;
}

struct mount *mount_of(const struct node *node)
{
    struct mount *mount = &first_mount;
    while (mount != NULL && node->volume != NULL &&
           (mount->volume != node->volume ||
            (mount->root != mount->volume->root && !node_is_within(node, mount->root))))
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

struct spot spot_top(struct spot spot)
{
    for (struct mount *mount = spot.node->mounts; mount != NULL;) {
        if (mount->point.mount == spot.mount) {
            spot = (struct spot){mount, mount->root};
            mount = spot.node->mounts;
        } else {
            mount = mount->next_here;
        }
    }
    return spot;
}

/* --- Users ------------------------------------------------------------------------------------ */

static void let_go(struct node *node)
{
    node->opened--;
    node_release(node);
}

static void free_if_unused(struct mount *mount)
{
    if (mount->users > 0 || mount_is_attached(mount))
        return;
    let_go(mount->root);
    if (--mount->volume->mounts == 0)
        volume_clear(mount->volume);
    mount_count--;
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
    free_if_unused(mount);
}

void spot_hold(struct spot spot)
{
    if (spot.node != NULL)
        spot.node->opened++;
    mount_hold(spot.mount);
}

void spot_set(struct spot *kept, struct spot spot)
{
    struct spot before = *kept;
    spot_hold(spot);
    *kept = spot;
    if (before.node != NULL)
        let_go(before.node);
    mount_release(before.mount);
}

/* --- Changing --------------------------------------------------------------------------------- */

/* Not attached yet. */
static int64_t make(struct node *root, const char *source, uint32_t flags, struct mount **made)
{
    size_t bytes = strlen(source) + 1;
    struct mount *mount = mount_count < MOUNTS_MAX ? malloc(sizeof *mount + bytes) : NULL;
    if (mount == NULL)
        return mount_count < MOUNTS_MAX ? -ENOMEM : -ENOSPC;
    *mount = (struct mount){.root = root,
                            .volume = volume_of(root),
                            .number = ++last_mount_number,
                            .flags = flags,
                            .source = memcpy(mount + 1, source, bytes)};
    root->opened++;
    mount->volume->mounts++;
    mount_count++;
    *made = mount;
    return 0;
}

static void cover(struct mount *mount, struct spot point)
{
    mount->point = point;
    mount->next_here = point.node->mounts;
    point.node->mounts = mount;
    point.node->opened++;
}

static void uncover(struct mount *mount)
{
    struct node *node = mount->point.node;
    struct mount **link = &node->mounts;
    while (*link != mount)
        link = &(*link)->next_here;
    *link = mount->next_here;
    mount->point = (struct spot){0};
    let_go(node);
}

static void append(struct mount *list)
{
    struct mount *last = &first_mount;
    while (last->next != NULL)
        last = last->next;
    last->next = list;
}

/* `top` and all below it leave the list of all, and are one of their own. */
static void take_out(const struct mount *top)
{
    struct mount *taken = NULL, **end = &taken;
    for (struct mount **link = &first_mount.next; *link != NULL;) {
        struct mount *mount = *link;
        if (mount_is_below(mount, top)) {
            *link = mount->next;
            *end = mount;
            end = &mount->next;
        } else {
            link = &mount->next;
        }
    }
    *end = NULL;
}

int64_t mounts_add(struct volume *volume, const char *source, uint32_t flags, struct spot point)
{
    struct mount *mount;
    int64_t error = make(volume->root, source, flags, &mount);
    if (error != 0)
        return error;
    cover(mount, point);
    append(mount);
    return 0;
}

static bool comes_along(const struct mount *mount, struct spot from)
{
    const struct mount *parent = mount->point.mount;
    return parent->copy != NULL && !mount->unbindable &&
           (parent != from.mount || node_is_within(mount->point.node, from.node));
}

int64_t mounts_bind(struct spot from, struct spot point, bool all)
{
    struct mount *top = from.mount, *copies = NULL, **end = &copies;
    int64_t error = make(from.node, top->source, top->flags, &top->copy);
    for (struct mount *mount = top->next; all && error == 0 && mount != NULL; mount = mount->next) {
        if (comes_along(mount, from))
            error = make(mount->root, mount->source, mount->flags, &mount->copy);
    }
    for (struct mount *mount = top; error == 0 && mount != NULL; mount = mount->next) {
        if (mount->copy == NULL)
            continue;
        cover(mount->copy,
              mount == top ? point : (struct spot){mount->point.mount->copy, mount->point.node});
        *end = mount->copy;
        end = &mount->copy->next;
    }
    for (struct mount *mount = top; mount != NULL; mount = mount->next) {
        if (mount->copy != NULL && error != 0)
            free_if_unused(mount->copy);
        mount->copy = NULL;
    }
    append(copies);
    return error;
}

void mounts_move(struct mount *top, struct spot point)
{
    take_out(top);
    uncover(top);
    cover(top, point);
    append(top);
}

void mounts_take_off(struct mount *top)
{
    take_out(top);
    for (struct mount *mount = top; mount != NULL; mount = mount->next)
        uncover(mount);
    for (struct mount *mount = top, *next; mount != NULL; mount = next) {
        next = mount->next;
        mount->next = NULL;
        free_if_unused(mount);
    }
}
