#include "objects/programs/systemctl/words.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

/* What stands behind a backslash at *at, which goes on behind it. */
static char take_escape(const char **at)
{
    static const char letters[] = "abfnrtvs\\\"' ;", meant[] = "\a\b\f\n\r\t\v \\\"' ;";
    const char *text = *at, *known = *text == 0 ? NULL : strchr(letters, *text);
    if (known != NULL) {
        (*at)++;
        return meant[known - letters];
    }
    if (*text != 'x' || strspn(text + 1, "0123456789abcdefABCDEF") < 2)
        return '\\';
    *at += 3;
    return (char)strtol((const char[]){text[1], text[2], 0}, NULL, 16);
}

void words_add(struct list *words, const char *line)
{
    char *word = pool_take(strlen(line) + 1);
    for (line += strspn(line, BLANKS); *line != 0; line += strspn(line, BLANKS)) {
        size_t bytes = 0;
        char quote = 0;
        while (*line != 0 && (quote != 0 || strchr(BLANKS, *line) == NULL)) {
            char letter = *line++;
            if (letter == '\\')
                word[bytes++] = take_escape(&line);
            else if (letter == quote)
                quote = 0;
            else if (quote == 0 && (letter == '"' || letter == '\''))
                quote = letter;
            else
                word[bytes++] = letter;
        }
        word[bytes] = 0;
        list_add(words, word);
    }
}

size_t words_name_bytes(const char *text)
{
    return strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");
}

/* Into `made`, unless that is NULL. Returns its bytes. */
static size_t expand_word(const char *word, const struct list *environment, char *made)
{
    size_t bytes = 0;
    while (*word != 0) {
        size_t name = text_begins(word, "${") ? words_name_bytes(word + 2) : 0, count = 1;
        const char *piece = word;
        if (name > 0 && word[2 + name] == '}') {
            piece = environment_get(environment, text_of("%.*s", (int)name, word + 2));
            count = strlen(piece);
            word += name + 3;
        } else {
            word += text_begins(word, "$$") ? 2 : 1;
        }
        if (made != NULL)
            memcpy(made + bytes, piece, count);
        bytes += count;
    }
    return bytes;
}

struct list words_expand(const struct list *words, const struct list *environment)
{
    struct list expanded = {0};
    for (size_t i = 0; i < words->count; i++) {
        const char *word = words->items[i];
        if (word[0] == '$' && word[1] != 0 && word[1 + words_name_bytes(word + 1)] == 0) {
            words_add(&expanded, environment_get(environment, word + 1));
            continue;
        }
        char *made = pool_take(expand_word(word, environment, NULL) + 1);
        (void)expand_word(word, environment, made);
        list_add(&expanded, made);
    }
    return expanded;
}

void environment_set(struct list *environment, const char *variable)
{
    size_t bytes = strcspn(variable, "=");
    if (bytes == 0 || variable[bytes] == 0)
        return;
    for (size_t i = 0; i < environment->count; i++) {
        if (strncmp(environment->items[i], variable, bytes + 1) == 0) {
            environment->items[i] = text_of("%s", variable);
            return;
        }
    }
    list_add(environment, variable);
}

const char *environment_get(const struct list *environment, const char *name)
{
    size_t bytes = strlen(name);
    for (size_t i = 0; i < environment->count; i++) {
        if (text_begins(environment->items[i], name) && environment->items[i][bytes] == '=')
            return environment->items[i] + bytes + 1;
    }
    return "";
}

uint64_t words_ms(const char *text, uint64_t otherwise)
{
    static const struct {
        const char *names;
        double ms;
    } units[] = {{" s sec second seconds", 1e3},
                 {"ms msec", 1},
                 {"us usec", 1e-3},
                 {"m min minute minutes", 6e4},
                 {"h hr hour hours", 36e5},
                 {"d day days", 864e5}};
    const size_t count = sizeof units / sizeof *units;
    double ms = 0;
    if (strcmp(text, "infinity") == 0)
        return NEVER;
    do {
        char *end;
        double number = strtod(text, &end);
        if (end == text || !(number >= 0))
            return otherwise;
        text = end + strspn(end, BLANKS);
        size_t bytes = strspn(text, "abcdefghijklmnopqrstuvwxyz"), i = 0;
        while (i < count && !text_is_one_of(text_of("%.*s", (int)bytes, text), units[i].names))
            i++;
        if (i == count)
            return otherwise;
        ms += number * units[i].ms;
        text += bytes + strspn(text + bytes, BLANKS);
    } while (*text != 0);
    return ms < 1e12 ? (uint64_t)ms : NEVER;
}

int words_signal(const char *text)
{
    static const char *const names[] = {
        [SIGHUP] = "HUP",     [SIGINT] = "INT",   [SIGQUIT] = "QUIT", [SIGABRT] = "ABRT",
        [SIGKILL] = "KILL",   [SIGUSR1] = "USR1", [SIGUSR2] = "USR2", [SIGPIPE] = "PIPE",
        [SIGALRM] = "ALRM",   [SIGTERM] = "TERM", [SIGCONT] = "CONT", [SIGSTOP] = "STOP",
        [SIGWINCH] = "WINCH", [SIGPWR] = "PWR"};
    char *end;
    long number = strtol(text, &end, 10);
    if (*end == 0)
        return number > 0 && number < NSIG ? (int)number : 0;
    text += text_begins(text, "SIG") ? 3 : 0;
    for (int i = 0; i < (int)(sizeof names / sizeof *names); i++) {
        if (names[i] != NULL && strcmp(names[i], text) == 0)
            return i;
    }
    return 0;
}
