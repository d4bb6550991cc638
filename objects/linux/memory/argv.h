/* Arguments and environment of a program that is to begin, outside of any program's memory: one
 * text behind the other, each with its zero. */
#ifndef OBJECTS_LINUX_MEMORY_ARGV_H
#define OBJECTS_LINUX_MEMORY_ARGV_H

#include <stddef.h>
#include <stdint.h>

/* Zeros: none yet. */
struct argv {
    char *text;
    size_t bytes, room;
    uint64_t count;
};

/* One more. Of an error the texts stay as they were: -E2BIG, -ENOMEM; of a program's: -EFAULT. */
int64_t argv_add(struct argv *argv, const char *text);
int64_t argv_import(struct argv *argv, uint64_t at);
/* All of a list that ends with NULL, or 0. No list is an empty one. */
int64_t argv_add_all(struct argv *argv, const char *const *list);
int64_t argv_import_all(struct argv *argv, uint64_t list);

void argv_drop_first(struct argv *argv);
/* Before all others. */
int64_t argv_prepend(struct argv *argv, const char *text);

/* They hold nothing any more. */
void argv_free(struct argv *argv);

#endif
