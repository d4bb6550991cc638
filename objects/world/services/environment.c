#include "objects/world/services/environment.h"

#include <assert.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"
#include "objects/world/services/text_form.h"

/* NOLINTNEXTLINE(misc-redundant-expression): two bounds that must agree */
static_assert(OWN_TEXT_BYTES_MAX == TEXT_BYTES_MAX, "services and shells accept the same files");

#define BLANKS " \t"
#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

static bool is_quote(char letter)
{
    return letter == '"' || letter == '\'';
}

/* In place, as pam_env: a `#` begins a comment even between quotes. NULL: it sets no variable. */
static char *parse_login_line(char *line)
{
    static const char export[] = "export ";
    line += strspn(line, BLANKS);
    if (strncmp(line, export, sizeof export - 1) == 0)
        line += sizeof export - 1;
    line[strcspn(line, "#")] = 0;
    const size_t name_bytes = strspn(line, NAME_LETTERS);
    if (name_bytes == 0 || line[name_bytes] != '=')
        return NULL;
    char *value = line + name_bytes + 1;
    if (!is_quote(*value))
        return line;
    const size_t bytes = strlen(value + 1);
    memmove(value, value + 1, bytes + 1);
    if (bytes > 0 && is_quote(value[bytes - 1]))
        value[bytes - 1] = 0;
    return line;
}

/* In place: a backslash continues its line, except in a comment. */
static void join_lines(char *text)
{
    char *kept = text;
    for (bool is_comment = false; *text != 0; text++) {
        is_comment = *text == '#' || (is_comment && *text != '\n');
        if (!is_comment && text[0] == '\\' && text[1] == '\n')
            text++;
        else
            *kept++ = *text;
    }
    *kept = 0;
}

/* In place. Returns what is wrong, or NULL. */
static const char *pack_variables(char *text, bool of_logins, unsigned *count)
{
    char *kept = text, *rest = text, end = text_line_end(text);
    if (of_logins)
        join_lines(text);
    for (char *line; (line = text_take_variable(&rest, end)) != NULL;) {
        const char *variable = of_logins ? parse_login_line(line) : line;
        if (variable == NULL)
            continue;
        size_t bytes = strlen(variable) + 1;
        if (*count == SERVICES_VARIABLES_MAX || bytes > SERVICES_VARIABLE_BYTES_MAX)
            return SERVICES_VARIABLES_FAULT;
        memmove(kept, variable, bytes);
        kept += bytes;
        (*count)++;
    }
    return NULL;
}

char *environment_read(const char *path, unsigned *count, const char **fault)
{
    size_t bytes;
    const struct inode *inode = own_inode(path, true);
    char *text = own_text_read(path, &bytes);
    *count = 0;
    if (text != NULL)
        *fault = text_fault(text, bytes);
    else if (inode == NULL || S_ISCHR(inode->mode)) /* a link to /dev/null is an empty file */
        *fault = NULL;
    else if (!S_ISREG(inode->mode))
        *fault = "it is not a regular file";
    else
        *fault = inode->size > OWN_TEXT_BYTES_MAX ? TEXT_TOO_LONG : "the world's memory is full";
    if (text != NULL && *fault == NULL)
        *fault = pack_variables(text, strcmp(path, ENVIRONMENT_OF_LOGINS) == 0, count);
    if (*fault == NULL)
        return text;
    free(text);
    *count = 0;
    return NULL;
}
