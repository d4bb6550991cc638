/* Names in a folder.
 *
 * They stand in a list in the order of their birth, and in an index: a tree in which an entry's way
 * is told by the bits of its name's hash, from the lowest on. So it is as deep as the entries need to
 * differ, some 20 steps for 100,000 names, and is never built anew. Any entry below another one could
 * stand in its place, too: one that goes is replaced by one without entries below it. */
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"

#define HASH_BITS 32 /* where names agree in all of them, the way begins anew */

static uint32_t hash_of(const char *name)
{
    uint32_t hash = 2166136261u; /* FNV-1a, */
    for (; *name != 0; name++)
        hash = (hash ^ (uint8_t)*name) * 16777619u;
    hash ^= hash >> 16; /* ... with the upper bits in the lower ones */
    return hash * 0x85ebca6bu ^ hash >> 13;
}

/* Where the index has the name, or would have it. */
static struct entry **find_link(struct entry **link, uint32_t hash, const char *name)
{
    for (unsigned bit = 0; *link != NULL; bit = (bit + 1) % HASH_BITS) {
        if ((*link)->hash == hash && strcmp((*link)->name, name) == 0)
            break;
        link = &(*link)->below[hash >> bit & 1];
    }
    return link;
}

struct entry *folder_entry(const struct node *folder, const char *name)
{
    struct entry *top = folder->index;
    return *find_link(&top, hash_of(name), name);
}

bool entry_is_resident(const struct entry *entry, struct probe *probe)
{
    if (!paging_probe(probe, entry, offsetof(struct entry, name) + 1))
        return false;
    const size_t left = PAGE_BYTES - (uintptr_t)entry->name % PAGE_BYTES;
    return left > NAME_BYTES_MAX || memchr(entry->name, 0, left) != NULL ||
           paging_probe(probe, entry->name + left, 1);
}

bool folder_is_resident(const struct node *folder, const char *name, struct probe *probe)
{
    const uint32_t hash = hash_of(name);
    const struct entry *entry = folder->index;
    for (unsigned bit = 0; entry != NULL; bit = (bit + 1) % HASH_BITS) {
        if (!entry_is_resident(entry, probe))
            return false;
        if (entry->hash == hash && strcmp(entry->name, name) == 0)
            return paging_probe(probe, entry->node, sizeof *entry->node);
        entry = entry->below[hash >> bit & 1];
    }
    return true;
}

bool folder_has_room(const struct node *folder, const char *name)
{
    uint32_t hash = hash_of(name);
    const struct entry *entry = folder->index;
    for (unsigned depth = 0; entry != NULL && depth < INDEX_DEPTH_MAX; depth++)
        entry = entry->below[hash >> depth % HASH_BITS & 1];
    return entry == NULL;
}

void folder_note_name(const struct node *folder, const char *name, struct node *node)
{
    if (node->names == NULL || node->names->next_name == NULL)
        return;
    struct entry **link = &node->names, *entry = folder_entry(folder, name);
    while (*link != NULL && *link != entry)
        link = &(*link)->next_name;
    if (*link == NULL)
        return;
    *link = entry->next_name;
    entry->next_name = node->names;
    node->names = entry;
}

struct entry *folder_after(struct node *folder, uint64_t number)
{
    const struct entry *listed = folder->listed;
    struct entry *entry = listed != NULL && listed->number <= number ? listed->next : folder->first;
    while (entry != NULL && entry->number <= number)
        entry = entry->next;
    return entry;
}

/* --- Changing --------------------------------------------------------------------------------- */

struct entry *entry_new(const char *name)
{
    size_t bytes = strlen(name) + 1;
    struct entry *entry = malloc(sizeof *entry + bytes);
    if (entry == NULL)
        return NULL;
    *entry = (struct entry){.hash = hash_of(name)};
    memcpy(entry->name, name, bytes);
    return entry;
}

static void name_node(struct entry *entry, struct node *node)
{
    entry->node = node;
    entry->next_name = node->names;
    node->names = entry;
    node->links++;
    volume_join(node, entry->folder);
    node->can_be_named = false;
    node->parent = entry->folder;
    entry->folder->folders += S_ISDIR(node->mode);
}

static void unname_node(struct entry *entry)
{
    struct node *node = entry->node;
    struct entry **link = &node->names;
    while (*link != entry)
        link = &(*link)->next_name;
    *link = entry->next_name;
    node->links--;
    entry->folder->folders -= S_ISDIR(node->mode);
    if (node->names != NULL)
        node->parent = node->names->folder;
}

void folder_put(struct node *folder, struct entry *entry, struct node *node)
{
    entry->folder = folder;
    entry->number = ++folder->births + 2;
    entry->next = NULL;
    entry->previous = folder->last;
    *(folder->last == NULL ? &folder->first : &folder->last->next) = entry;
    folder->last = entry;
    entry->below[0] = entry->below[1] = NULL;
    *find_link(&folder->index, entry->hash, entry->name) = entry;
    folder->entries++;
    name_node(entry, node);
}

static void leave_index(struct node *folder, struct entry *entry)
{
    struct entry **link = find_link(&folder->index, entry->hash, entry->name), **last_link = link;
    struct entry *last = entry;
    for (struct entry **next; *(next = &last->below[last->below[0] == NULL]) != NULL;) {
        last_link = next;
        last = *next;
    }
    *last_link = NULL;
    if (last == entry)
        return;
    memcpy(last->below, entry->below, sizeof last->below);
    *link = last;
}

struct entry *entry_after_subtree(const struct entry *entry)
{
    while (entry != NULL && entry->next == NULL)
        entry = entry->folder->names;
    return entry == NULL ? NULL : entry->next;
}

STATE_VARIABLE(struct entry *, walk_cursor);

struct entry **directory_cursor(void)
{
    return &STATE(walk_cursor);
}

void entry_remove(struct entry *entry)
{
    struct node *folder = entry->folder, *node = entry->node;
    if (STATE(walk_cursor) == entry)
        STATE(walk_cursor) = entry_after_subtree(entry);
    leave_index(folder, entry);
    *(entry->previous == NULL ? &folder->first : &entry->previous->next) = entry->next;
    *(entry->next == NULL ? &folder->last : &entry->next->previous) = entry->previous;
    if (folder->listed == entry)
        folder->listed = entry->previous;
    folder->entries--;
    unname_node(entry);
    if (node->names == NULL && node->opened > 0) { /* who has it open may ask where it was */
        node->lost_name = entry;
        folder->opened++;
    } else {
        free(entry);
    }
    node_release(node);
}

void entries_exchange(struct entry *one, struct entry *other)
{
    struct node *first = one->node, *second = other->node;
    unname_node(one);
    unname_node(other);
    name_node(one, second);
    name_node(other, first);
}

struct node *folder_add(struct node *folder, const char *name, uint32_t mode)
{
    struct entry *entry = entry_new(name);
    struct node *node = entry == NULL ? NULL : node_new(mode);
    if (node == NULL)
        free(entry);
    else
        folder_put(folder, entry, node);
    return node;
}

void folder_remove(struct node *folder, const char *name)
{
    struct entry *top = folder_entry(folder, name);
    if (top == NULL)
        return;
    for (struct entry *entry = top;;) {
        while (S_ISDIR(entry->node->mode) && entry->node->first != NULL)
            entry = entry->node->first;
        struct entry *above = entry == top ? NULL : entry->folder->names;
        entry_remove(entry);
        if (above == NULL)
            return;
        entry = above;
    }
}
