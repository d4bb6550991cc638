#include "objects/programs/common/pool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/programs/common/limits.h"
#include "objects/world/services/text_form.h"

static _Alignas(16) char pool[POOL_BYTES];
static size_t used;

void *pool_take(size_t bytes)
{
    bytes = (bytes + 15) & ~(size_t)15;
    if (bytes > sizeof pool - used)
        exit(complain("the units are too many or too long: they take more than %u MiB",
                      POOL_BYTES >> 20));
    used += bytes;
    return memset(pool + used - bytes, 0, bytes);
}

size_t pool_mark(void)
{
    return used;
}

void pool_back_to(size_t mark)
{
    used = mark;
}

char *text_of(const char *format, ...)
{
    va_list values, again;
    va_start(values, format);
    va_copy(again, values);
    size_t bytes = (size_t)vsnprintf(NULL, 0, format, values) + 1;
    char *text = pool_take(bytes);
    (void)vsnprintf(text, bytes, format, again);
    va_end(again);
    va_end(values);
    return text;
}

bool text_begins(const char *text, const char *begin)
{
    return strncmp(text, begin, strlen(begin)) == 0;
}

bool text_ends(const char *text, const char *end)
{
    size_t bytes = strlen(text), end_bytes = strlen(end);
    return bytes >= end_bytes && strcmp(text + bytes - end_bytes, end) == 0;
}

int text_index_in(const char *text, const char *words)
{
    for (int index = 0; *words != 0; index++) {
        size_t bytes = strcspn(words, " ");
        if (strlen(text) == bytes && memcmp(text, words, bytes) == 0)
            return index;
        words += bytes + (words[bytes] == ' ');
    }
    return -1;
}

bool text_is_one_of(const char *text, const char *words)
{
    return text_index_in(text, words) >= 0;
}

/* Into a buffer that all calls share, with a zero behind it. NULL: errno says why not. */
static char *read_whole(const char *path, size_t *bytes)
{
    static char text[TEXT_BYTES_MAX + 2];
    ssize_t got = 1;
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file < 0)
        return NULL;
    for (*bytes = 0; got > 0 && *bytes <= TEXT_BYTES_MAX; *bytes += got > 0 ? (size_t)got : 0)
        got = read(file, text + *bytes, TEXT_BYTES_MAX + 1 - *bytes);
    int error = got < 0 ? errno : EFBIG;
    close(file);
    text[*bytes] = 0;
    errno = error;
    return got == 0 ? text : NULL;
}

char *text_of_file(const char *path)
{
    size_t bytes;
    const char *text = read_whole(path, &bytes);
    return text == NULL ? NULL : memcpy(pool_take(bytes + 1), text, bytes);
}

char *text_read(const char *path, const char **fault)
{
    struct stat facts;
    size_t bytes;
    char *text = NULL;
    const char *why = "it is not a regular file"; /* a pipe without a writer would seem empty */
    int error = EINVAL;
    if (stat(path, &facts) != 0 || !S_ISFIFO(facts.st_mode)) {
        text = read_whole(path, &bytes);
        error = text == NULL ? errno : EILSEQ;
        why = text != NULL ? text_fault(text, bytes) : strerror(error);
    }
    if (why == NULL)
        return text;
    *fault = text_of("cannot read %s: %s", path, error == EFBIG ? TEXT_TOO_LONG : why);
    errno = error;
    return NULL;
}

void list_add(struct list *list, const char *text)
{
    if (list->count + 2 > list->room) {
        list->room = 2 * list->room + 8;
        char **items = pool_take(list->room * sizeof *items);
        for (size_t i = 0; i < list->count; i++)
            items[i] = list->items[i];
        list->items = items;
    }
    list->items[list->count++] = text_of("%s", text);
    list->items[list->count] = NULL;
}

bool list_has(const struct list *list, const char *text)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i], text) == 0)
            return true;
    }
    return false;
}

char *list_join(const struct list *list, const char *between)
{
    size_t bytes = 1;
    for (size_t i = 0; i < list->count; i++)
        bytes += strlen(list->items[i]) + strlen(between);
    char *text = pool_take(bytes), *end = text;
    for (size_t i = 0; i < list->count; i++)
        end = stpcpy(stpcpy(end, i == 0 ? "" : between), list->items[i]);
    return text;
}

struct list list_of_paths(const char *pattern)
{
    struct list list = {0};
    glob_t found;
    if (glob(pattern, GLOB_NOESCAPE, NULL, &found) != 0)
        return list;
    for (size_t i = 0; i < found.gl_pathc; i++)
        list_add(&list, found.gl_pathv[i]);
    globfree(&found);
    return list;
}

const char *list_add_entries(struct list *names, const char *directory, const char *ending)
{
    const struct list before = *names;
    DIR *entries = opendir(directory);
    int error = entries == NULL && errno != ENOENT && errno != ENOTDIR ? errno : 0;
    while (entries != NULL) {
        errno = 0;
        const struct dirent *entry = readdir(entries);
        if (entry == NULL) {
            error = errno;
            (void)closedir(entries);
            break;
        }
        const char *name = entry->d_name;
        if (*name != '.' && text_ends(name, ending) && !list_has(&before, name))
            list_add(names, name);
    }
    return error == 0 ? NULL : text_of("cannot list %s: %s", directory, strerror(error));
}

const char *path_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

static int compare_file_names(const void *one, const void *other)
{
    return strcmp(path_name(*(char *const *)one), path_name(*(char *const *)other));
}

void list_sort_by_name(struct list *paths)
{
    if (paths->count > 0)
        qsort(paths->items, paths->count, sizeof *paths->items, compare_file_names);
}

void path_make_directories(const char *path)
{
    char *part = text_of("%s/", path);
    for (char *slash = part; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = 0;
        (void)mkdir(part, 0755);
    }
}

int complain(const char *format, ...)
{
    va_list values;
    va_start(values, format);
    (void)fputs("systemctl: ", stderr);
    (void)vfprintf(stderr, format, values);
    (void)fputc('\n', stderr);
    va_end(values);
    return 1;
}
