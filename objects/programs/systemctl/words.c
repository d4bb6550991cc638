#include "objects/programs/systemctl/words.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

/* As programs of glibc and container engines count; musl's SIGRTMIN is 35. */
enum { REAL_TIME_FIRST = 34, REAL_TIME_LAST = 64 };

/* From signal 1 on. */
static const char signal_names[] =
    "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP "
    "TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

static size_t put_utf8(unsigned long code, char *to)
{
    static const unsigned char first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    const size_t bytes = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    for (size_t i = bytes - 1; i > 0; i--, code >>= 6)
        to[i] = (char)(0x80 | (code & 0x3f));
    to[0] = (char)(first[bytes] | code);
    return bytes;
}

/* Write what the escape behind a backslash means, and move *at behind it. Returns the bytes
 * written. The backslash of an unknown escape stays. */
static size_t take_escape(const char **at, char *to)
{
    static const char letters[] = "abfnrtvs\\\"' ;", meant[] = "\a\b\f\n\r\t\v \\\"' ;";
    const char *text = *at, *known = *text == 0 ? NULL : strchr(letters, *text);
    if (known != NULL) {
        (*at)++;
        *to = meant[known - letters];
        return 1;
    }
    char digits[9] = "";
    const size_t count = *text == 'x' ? 2 : *text == 'u' ? 4 : *text == 'U' ? 8 : 3;
    const bool is_octal = count == 3, is_byte = count <= 3;
    text += !is_octal;
    if (strspn(text, is_octal ? "01234567" : "0123456789abcdefABCDEF") >= count)
        memcpy(digits, text, count);
    const unsigned long code = strtoul(digits, NULL, is_octal ? 8 : 16);
    *to = '\\';
    if (code == 0 || code > (is_byte ? 0xffu : 0x10ffffu))
        return 1;
    *at = text + count;
    *to = (char)code;
    return is_byte ? 1 : put_utf8(code, to);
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
                bytes += take_escape(&line, word + bytes);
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

void words_add_commands(struct list *commands, const char *line)
{
    char quote = 0;
    bool begins_word = true;
    for (const char *at = line;; at++) {
        if (*at == 0 || (begins_word && *at == ';' && strchr(BLANKS, at[1]) != NULL)) {
            line += strspn(line, BLANKS);
            if (line < at)
                list_add(commands, text_of("%.*s", (int)(at - line), line));
            if (*at == 0)
                return;
            line = at + 1;
        }
        begins_word = quote == 0 && strchr(BLANKS, *at) != NULL;
        if (*at == '\\' && at[1] != 0)
            at++;
        else if (*at == quote)
            quote = 0;
        else if (quote == 0 && (*at == '"' || *at == '\''))
            quote = *at;
    }
}

const char *words_upper(const char *text)
{
    char *upper = text_of("%s", text);
    for (char *at = upper; *at != 0; at++)
        *at = (char)toupper((unsigned char)*at);
    return upper;
}

bool words_say_yes(const char *text)
{
    return text_is_one_of(words_upper(text), "1 YES Y TRUE T ON");
}

bool words_say_no(const char *text)
{
    return text_is_one_of(words_upper(text), "0 NO N FALSE F OFF");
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

static uint64_t read_span(const char *text, double per_ms, uint64_t otherwise)
{
    static const struct {
        const char *names;
        double ms;
    } units[] = {{" s sec second seconds", 1e3},
                 {"ms msec", 1},
                 {"us usec", 1e-3},
                 {"m min minute minutes", 6e4},
                 {"h hr hour hours", 36e5},
                 {"d day days", 864e5},
                 {"w week weeks", 6048e5},
                 {"M month months", 26298e5},
                 {"y year years", 315576e5}};
    const size_t count = sizeof units / sizeof *units;
    double sum = 0;
    if (strcmp(text, "infinity") == 0)
        return NEVER;
    do {
        char *end;
        double number = strtod(text, &end);
        if (end == text || !(number >= 0))
            return otherwise;
        text = end + strspn(end, BLANKS);
        size_t bytes = strspn(text, "Mabcdefghijklmnopqrstuvwxyz"), i = 0;
        while (i < count && !text_is_one_of(text_of("%.*s", (int)bytes, text), units[i].names))
            i++;
        if (i == count)
            return otherwise;
        sum += number * (units[i].ms * per_ms);
        text += bytes + strspn(text + bytes, BLANKS);
    } while (*text != 0);
    return sum < 1e12 * per_ms ? (uint64_t)sum : NEVER;
}

uint64_t words_ms(const char *text, uint64_t otherwise)
{
    return read_span(text, 1, otherwise);
}

uint64_t words_us(const char *text, uint64_t otherwise)
{
    return read_span(text, 1000, otherwise);
}

int words_signal(const char *text)
{
    char *end;
    long number = strtol(text, &end, 10);
    if (*end == 0)
        return number > 0 && number < NSIG ? (int)number : 0;
    text = words_upper(text);
    text += text_begins(text, "SIG") ? 3 : 0;
    if (!text_begins(text, "RTMIN") && !text_begins(text, "RTMAX"))
        return text_index_in(text, signal_names) + 1;
    const int base = text_begins(text, "RTMIN") ? REAL_TIME_FIRST : REAL_TIME_LAST;
    number = strtol(text + strlen("RTMIN"), &end, 10);
    const bool is_valid =
        *end == 0 && number >= REAL_TIME_FIRST - base && number <= REAL_TIME_LAST - base;
    return is_valid ? base + (int)number : 0;
}

const char *words_signal_name(int number)
{
    struct list names = {0};
    words_add(&names, signal_names);
    if (number >= REAL_TIME_FIRST)
        return text_of("RTMIN+%d", number - REAL_TIME_FIRST);
    return number > 0 && (size_t)number <= names.count ? names.items[number - 1]
                                                       : text_of("%d", number);
}
