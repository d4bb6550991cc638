#include "cluster-sim/command/state/cluster_text.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"

#define UTF8_BOM "\xef\xbb\xbf"

/* Write the words of the line at `from`, with one space between them. Returns their end. */
static char *normalize_line(const char *from, char *start)
{
    char *to = start;
    for (from += strspn(from, " \t"); strchr("#\r\n", *from) == NULL; from += strspn(from, " \t")) {
        const bool is_key = to == start;
        if (!is_key) {
            *to++ = ' ';
        }
        const bool ignores_case = is_key || strncmp(start, "accel ", strlen("accel ")) == 0;
        for (; strchr(" \t\r\n", *from) == NULL; from++) {
            *to++ = (char)(ignores_case ? tolower((unsigned char)*from) : *from);
        }
    }
    return to;
}

void cluster_text_normalize(char *text)
{
    const char *from = text + (strncmp(text, UTF8_BOM, 3) == 0 ? 3 : 0);
    while (*from != 0) {
        const char *end = from + strcspn(from, "\r\n");
        text = normalize_line(from, text);
        if (*end == 0) {
            break;
        }
        from = end + (strncmp(end, "\r\n", 2) == 0 ? 2 : 1);
        *text++ = '\n';
    }
    *text = 0;
}

/* Settings are ASCII, so other characters can only be in comments. */
static void narrow_utf16(char *text, size_t bytes, bool is_big_endian)
{
    char *to = text;
    for (size_t at = 2; at + 1 < bytes; at += 2) {
        *to++ = (char)(text[at + !is_big_endian] == 0 ? text[at + is_big_endian] : '?');
    }
    *to = 0;
}

int cluster_text_read(const char *path, char *text, size_t bytes_max, size_t *bytes)
{
    char file[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t length;
    const int error = file_read(path, file, sizeof file, &length);
    if (error != 0) {
        return error;
    }
    const bool is_big_endian = strncmp(file, "\xfe\xff", 2) == 0;
    if (is_big_endian || strncmp(file, "\xff\xfe", 2) == 0) {
        narrow_utf16(file, length, is_big_endian);
    }
    cluster_text_normalize(file);
    length = strlen(file);
    if (length >= bytes_max) {
        return EFBIG;
    }
    memcpy(text, file, length + 1);
    if (bytes != NULL) {
        *bytes = length;
    }
    return 0;
}
