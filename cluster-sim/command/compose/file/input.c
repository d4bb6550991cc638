#include "cluster-sim/command/compose/file/input.h"

#include <errno.h>
#include <glib.h>
#include <limits.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"

char *input_join(struct reader *reader, const char *directory, const char *path)
{
    char *rest = reader_format(reader, "%s/%s", path[0] == '/' ? "" : directory, path);
    char *result = reader_allocate(reader, strlen(rest) + 2);
    char *end = result;
    while (rest != NULL) {
        const char *name = strsep(&rest, "/");
        if (strcmp(name, "..") == 0) {
            end = end > result ? memrchr(result, '/', (size_t)(end - result)) : result;
        } else if (name[0] != 0 && strcmp(name, ".") != 0) {
            *end++ = '/';
            end = stpcpy(end, name);
        }
    }
    strcpy(end, end == result ? "/" : "");
    return result;
}

const char *input_path(const struct item *item, const char *path)
{
    if (path[0] == '~') {
        const char *home = interpolate_lookup(item, NULL, "HOME");
        if (home == NULL || home[0] == 0) {
            item_error(item, "cannot expand ~ because HOME is not set; write the full path");
        } else {
            path = reader_format(item->reader, "%s/%s", home, path + 1);
        }
    }
    path = input_join(item->reader, item->directory, path);
    if (strlen(path) >= PATH_MAX) {
        item_error(item, "the path is longer than %d bytes; shorten it", PATH_MAX - 1);
    }
    return path;
}

static char *from_utf16(struct reader *reader, char *data, size_t *bytes)
{
    char *text = g_convert(data, (gssize)*bytes, "UTF-8", "UTF-16", NULL, bytes, NULL);
    return text == NULL ? NULL : reader_keep(reader, text, *bytes);
}

static void normalize(char *text)
{
    const char *after_mark = text_after(text, "\xef\xbb\xbf");
    for (const char *at = after_mark != NULL ? after_mark : text; *at != 0; at++) {
        if (*at != '\r') {
            *text++ = *at;
        } else if (at[1] != '\n') {
            *text++ = '\n';
        }
    }
    *text = 0;
}

static char *decode(struct item *file, char *text, size_t bytes)
{
    if (text_after(text, "\xff\xfe") != NULL || text_after(text, "\xfe\xff") != NULL) {
        text = from_utf16(file->reader, text, &bytes);
    }
    if (text == NULL) {
        item_error(file, "cannot decode the file as UTF-16; save it as UTF-8");
        return NULL;
    }
    if (strlen(text) != bytes) {
        file->line = text_line_at(text, bytes);
        item_error(file, "the file contains a NUL byte; save it as UTF-8 text");
        return NULL;
    }
    normalize(text);
    return text;
}

char *input_load(const struct item *from, const char *path, bool required)
{
    char *data;
    size_t bytes;
    if (!item_spend(from, 0)) {
        return NULL;
    }
    if (strcmp(path, "/dev/null") == 0) {
        return reader_allocate(from->reader, 1);
    }
    if (strcmp(path, "-") == 0 && from->reader->input != NULL) {
        data = reader_format(from->reader, "%s", from->reader->input);
        normalize(data);
        return data;
    }
    const int error = file_load(path, PROJECT_FILE_BYTES_MAX, &data, &bytes);
    if (error == 0) {
        struct item file = {.reader = from->reader, .file = path, .line = 1};
        return decode(&file, reader_keep(from->reader, data, bytes), bytes);
    }
    const char *name = from->line > 0 ? path : "it";
    if (error == EFBIG) {
        item_error(from, "%s is larger than %d MiB; split it", name, PROJECT_FILE_BYTES_MAX >> 20);
    } else if (error == EINVAL) {
        item_error(from, "%s is not a regular file; save the text in one", name);
    } else if (required || (error != ENOENT && error != ENOTDIR)) {
        item_error(from, "cannot read %s: %s; check the path", name, strerror(error));
    }
    return NULL;
}
