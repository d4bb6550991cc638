/* System calls into the Linux layer. Input: a script (hosted/script.h).
 *
 * Changes of bytes rarely make a call that succeeds, so most mutations add calls from
 * calls.grammar. Inputs do not depend on that file, and stay valid when it changes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/hosted/hosted.h"
#include "tests/fuzz/support/fuzz.h"

#define RULES_MAX 256
#define CHOICES_MAX 2048
#define DEPTH_MAX 16
#define TEXT_BYTES_MAX 4096
#define WILD_ONE_IN 60 /* of all arguments */

size_t LLVMFuzzerMutate(uint8_t *data, size_t bytes, size_t bytes_max);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t bytes, size_t bytes_max, unsigned seed);

extern char grammar[];
__asm__(".pushsection .data\ngrammar: .incbin \"tests/fuzz/calls.grammar\"\n.byte 0\n.popsection");

struct text {
    char at[TEXT_BYTES_MAX];
    size_t bytes;
};

static struct rule {
    const char *name;
    unsigned first, count; /* of `choices` */
} rules[RULES_MAX];
static const char *choices[CHOICES_MAX];
static unsigned rule_count, choice_count;
static uint64_t random_state;

static uint64_t random_below(uint64_t bound)
{
    uint64_t value = random_state += 0x9e3779b97f4a7c15u;
    value = (value ^ value >> 31) * 0xd6e8feb86659fd93u;
    return (value ^ value >> 32) % bound;
}

/* --- The grammar ------------------------------------------------------------------------------ */

static void read_grammar(void)
{
    for (char *rest = grammar, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (*line == '#' || *line == 0)
            continue;
        if (*line != ' ') {
            CHECK(rule_count < RULES_MAX);
            rules[rule_count++] = (struct rule){strsep(&line, ":"), choice_count, 0};
        }
        for (char *choice; (choice = strsep(&line, "|")) != NULL;) {
            choice += strspn(choice, " ");
            size_t bytes = strlen(choice);
            if (bytes == 0)
                continue;
            if (choice[bytes - 1] == ' ')
                choice[bytes - 1] = 0;
            CHECK(choice_count < CHOICES_MAX);
            choices[choice_count++] = choice;
            rules[rule_count - 1].count++;
        }
    }
}

static const char *choose(const char *name, size_t bytes)
{
    for (const struct rule *rule = rules; rule < rules + rule_count; rule++) {
        if (rule->name[0] == name[0] && strncmp(rule->name, name, bytes) == 0 &&
            rule->name[bytes] == 0)
            return choices[rule->first + random_below(rule->count)];
    }
    (void)fprintf(stderr, "calls.grammar has no rule <%.*s>\n", (int)bytes, name);
    abort();
}

static void add(struct text *text, const void *from, size_t bytes)
{
    bytes = bytes < TEXT_BYTES_MAX - text->bytes ? bytes : TEXT_BYTES_MAX - text->bytes;
    memcpy(text->at + text->bytes, from, bytes);
    text->bytes += bytes;
}

/* <LOW-HIGH>, or <&MASK>: a few of its bits. */
static void add_number(struct text *text, const char *form)
{
    char *rest, digits[24];
    unsigned long number = strtoul(form + (*form == '&'), &rest, 0);
    if (*form != '&') {
        number += random_below(strtoul(rest + 1, NULL, 0) - number + 1);
    } else {
        uint64_t one_in = 2 + (unsigned)__builtin_popcountl(number) / 2;
        for (unsigned bit = 0; bit < 64; bit++)
            number &= ~((uint64_t)(random_below(one_in) != 0) << bit);
    }
    add(text, digits,
        (size_t)snprintf(digits, sizeof digits, number < 4096 ? "%lu" : "0x%lx", number));
}

/* DEPTH_MAX bounds the recursion. */
static void expand(struct text *text, const char *form, unsigned depth)
{
    for (const char *at = form; *at != 0 && depth < DEPTH_MAX; at++) {
        if (*at != '<') {
            add(text, *at == ';' ? "\n" : at, 1);
            at += *at == ';' && at[1] == ' ';
            continue;
        }
        const char *name = at + 1;
        bool is_argument = at > form && at[-1] == ' ' && (*name < 'A' || *name > 'Z');
        at = strchr(name, '>');
        if (is_argument && random_below(WILD_ONE_IN) == 0)
            expand(text, "<wild>", depth + 1);
        else if (*name == '&' || (*name >= '0' && *name <= '9'))
            add_number(text, name);
        else
            expand(text, choose(name, (size_t)(at - name)), depth + 1);
    }
}

/* --- Mutations -------------------------------------------------------------------------------- */

/* Behind the next of these separators, or at the end. */
static size_t behind(const uint8_t *data, size_t bytes, size_t at, const char *separators)
{
    while (at < bytes && strchr(separators, data[at++]) == NULL)
        continue;
    return at;
}

/* Replace the bytes from `first` to `end`. Whole lines fall off the end if there is no room. */
static size_t replace(uint8_t *data, size_t bytes, size_t bytes_max, size_t first, size_t end,
                      const char *form)
{
    static struct text text;
    text.bytes = 0;
    add(&text, data, first);
    expand(&text, form, 0);
    add(&text, data + end, bytes - end);
    while (text.bytes > bytes_max || (text.bytes > 0 && text.at[text.bytes - 1] != '\n'))
        text.bytes--;
    memcpy(data, text.at, text.bytes);
    return text.bytes;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t bytes, size_t bytes_max, unsigned seed)
{
    if (rule_count == 0)
        read_grammar();
    random_state = seed;
    size_t at = random_below(bytes + 1);
    size_t line = at == 0 ? 0 : behind(data, bytes, at, "\n");
    size_t word = behind(data, bytes, at, " "), word_end = word;
    while (word_end < bytes && strchr(" \n]", data[word_end]) == NULL)
        word_end++;
    uint64_t kind = random_below(16);
    if (kind < 3)
        return replace(data, bytes, bytes_max, 0, bytes, "<Episode>;<Episode>;");
    if (kind < 6)
        return replace(data, bytes, bytes_max, line, line, "<Episode>;");
    if (kind < 10)
        return replace(data, bytes, bytes_max, line, line, "<Call>;<Call>;");
    if (kind < 12)
        return replace(data, bytes, bytes_max, line, line, "<Event>;");
    if (kind < 13)
        return replace(data, bytes, bytes_max, line, behind(data, bytes, line, "\n"), "");
    if (kind < 15)
        return replace(data, bytes, bytes_max, word, word_end, "<wild>");
    return LLVMFuzzerMutate(data, bytes, bytes_max);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static bool is_ready;
    if (!is_ready) {
        hosted_boot(NULL);
        hosted_keep();
        is_ready = true;
    }
    hosted_begin();
    hosted_run((const char *)data, bytes);
    hosted_end();
    hosted_check_level();
    return 0;
}
