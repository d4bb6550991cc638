/* The command lines that ssh gives the server: those of sftp-server(8) and of scp's remote end. */
#include <stdio.h>
#include <string.h>

#include "objects/programs/file_server/system.h"
#include "objects/world/login/limits.h"

static _Noreturn void refuse(const char *what, const char *word)
{
    char line[400];
    (void)snprintf(line, sizeof line, "file-server: %s: %.200s\n", what, word);
    (void)system_write(2, line, strlen(line));
    system_exit(2);
}

/* In place, with a shell's quotes and backslashes. Nothing is expanded. */
static void split(char *line, char *words[LOGIN_WORDS_MAX + 1])
{
    unsigned count = 0;
    for (line += strspn(line, " \t"); *line != 0; line += strspn(line, " \t")) {
        char *to = line, quote = 0;
        if (count == LOGIN_WORDS_MAX)
            refuse("too many arguments", line);
        words[count++] = to;
        for (; *line != 0 && (quote != 0 || (*line != ' ' && *line != '\t')); line++) {
            if (*line == '\\' && line[1] != 0 &&
                (quote == 0 || (quote == '"' && strchr("\"\\$`", line[1]) != NULL)))
                *to++ = *++line;
            else if (*line == quote)
                quote = 0;
            else if (quote == 0 && (*line == '"' || *line == '\''))
                quote = *line;
            else
                *to++ = *line;
        }
        line += *line != 0;
        *to = 0;
        if (quote != 0)
            refuse("a quote is not closed", words[count - 1]);
    }
    words[count] = NULL;
}

/* --- sftp ------------------------------------------------------------------------------------- */

static const char *variable(char *const *environment, const char *prefix)
{
    for (; *environment != NULL; environment++) {
        if (strncmp(*environment, prefix, strlen(prefix)) == 0)
            return *environment + strlen(prefix);
    }
    return "";
}

static void enter_directory(const char *pattern, char *const *environment)
{
    char path[PATH_MAX] = "";
    size_t bytes = 0;
    for (const char *at = pattern; *at != 0 && bytes < sizeof path; at++) {
        const char letter[2] = {*at, 0}, *part = letter;
        if (*at == '%' && *++at != '%') {
            if (*at != 'd' && *at != 'u')
                refuse("-d knows only %d, %u and %%", pattern);
            part = variable(environment, *at == 'd' ? "HOME=" : "USER=");
        }
        bytes += (size_t)snprintf(path + bytes, sizeof path - bytes, "%s", part);
    }
    if (bytes >= sizeof path || CALL(chdir, path) != 0)
        refuse("cannot enter the start directory", path);
}

static void set_umask(const char *text)
{
    uint64_t mask;
    const char *rest = text;
    if (!text_take_number(&rest, 8, 0, &mask) || mask > 0777)
        refuse("-u takes an octal umask", text);
    (void)CALL(umask, mask);
}

/* -e, -f and -l concern a log, which this server does not write. */
static _Noreturn void start_sftp(char *const *words, char *const *environment)
{
    bool is_read_only = false;
    while (*words != NULL) {
        const char *word = *words++, *option = word + 1;
        if (word[0] != '-')
            refuse("not an option of sftp", word);
        for (; *option == 'R' || *option == 'e'; option++)
            is_read_only |= *option == 'R';
        if (*option == 0)
            continue;
        const char *value = option[1] != 0 ? option + 1 : *words++;
        if (value == NULL || strchr("dufl", *option) == NULL)
            refuse("sftp takes only -d DIR, -u MASK, -R, -e, -f NAME and -l LEVEL", word);
        if (*option == 'd')
            enter_directory(value, environment);
        else if (*option == 'u')
            set_umask(value);
    }
    sftp_serve(is_read_only);
}

/* --- scp -------------------------------------------------------------------------------------- */

static _Noreturn void start_scp(char *const *words)
{
    struct scp_options options = {.is_recursive = false};
    bool receives = false, sends = false;
    while (*words != NULL && **words == '-') {
        const char *word = *words++;
        if (strcmp(word, "--") == 0)
            break;
        if (word[1 + strspn(word + 1, "dfpqrtv")] != 0)
            refuse("not an option of scp's remote end", word);
        options.is_recursive |= strchr(word, 'r') != NULL;
        options.preserves |= strchr(word, 'p') != NULL;
        options.needs_directory |= strchr(word, 'd') != NULL;
        receives |= strchr(word, 't') != NULL;
        sends |= strchr(word, 'f') != NULL;
    }
    if (receives == sends || *words == NULL)
        refuse("usage", "scp [-dpr] -t PATH | scp [-pr] -f PATH...");
    if (sends)
        scp_send(options, words);
    if (words[1] != NULL)
        refuse("ambiguous target; quote the spaces in it", words[0]);
    scp_receive(options, words[0]);
}

_Noreturn void command_line_serve(char *const *words, char *const *environment)
{
    char *parts[LOGIN_WORDS_MAX + 1];
    if (words[0] != NULL && words[1] != NULL && strcmp(words[0], "-c") == 0) {
        split(words[1], parts);
        words = parts;
    }
    if (words[0] != NULL && strcmp(words[0], "sftp") == 0)
        start_sftp(words + 1, environment);
    if (words[0] != NULL && strcmp(words[0], "scp") == 0)
        start_scp(words + 1);
    refuse("usage", "file-server files | sftp [OPTION...] | scp OPTION... PATH... | -c LINE");
}
