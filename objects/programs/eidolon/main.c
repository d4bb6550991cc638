/* The command `eidolon` inside a world. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "include/release.h"
#include "objects/programs/eidolon/command.h"
#include "objects/world/python/requests.h"

int command_fail(int status, const char *format, ...)
{
    char text[2048];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (unsigned char *at = (unsigned char *)text; *at != '\0'; at++) {
        if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0) /* C1 controls */
            at[0] = at[1] = '?';
        if ((*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f)
            *at = '?';
    }
    (void)fprintf(stderr, "eidolon: %s\n", text);
    return status;
}

int command_report(const struct eidolon_error *error)
{
    const bool is_timeout = error->code == EIDOLON_LOST && strcmp(error->type, "TimeoutError") == 0;
    const bool has_both = error->type[0] != '\0' && error->message[0] != '\0';
    return command_fail(is_timeout ? COMMAND_TIMED_OUT : COMMAND_FAILED, "%s%s%s", error->type,
                        has_both ? ": " : "", error->message);
}

/* The word before `arguments` is the subcommand. */
static int run_in_python(int count, char **arguments)
{
    static const char *const first[] = {PYTHON_PROGRAM, "-I", "-m", "_rpc.command"};
    const size_t bytes = ((size_t)count + 2) * sizeof *arguments;
    char **words = malloc(sizeof first + bytes);
    if (words != NULL) {
        memcpy(mempcpy(words, first, sizeof first), arguments - 1, bytes);
        execv(words[0], words);
        free(words);
    }
    return command_fail(COMMAND_FAILED, "cannot run " PYTHON_PROGRAM ": %s", strerror(errno));
}

static const struct subcommand {
    const char *name, *second_name; /* the second may be NULL */
    int (*run)(int count, char **arguments);
    const char *help; /* NULL if it is not for users */
} subcommands[] = {
    {"call", NULL, command_call,
     "eidolon call OBJECT METHOD [VALUE...] [--params JSON|-] [--timeout S]\n"
     "  Call a method, and print its result as JSON. OBJECT is a path, a token or the\n"
     "  JSON of a reference. A VALUE is JSON if it parses, and otherwise a string.\n"
     "  --params JSON|-  all parameters, as an object or array; - is standard input\n"
     "  --timeout S      seconds to wait, then exit with 5 (default: no limit)\n"
     "  Example: eidolon call /acct deposit 5\n"},
    {"object", "list", run_in_python,
     "eidolon object list [PATH] [-o table|json]\n"
     "  List objects and their classes.\n"},
    {"object", "show", run_in_python,
     "eidolon object show OBJECT [-o table|json]\n"
     "  Show the class, methods and values of an object.\n"},
    {0},
};

static bool is(const char *word, const char *expected)
{
    return word != NULL && strcmp(word, expected) == 0;
}

static int print_help(FILE *output, int status)
{
    for (const struct subcommand *at = subcommands; at->name != NULL; at++)
        (void)fputs(at->help == NULL ? "" : at->help, output);
    (void)fputs("The commands that manage the cluster run on your workstation.\n", output);
    return status;
}

int main(int count, char **arguments)
{
    if (count < 2)
        return print_help(stderr, COMMAND_USAGE);
    if (is(arguments[1], "--version"))
        return puts("eidolon " RELEASE_TEXT) < 0;
    for (char **at = arguments + 1; *at != NULL && !is(*at, "--"); at++) {
        if (is(*at, "--help") || is(*at, "-h") || is(arguments[1], "help"))
            return print_help(stdout, 0);
    }
    for (const struct subcommand *at = subcommands; at->name != NULL; at++) {
        const int used = at->second_name == NULL ? 2 : 3;
        if (is(arguments[1], at->name) && (used == 2 || is(arguments[2], at->second_name)))
            return at->run(count - used, arguments + used);
    }
    return print_help(stderr,
                      command_fail(COMMAND_USAGE, "inside a world there are only these commands:"));
}
