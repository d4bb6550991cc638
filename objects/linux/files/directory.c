/* The dentries of a directory.
 *
 * They are in a list in creation order, and in a digital search tree keyed by the name's hash,
 * lowest bit first. It is about 20 deep for 100,000 names and is never rebuilt. Any descendant can
 * take a dentry's place, so a removed one is replaced by a leaf. */
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"

#define HASH_BITS 32 /* reused from the lowest if hashes collide */

static uint32_t hash_of(const char *name)
{
    uint32_t hash = 2166136261u; /* FNV-1a, */
    for (; *name != 0; name++)
        hash = (hash ^ (uint8_t)*name) * 16777619u;
    hash ^= hash >> 16; /* ... with the upper bits in the lower ones */
    return hash * 0x85ebca6bu ^ hash >> 13;
}

/* Where the index has the name, or would have it. */
static struct dentry **find_link(struct dentry **link, uint32_t hash, const char *name)
{
    for (unsigned bit = 0; *link != NULL; bit = (bit + 1) % HASH_BITS) {
        if ((*link)->hash == hash && strcmp((*link)->name, name) == 0)
            break;
        link = &(*link)->children[hash >> bit & 1];
    }
    return link;
}

struct dentry *directory_lookup(const struct inode *dir, const char *name)
{
    struct dentry *top = dir->index;
    return *find_link(&top, hash_of(name), name);
}

bool dentry_is_resident(const struct dentry *dentry, struct probe *probe)
{
    if (!paging_probe(probe, dentry, offsetof(struct dentry, name) + 1))
        return false;
    const size_t left = PAGE_BYTES - (uintptr_t)dentry->name % PAGE_BYTES;
    return left > NAME_BYTES_MAX || memchr(dentry->name, 0, left) != NULL ||
           paging_probe(probe, dentry->name + left, 1);
}

bool directory_is_resident(const struct inode *dir, const char *name, struct probe *probe)
{
    const uint32_t hash = hash_of(name);
    const struct dentry *dentry = dir->index;
    for (unsigned bit = 0; dentry != NULL; bit = (bit + 1) % HASH_BITS) {
        if (!dentry_is_resident(dentry, probe))
            return false;
        if (dentry->hash == hash && strcmp(dentry->name, name) == 0)
            return paging_probe(probe, dentry->inode, sizeof *dentry->inode);
        dentry = dentry->children[hash >> bit & 1];
    }
    return true;
}

bool directory_has_room(const struct inode *dir, const char *name)
{
    uint32_t hash = hash_of(name);
    const struct dentry *dentry = dir->index;
    for (unsigned depth = 0; dentry != NULL && depth < INDEX_DEPTH_MAX; depth++)
        dentry = dentry->children[hash >> depth % HASH_BITS & 1];
    return dentry == NULL;
}

void directory_note_name(const struct inode *dir, const char *name, struct inode *inode)
{
    if (inode->aliases == NULL || inode->aliases->next_alias == NULL)
        return;
    struct dentry **link = &inode->aliases, *dentry = directory_lookup(dir, name);
    while (*link != NULL && *link != dentry)
        link = &(*link)->next_alias;
    if (*link == NULL)
        return;
    *link = dentry->next_alias;
    dentry->next_alias = inode->aliases;
    inode->aliases = dentry;
}

struct dentry *directory_after(struct inode *dir, uint64_t number)
{
    const struct dentry *listed = dir->listed;
    struct dentry *dentry = listed != NULL && listed->number <= number ? listed->next : dir->first;
    while (dentry != NULL && dentry->number <= number)
        dentry = dentry->next;
    return dentry;
}

/* --- Changing --------------------------------------------------------------------------------- */

struct dentry *dentry_new(const char *name)
{
    size_t bytes = strlen(name) + 1;
    struct dentry *dentry = malloc(sizeof *dentry + bytes);
    if (dentry == NULL)
        return NULL;
    *dentry = (struct dentry){.hash = hash_of(name)};
    memcpy(dentry->name, name, bytes);
    return dentry;
}

static void name_inode(struct dentry *dentry, struct inode *inode)
{
    dentry->inode = inode;
    dentry->next_alias = inode->aliases;
    inode->aliases = dentry;
    inode->nlink++;
    volume_join(inode, dentry->dir);
    inode->is_linkable = false;
    inode->parent = dentry->dir;
    dentry->dir->directories += S_ISDIR(inode->mode);
}

static void unname_inode(struct dentry *dentry)
{
    struct inode *inode = dentry->inode;
    struct dentry **link = &inode->aliases;
    while (*link != dentry)
        link = &(*link)->next_alias;
    *link = dentry->next_alias;
    inode->nlink--;
    dentry->dir->directories -= S_ISDIR(inode->mode);
    if (inode->aliases != NULL)
        inode->parent = inode->aliases->dir;
}

void directory_insert(struct inode *dir, struct dentry *dentry, struct inode *inode)
{
    dentry->dir = dir;
    dentry->number = ++dir->dentries_created + 2;
    dentry->next = NULL;
    dentry->previous = dir->last;
    *(dir->last == NULL ? &dir->first : &dir->last->next) = dentry;
    dir->last = dentry;
    dentry->children[0] = dentry->children[1] = NULL;
    *find_link(&dir->index, dentry->hash, dentry->name) = dentry;
    dir->entries++;
    name_inode(dentry, inode);
}

static void leave_index(struct inode *dir, struct dentry *dentry)
{
    struct dentry **link = find_link(&dir->index, dentry->hash, dentry->name), **last_link = link;
    struct dentry *last = dentry;
    for (struct dentry **next; *(next = &last->children[last->children[0] == NULL]) != NULL;) {
        last_link = next;
        last = *next;
    }
    *last_link = NULL;
    if (last == dentry)
        return;
    memcpy(last->children, dentry->children, sizeof last->children);
    *link = last;
}

struct dentry *dentry_after_subtree(const struct dentry *dentry)
{
    while (dentry != NULL && dentry->next == NULL)
        dentry = dentry->dir->aliases;
    return dentry == NULL ? NULL : dentry->next;
}

STATE_VARIABLE(struct dentry *, walk_cursor);

struct dentry **directory_cursor(void)
{
    return &STATE(walk_cursor);
}

void dentry_remove(struct dentry *dentry)
{
    struct inode *dir = dentry->dir, *inode = dentry->inode;
    if (STATE(walk_cursor) == dentry)
        STATE(walk_cursor) = dentry_after_subtree(dentry);
    leave_index(dir, dentry);
    *(dentry->previous == NULL ? &dir->first : &dentry->previous->next) = dentry->next;
    *(dentry->next == NULL ? &dir->last : &dentry->next->previous) = dentry->previous;
    if (dir->listed == dentry)
        dir->listed = dentry->previous;
    dir->entries--;
    unname_inode(dentry);
    if (inode->aliases == NULL &&
        inode->open_count > 0) { /* who has it open may ask where it was */
        inode->unlinked_dentry = dentry;
        dir->open_count++;
    } else {
        free(dentry);
    }
    inode_release(inode);
}

void dentries_exchange(struct dentry *one, struct dentry *other)
{
    struct inode *first = one->inode, *second = other->inode;
    unname_inode(one);
    unname_inode(other);
    name_inode(one, second);
    name_inode(other, first);
}

struct inode *directory_add(struct inode *dir, const char *name, uint32_t mode)
{
    struct dentry *dentry = dentry_new(name);
    struct inode *inode = dentry == NULL ? NULL : inode_new(mode);
    if (inode == NULL)
        free(dentry);
    else
        directory_insert(dir, dentry, inode);
    return inode;
}

void directory_remove(struct inode *dir, const char *name)
{
    struct dentry *top = directory_lookup(dir, name);
    if (top == NULL)
        return;
    for (struct dentry *dentry = top;;) {
        while (S_ISDIR(dentry->inode->mode) && dentry->inode->first != NULL)
            dentry = dentry->inode->first;
        struct dentry *above = dentry == top ? NULL : dentry->dir->aliases;
        dentry_remove(dentry);
        if (above == NULL)
            return;
        dentry = above;
    }
}
