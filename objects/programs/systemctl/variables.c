#include "objects/programs/systemctl/variables.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"
#include "objects/world/services/text_form.h"

#define BLANKS " \t"
#define LINE_ENDS "\r\n"

/* NAME=VALUE is written over the text that has been read, and is never longer than that. */
struct scan {
    char *from, *to;
    unsigned line; /* of `from` */
};

/* --- The syntax of EnvironmentFile= ----------------------------------------------------------- */

static char take(struct scan *scan)
{
    char letter = *scan->from++;
    scan->line += letter == '\n' || (letter == '\r' && *scan->from != '\n');
    return letter;
}

/* False: no line ends here. */
static bool skip_line_end(struct scan *scan)
{
    if (*scan->from != '\r' && *scan->from != '\n')
        return false;
    if (take(scan) == '\r' && *scan->from == '\n')
        (void)take(scan);
    return true;
}

/* From an opening quote. False: the text ends before the closing one. */
static bool copy_quoted(struct scan *scan)
{
    char quote = take(scan);
    while (*scan->from != 0) {
        char letter = take(scan);
        if (letter == quote)
            return true;
        if (letter == '\\' && quote == '"') {
            if (*scan->from == 0 || skip_line_end(scan))
                continue;
            if (strchr("\"\\`$", *scan->from) != NULL)
                letter = take(scan);
        }
        *scan->to++ = letter;
    }
    return false;
}

/* Up to the line's end, without the blanks before it. Quotes are ordinary characters here. */
static void copy_unquoted(struct scan *scan)
{
    char *end = scan->to;
    while (*scan->from != 0 && strchr(LINE_ENDS, *scan->from) == NULL) {
        char letter = take(scan);
        if (letter != '\\')
            *scan->to++ = letter;
        else if (*scan->from != 0 && !skip_line_end(scan))
            *scan->to++ = take(scan);
        if (strchr(BLANKS, letter) == NULL)
            end = scan->to;
    }
    scan->to = end;
}

/* Quoted parts, then an unquoted one. False: a quote is not closed. */
static bool copy_value(struct scan *scan)
{
    for (;;) {
        scan->from += strspn(scan->from, BLANKS);
        if (*scan->from != '"' && *scan->from != '\'')
            break;
        if (!copy_quoted(scan))
            return false;
    }
    copy_unquoted(scan);
    return true;
}

static bool is_name(const char *text, size_t bytes)
{
    return bytes > 0 && words_name_bytes(text) == bytes && (*text < '0' || *text > '9');
}

static const char *parse(struct list *environment, const char *path, char *text,
                         struct list *warnings)
{
    struct scan scan = {.from = text, .line = 1};
    while (*scan.from != 0) {
        char *name = text_skip_mark(scan.from);
        name += strspn(name, BLANKS);
        size_t bytes = *name == '='; /* systemd takes that one for a part of the name */
        bytes += strcspn(name + bytes, "=" LINE_ENDS);
        unsigned line = scan.line;
        if (*name == '#' || *name == ';' || name[bytes] != '=') {
            scan.from = name + strcspn(name, LINE_ENDS);
            (void)skip_line_end(&scan);
            continue;
        }
        scan.from = name + bytes + 1;
        while (bytes > 0 && strchr(BLANKS, name[bytes - 1]) != NULL)
            bytes--;
        name[bytes] = '=';
        scan.to = name + bytes + 1;
        const char *doubt = copy_value(&scan) ? NULL : "a quote is not closed";
        (void)skip_line_end(&scan);
        *scan.to = 0;
        if (is_name(name, bytes))
            environment_set(environment, name);
        else
            doubt = "ignored, as no valid name precedes the `=`";
        if (doubt != NULL && warnings->count < WARNINGS_MAX)
            list_add(warnings, text_of("%s, line %u: %s", path, line, doubt));
        if (environment->count > VARIABLES_MAX)
            return text_of("with %s it has more than %u variables", path, VARIABLES_MAX);
    }
    return NULL;
}

/* --- Files ------------------------------------------------------------------------------------ */

const char *variables_add_system(struct list *environment)
{
    const char *fault = NULL;
    char *rest = text_read(SERVICES_ENVIRONMENT, &fault);
    if (rest == NULL)
        return errno == ENOENT || errno == ENOTDIR ? NULL : fault;
    char end = text_line_end(rest);
    unsigned count = 0;
    for (const char *variable; (variable = text_take_variable(&rest, end)) != NULL; count++) {
        if (count == SERVICES_VARIABLES_MAX || strlen(variable) >= SERVICES_VARIABLE_BYTES_MAX)
            return "cannot use " SERVICES_ENVIRONMENT ": " SERVICES_VARIABLES_FAULT;
        environment_set(environment, variable);
    }
    return NULL;
}

static const char *add_file(struct list *environment, const char *path, bool may_miss,
                            struct list *warnings)
{
    const char *fault = NULL;
    char *text = text_read(path, &fault);
    if (text != NULL)
        return parse(environment, path, text, warnings);
    return may_miss && (errno == ENOENT || errno == ENOTDIR || errno == EISDIR) ? NULL : fault;
}

static int stops_search(const char *path, int error)
{
    (void)path;
    return error != ENOENT && error != ENOTDIR;
}

const char *variables_add_files(struct list *environment, const char *setting,
                                struct list *warnings)
{
    bool may_miss = *setting == '-';
    const char *pattern = setting + may_miss, *fault = NULL;
    glob_t found;
    if (strpbrk(pattern, "*?[") == NULL || access(pattern, F_OK) == 0)
        return add_file(environment, pattern, may_miss, warnings);
    int result = glob(pattern, 0, stops_search, &found);
    if (result == GLOB_NOMATCH)
        return may_miss ? NULL : text_of("no file matches EnvironmentFile=%s", pattern);
    if (result != 0)
        return text_of("cannot list the files of EnvironmentFile=%s", pattern);
    for (size_t i = 0; i < found.gl_pathc && fault == NULL; i++)
        fault = add_file(environment, found.gl_pathv[i], may_miss, warnings);
    globfree(&found);
    return fault;
}
