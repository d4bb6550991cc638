/* Memory, texts and lists of texts. Nothing is freed by itself: all goes when the program ends, or
 * back to a mark. When POOL_BYTES are used the program says so and ends. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_POOL_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_POOL_H

#include <stdbool.h>
#include <stddef.h>

/* Zeros are an empty one. Behind its items stands NULL, if it has any. */
struct list {
    char **items;
    size_t count, room;
};

/* Zeros. */
void *pool_take(size_t bytes);
size_t pool_mark(void);
/* All that was taken since the mark is gone. */
void pool_back_to(size_t mark);

__attribute__((format(printf, 1, 2))) char *text_of(const char *format, ...);
bool text_begins(const char *text, const char *begin);
bool text_ends(const char *text, const char *end);
/* Is it one of the words, between which stand blanks? */
bool text_is_one_of(const char *text, const char *words);
/* Which of them, from 0; -1: none. */
int text_index_in(const char *text, const char *words);
/* A whole file. NULL: it cannot be read, or is longer than TEXT_BYTES_MAX. */
char *text_of_file(const char *path);
/* A whole configuration file (text_form.h), not in the pool: valid until the next file is read.
 * NULL: errno is set, and `*fault` is a sentence with the path and the reason. */
char *text_read(const char *path, const char **fault);

void list_add(struct list *list, const char *text);
bool list_has(const struct list *list, const char *text);
char *list_join(const struct list *list, const char *between);
/* Each path that matches the pattern, in the order of names. */
struct list list_of_paths(const char *pattern);
/* Add the names in a directory that have this ending, but not hidden ones nor those that the list
 * has. A missing directory has none. Returns NULL, or a sentence why it was not read whole. */
const char *list_add_entries(struct list *names, const char *directory, const char *ending);
/* What stands behind the last slash. */
const char *path_name(const char *path);
/* With those above it. */
void path_make_folders(const char *path);

/* A line on standard error. Returns 1, the exit code of a failure. */
__attribute__((format(printf, 1, 2))) int complain(const char *format, ...);

#endif
