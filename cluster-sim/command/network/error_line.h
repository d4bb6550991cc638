/* Parses `error NAME sentence`, the last line of a failed request (include/agent/management.h). */
#ifndef EIDOLON_COMMAND_ERROR_LINE_H
#define EIDOLON_COMMAND_ERROR_LINE_H

#include <string.h>

#include "include/status.h"

/* `line` begins with `error `. `*sentence` points into it. An unknown NAME gives IO_ERROR. */
static inline enum status error_line_parse(const char *line, const char **sentence)
{
#define STATUS_CODE(code, text) STATUS_##code,
    static const enum status all[] = {STATUS_LIST(STATUS_CODE)};
#undef STATUS_CODE
    const char *name = line + strlen("error "), *reason = strstr(name, " reason ");
    const size_t bytes = strcspn(name, " \n");
    *sentence = reason != NULL       ? reason + strlen(" reason ")
                : name[bytes] == ' ' ? name + bytes + 1
                                     : name;
    for (size_t at = 0; at < sizeof all / sizeof all[0]; at++) {
        const char *known = status_name(all[at]);
        if (all[at] != STATUS_OK && strlen(known) == bytes && memcmp(known, name, bytes) == 0) {
            return all[at];
        }
    }
    return STATUS_IO_ERROR;
}

#endif
