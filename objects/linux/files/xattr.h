/* Storage of extended attributes (xattr(7)). */
#ifndef OBJECTS_LINUX_FILES_XATTR_H
#define OBJECTS_LINUX_FILES_XATTR_H

#include <linux/xattr.h>
#include <stdbool.h>
#include <stddef.h>

/* A list begins as NULL. */
struct attribute {
    struct attribute *next;
    size_t bytes;
    char *value; /* stored after the name */
    char name[];
};

struct attribute *attributes_find(struct attribute *list, const char *name);
/* Adds or replaces a value. False: out of memory, and nothing has changed. */
bool attributes_set(struct attribute **list, const char *name, const void *value, size_t bytes);
/* False: there is none of that name. */
bool attributes_drop(struct attribute **list, const char *name);
void attributes_free(struct attribute **list);
/* The total size of the names, with their NULs, and the values. */
size_t attributes_bytes(const struct attribute *list);

#endif
