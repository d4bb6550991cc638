/* What counts as a configuration file's text, and the lines of SERVICES_ENVIRONMENT. `systemctl`
 * and the world's own code share this, so that services and shells read a file alike. */
#ifndef OBJECTS_WORLD_SERVICES_TEXT_FORM_H
#define OBJECTS_WORLD_SERVICES_TEXT_FORM_H

#include <stddef.h>
#include <string.h>

#define TEXT_BYTES_MAX (1u << 20) /* half of what execve(2) takes; systemd's bound for one line */
#define TEXT_TOO_LONG "it is longer than 1 MiB"

/* Why these bytes, which a zero follows, are not accepted as text. NULL: they are. */
static inline const char *text_fault(const char *text, size_t bytes)
{
    if (strncmp(text, "\xff\xfe", 2) == 0 || strncmp(text, "\xfe\xff", 2) == 0)
        return "it is UTF-16; save it as UTF-8";
    return strlen(text) < bytes ? "it contains a NUL byte; save it as UTF-8 text" : NULL;
}

/* What follows the byte order mark of UTF-8, or all if the text begins with none. */
static inline char *text_skip_mark(char *text)
{
    return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
}

/* LF, or CR in a text without any LF: elsewhere a CR within a line belongs to its value. */
static inline char text_line_end(const char *text)
{
    return strchr(text, '\n') == NULL ? '\r' : '\n';
}

/* Cut the next NAME=VALUE out of the lines at `*rest`, which advances. `end`: of text_line_end.
 * Comments and lines without a name are skipped. NULL: there is no further one. */
static inline char *text_take_variable(char **rest, char end)
{
    while (**rest != 0) {
        char *line = text_skip_mark(*rest);
        size_t bytes = strcspn(line, end == '\n' ? "\n" : "\r");
        *rest = line + bytes + (line[bytes] != 0);
        while (bytes > 0 && line[bytes - 1] == '\r')
            bytes--;
        line[bytes] = 0;
        if (*line != '#' && *line != '=' && strchr(line, '=') != NULL)
            return line;
    }
    return NULL;
}

#endif
