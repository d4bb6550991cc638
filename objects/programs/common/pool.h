/* An arena allocator, with strings and string lists. Memory is freed only at exit, or back to a
 * mark. Exceeding POOL_BYTES is a fatal error. */
#ifndef OBJECTS_PROGRAMS_COMMON_POOL_H
#define OBJECTS_PROGRAMS_COMMON_POOL_H

#include <stdbool.h>
#include <stddef.h>

/* A zeroed list is empty. A non-empty one is NULL-terminated. */
struct list {
    char **items;
    size_t count, room;
};

/* Returns zeroed memory. */
void *pool_take(size_t bytes);
size_t pool_mark(void);
/* Frees all that was allocated since the mark. */
void pool_back_to(size_t mark);

__attribute__((format(printf, 1, 2))) char *text_of(const char *format, ...);
bool text_begins(const char *text, const char *begin);
bool text_ends(const char *text, const char *end);
/* Whether `text` is one of the space-separated `words`. */
bool text_is_one_of(const char *text, const char *words);
/* Its index among them, or -1. */
int text_index_in(const char *text, const char *words);
/* A whole file. NULL: it cannot be read, or is longer than TEXT_BYTES_MAX. */
char *text_of_file(const char *path);
/* Reads a configuration file (text_form.h) into a buffer that is valid until the next file is read.
 * NULL: errno is set, and `*fault` is a message with the path and the reason. */
char *text_read(const char *path, const char **fault);

void list_add(struct list *list, const char *text);
bool list_has(const struct list *list, const char *text);
char *list_join(const struct list *list, const char *between);
/* The sorted matches of a glob pattern. */
struct list list_of_paths(const char *pattern);
/* Adds a directory's names with this suffix, except hidden ones and duplicates. A missing directory
 * counts as empty. Returns NULL, or an error message. */
const char *list_add_entries(struct list *names, const char *directory, const char *ending);
/* Sorts paths by path_name. */
void list_sort_by_name(struct list *paths);
/* The part after the last slash. */
const char *path_name(const char *path);
/* As `mkdir -p`. */
void path_make_directories(const char *path);

/* Prints a line to standard error. Returns 1, the exit code of a failure. */
__attribute__((format(printf, 1, 2))) int complain(const char *format, ...);

#endif
