#include "cluster-sim/command/compose/file/item.h"

#include <string.h>

#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"

struct item *item_new(const struct item *place, enum item_kind kind)
{
    struct item *item = reader_allocate(place->reader, sizeof *item);
    item->reader = place->reader;
    item->file = place->file;
    item->directory = place->directory;
    item->line = place->line;
    item->kind = kind;
    item->text = "";
    return item;
}

struct item *item_new_scalar(const struct item *place, const char *text)
{
    struct item *item = item_new(place, ITEM_SCALAR);
    item->text = text;
    return item;
}

struct item *item_copy(const struct item *item, unsigned depth)
{
    struct item *copy = item_new(item, item->kind);
    copy->tag = item->tag;
    copy->text = item->text;
    copy->typed = item->typed;
    copy->layer = item->layer;
    const size_t bytes = strlen(item->text) + (item->key != NULL ? strlen(item->key) : 0);
    if (item_spend(copy, bytes) && item_check_depth(copy, depth)) {
        for (const struct item *child = item->first; child != NULL; child = item_next(child)) {
            item_append(copy, child->key, item_copy(child, depth + 1));
        }
    }
    return copy;
}

void item_append(struct item *parent, const char *key, struct item *child)
{
    child->key = key;
    child->parent = parent;
    child->next = NULL;
    if (parent->first == NULL) {
        parent->first = child;
    } else {
        parent->last->next = child;
    }
    parent->last = child;
    if (++parent->count > PROJECT_ENTRIES_MAX) {
        item_stop(parent, "a list or mapping has more than %d entries; remove some",
                  PROJECT_ENTRIES_MAX);
    }
}

void item_set(struct item *mapping, const char *key, struct item *child)
{
    struct item *present = item_get(mapping, key);
    if (present != NULL) {
        item_replace(present, child);
    } else {
        item_append(mapping, key, child);
    }
}

void item_replace(struct item *item, struct item *other)
{
    other->key = item->key;
    other->parent = item->parent;
    other->next = item->next;
    *item = *other;
    for (struct item *child = item->first; child != NULL; child = child->next) {
        child->parent = item;
    }
}

struct item *item_shift(struct item *parent)
{
    struct item *child = item_first(parent);
    if (child != NULL) {
        parent->first = child->next;
        parent->count--;
    }
    return child;
}

struct item *item_get(const struct item *mapping, const char *key)
{
    if (mapping == NULL || mapping->kind != ITEM_MAPPING) {
        return NULL;
    }
    struct item *child = mapping->first;
    while (child != NULL && strcmp(child->key, key) != 0) {
        child = child->next;
    }
    return child;
}

struct item *item_first(const struct item *parent)
{
    return parent != NULL && item_spend(parent, 0) ? parent->first : NULL;
}

struct item *item_next(const struct item *item)
{
    return item_spend(item, 0) ? item->next : NULL;
}

const struct item *item_use_definition(const struct item *item, const char *section,
                                       const char *name)
{
    while (item->parent != NULL) {
        item = item->parent;
    }
    struct item *definition = item_get(item_get(item, section), name);
    if (definition != NULL) {
        definition->used = true;
    }
    return definition;
}

bool item_spend(const struct item *item, size_t bytes)
{
    item->reader->spent_bytes += bytes;
    if (item->reader->spent_bytes > PROJECT_EXPANDED_BYTES_MAX) {
        item_stop(item,
                  "the project expands to more than %d MiB; use fewer aliases, variables or files",
                  PROJECT_EXPANDED_BYTES_MAX >> 20);
    }
    return !item->reader->stopped;
}

bool item_check_depth(const struct item *item, unsigned depth)
{
    if (depth > PROJECT_DEPTH_MAX) {
        item_stop(item, "nested more than %d levels deep; use fewer levels", PROJECT_DEPTH_MAX);
    }
    return !item->reader->stopped;
}
