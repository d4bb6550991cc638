/* Numbers in the text of /proc. */
#include <stdlib.h>
#include <string.h>

#include "objects/linux/lib/text.h"
#include "objects/linux/procfs/proc.h"

/* Without printf, which would take most of the time of reading smaps. */
void proc_add_sizes(struct text *text, const char *names, const uint64_t *bytes)
{
    enum { NAME_COLUMNS = 16, NUMBER_COLUMNS = 8, LINE_BYTES = 48 };
    for (char *line; *names != 0 && (line = text_reserve(text, LINE_BYTES)) != NULL;) {
        const size_t letters = strcspn(names, " ");
        uint64_t kib = bytes == NULL ? 0 : *bytes++ / 1024;
        size_t end = NAME_COLUMNS + NUMBER_COLUMNS;
        for (uint64_t beyond = kib / 100000000; beyond > 0; beyond /= 10)
            end++;
        memset(line, ' ', end);
        memcpy(line, names, letters);
        line[letters] = ':';
        memcpy(line + end, " kB\n", sizeof " kB\n");
        text->bytes += end + strlen(" kB\n");
        do {
            line[--end] = (char)('0' + kib % 10);
        } while ((kib /= 10) > 0);
        names += letters + (names[letters] != 0);
    }
}

bool proc_parse_number(const char *text, size_t bytes, long *number)
{
    char digits[24] = {0}, *end;
    memcpy(digits, text, bytes < sizeof digits ? bytes : sizeof digits - 1);
    *number = strtol(digits, &end, 0);
    return end != digits && end[strspn(end, " \t\n")] == 0;
}
