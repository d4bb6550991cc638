/* The Linux layer's copy of execve(2)'s arguments and environment: consecutive C strings. */
#ifndef OBJECTS_LINUX_MEMORY_ARGV_H
#define OBJECTS_LINUX_MEMORY_ARGV_H

#include <stddef.h>
#include <stdint.h>

/* A zeroed struct is empty. */
struct argv {
    char *text;
    size_t bytes, room;
    uint64_t count;
};

/* Append a string. -E2BIG, -ENOMEM or (from user memory) -EFAULT leave `argv` unchanged. */
int64_t argv_add(struct argv *argv, const char *text);
int64_t argv_import(struct argv *argv, uint64_t at);
/* Append a NULL-terminated list. A NULL list is empty. */
int64_t argv_add_all(struct argv *argv, const char *const *list);
int64_t argv_import_all(struct argv *argv, uint64_t list);

void argv_drop_first(struct argv *argv);
int64_t argv_prepend(struct argv *argv, const char *text);

void argv_free(struct argv *argv);

#endif
