#include "cluster-sim/command/compose/file/text.h"

#include <string.h>

bool text_is_among(const char *text, const char *choices)
{
    while (*choices != 0) {
        const size_t bytes = strcspn(choices, ",");
        if (strncmp(text, choices, bytes) == 0 && text[bytes] == 0) {
            return true;
        }
        choices += bytes + strspn(choices + bytes, ", ");
    }
    return false;
}

bool text_consists_of(const char *text, const char *characters)
{
    return *text != 0 && text[strspn(text, characters)] == 0;
}

const char *text_after(const char *text, const char *prefix)
{
    const size_t bytes = strlen(prefix);
    return strncmp(text, prefix, bytes) == 0 ? text + bytes : NULL;
}

size_t text_line_at(const char *text, size_t offset)
{
    size_t line = 1;
    for (size_t index = 0; index < offset && text[index] != 0; index++) {
        line += text[index] == '\n';
    }
    return line;
}
