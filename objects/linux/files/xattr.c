#include "objects/linux/files/xattr.h"

#include <stdlib.h>
#include <string.h>

struct attribute *attributes_find(struct attribute *list, const char *name)
{
    while (list != NULL && strcmp(list->name, name) != 0)
        list = list->next;
    return list;
}

bool attributes_set(struct attribute **list, const char *name, const void *value, size_t bytes)
{
    size_t name_bytes = strlen(name) + 1;
    struct attribute *attribute = malloc(sizeof *attribute + name_bytes + bytes);
    if (attribute == NULL)
        return false;
    *attribute = (struct attribute){.bytes = bytes, .value = attribute->name + name_bytes};
    memcpy(attribute->name, name, name_bytes);
    if (bytes > 0)
        memcpy(attribute->value, value, bytes);
    (void)attributes_drop(list, name);
    attribute->next = *list;
    *list = attribute;
    return true;
}

bool attributes_drop(struct attribute **list, const char *name)
{
    while (*list != NULL && strcmp((*list)->name, name) != 0)
        list = &(*list)->next;
    struct attribute *attribute = *list;
    if (attribute == NULL)
        return false;
    *list = attribute->next;
    free(attribute);
    return true;
}

void attributes_free(struct attribute **list)
{
    for (struct attribute *attribute = *list, *next; attribute != NULL; attribute = next) {
        next = attribute->next;
        free(attribute);
    }
    *list = NULL;
}

size_t attributes_bytes(const struct attribute *list)
{
    size_t bytes = 0;
    for (; list != NULL; list = list->next)
        bytes += strlen(list->name) + 1 + list->bytes;
    return bytes;
}
