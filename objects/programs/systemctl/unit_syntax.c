#include "objects/programs/systemctl/unit_syntax.h"

#include <string.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/world/services/text_form.h"

#define BLANKS " \t"

static char *trimmed(char *text)
{
    text += strspn(text, BLANKS);
    for (size_t bytes = strlen(text); bytes > 0 && strchr(BLANKS, text[bytes - 1]); bytes--)
        text[bytes - 1] = 0;
    return text;
}

/* An odd number of backslashes at its end: two are an escaped one. */
static bool is_continued(const char *line, size_t bytes)
{
    size_t count = 0;
    while (count < bytes && line[bytes - 1 - count] == '\\')
        count++;
    return count % 2 == 1;
}

/* The next line with those that continue it, joined in place, without comments. LF, CR, CRLF and
 * LFCR each end a line. `*number` counts them. */
static char *take_line(char **rest, unsigned *number)
{
    char *joined = *rest, *to = joined;
    for (bool continues = true; continues && **rest != 0; (*number)++) {
        char *line = text_skip_mark(*rest), first = line[strspn(line, BLANKS)];
        size_t bytes = strcspn(line, "\r\n");
        char *end = line + bytes;
        *rest = *end == 0 ? end : end + 1 + (end[1] == (*end == '\r' ? '\n' : '\r'));
        if (first == '#' || first == ';')
            continue;
        continues = is_continued(line, bytes);
        to = (char *)memmove(to, line, bytes) + bytes;
        if (continues)
            to[-1] = ' ';
    }
    *to = 0;
    return trimmed(joined);
}

/* systemd ignores such a key, too; but the service would run as root. */
static bool is_misspelled(const char *key)
{
    static const char *const keys[] = {"User", "Group", "DynamicUser", "SupplementaryGroups"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (strcasecmp(key, keys[i]) == 0)
            return strcmp(key, keys[i]) != 0;
    }
    return false;
}

const char *unit_syntax_read(struct unit *unit, const char *path)
{
    const char *fault = NULL;
    char *rest = text_read(path, &fault);
    bool is_extension = false; /* within a section [X-...], which is for other programs */
    list_add(&unit->files, path);
    for (unsigned number = 0; rest != NULL && *rest != 0;) {
        char *value = take_line(&rest, &number);
        const char *doubt = NULL;
        if (*value == '[' && !text_ends(value, "]"))
            return text_of("%s, line %u: a section's header must end with `]`", path, number);
        if (*value == '[')
            is_extension = text_begins(value, "[X-");
        if (*value == 0 || *value == '[' || is_extension)
            continue;
        if (unit->settings.count == UNIT_SETTINGS_MAX)
            return text_of("with %s it has more than %u settings", path, UNIT_SETTINGS_MAX);
        const char *key = trimmed(strsep(&value, "="));
        if (value == NULL)
            doubt = "it has no `=`";
        else if (is_misspelled(key))
            doubt = "keys are case-sensitive";
        else
            list_add(&unit->settings, text_of("%s=%s", key, trimmed(value)));
        if (doubt == NULL && !unit_path_is_packaged(path))
            list_add(&unit->own_settings, unit->settings.items[unit->settings.count - 1]);
        if (doubt != NULL && unit->warnings.count < WARNINGS_MAX)
            list_add(&unit->warnings, text_of("%s, line %u: ignored, as %s", path, number, doubt));
    }
    return fault;
}
