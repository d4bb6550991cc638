#include "cluster-sim/command/base/arguments.h"

#include <stdint.h>
#include <string.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/file.h"
#include "include/check.h"

enum { NUMBER_MOST = 999999999 };

/* What numbers are called in a form, and what each may be. */
static const struct {
    const char *name;
    unsigned least, most;
} numbers[] = {
    {"N", 0, NUMBER_MOST}, {"MIB", 0, NUMBER_MOST}, {"MS", 0, NUMBER_MOST},
    {"S", 0, 86400},       {"PORT", 1, 65535},
};

/* A word of a form, or an option with what its value is called; without brackets. */
struct piece {
    const char *name, *kind; /* kind NULL: no value */
    size_t name_bytes, kind_bytes;
    bool option;
    bool may_miss, many;
    bool instead; /* of the word before it */
    bool rest;    /* `-- COMMAND...` */
};

/* How many words a form has, and what is left as it was typed. */
struct shape {
    int least, most;
    bool rest_behind_dashes, rest_behind_words;
    int instead; /* the option that may stand for the last word; -1: none */
};

static bool is_mapping(const char *name)
{
    return strncmp(name, ARGUMENT_MAPPING, strlen(ARGUMENT_MAPPING)) == 0;
}

/* The piece at *form, which goes on behind it. */
static struct piece next_piece(const char **form)
{
    const char *at = *form;
    if (is_mapping(at)) {
        size_t bytes = strlen(ARGUMENT_MAPPING);
        *form += bytes + (at[bytes] == ' ');
        return (struct piece){.name = at, .name_bytes = bytes};
    }
    struct piece piece = {.may_miss = *at == '[', .instead = *at == '|'};
    at += piece.may_miss || piece.instead;
    piece.rest = strncmp(at, "-- ", 3) == 0;
    piece.option = *at == '-' && !piece.rest;
    piece.name = at;
    piece.name_bytes = piece.rest ? strlen(at) : strcspn(at, " ]");
    const char *other = strstr(at, "|--");
    if (other != NULL && other < at + piece.name_bytes) {
        piece.name_bytes = (size_t)(other - at);
    }
    at += piece.name_bytes;
    if (piece.name_bytes > 3 && memcmp(at - 3, "...", 3) == 0) {
        piece.many = true;
        piece.name_bytes -= 3;
    }
    if (piece.option && *at == ' ') {
        piece.kind = ++at;
        piece.kind_bytes = strcspn(at, " ]");
        at += piece.kind_bytes;
    }
    at += *at == ']';
    *form = at + (*at == ' ');
    return piece;
}

static void add_option(struct arguments *arguments, const struct piece *piece)
{
    CHECK(arguments->option_count < ARGUMENT_OPTIONS_MAX);
    arguments->options[arguments->option_count++] = (struct option_value){
        .name = piece->name,
        .name_bytes = piece->name_bytes,
        .kind = piece->kind,
        .kind_bytes = piece->kind_bytes,
        .must = !piece->may_miss && !piece->instead,
    };
}

static struct shape read_form(struct arguments *arguments, const char *form)
{
    struct shape shape = {.instead = -1};
    while (*form != 0) {
        struct piece piece = next_piece(&form);
        if (piece.rest) {
            shape.rest_behind_dashes = true;
        } else if (piece.option) {
            add_option(arguments, &piece);
            if (piece.instead) {
                shape.instead = (int)arguments->option_count - 1;
                shape.least--;
            }
        } else if (piece.name_bytes == 8 && memcmp(piece.name, "ARGUMENT", 8) == 0) {
            shape.rest_behind_words = true;
        } else {
            shape.least += !piece.may_miss;
            shape.most = piece.many ? INT32_MAX : shape.most + 1;
        }
    }
    return shape;
}

/* Is `text` one of the words between the bars of `kind`? */
static bool is_one_of(const char *text, const char *kind, size_t kind_bytes)
{
    size_t bytes = strlen(text);
    for (const char *at = kind, *end = kind + kind_bytes; at < end;) {
        size_t length = 0;
        while (at + length < end && at[length] != '|') {
            length++;
        }
        if (length == bytes && memcmp(at, text, bytes) == 0) {
            return true;
        }
        at += length + 1;
    }
    return false;
}

/* A kind that has lower-case words only names all that there are. */
static bool is_choice(const char *kind, size_t kind_bytes)
{
    bool bar = false;
    for (size_t at = 0; at < kind_bytes; at++) {
        if (kind[at] >= 'A' && kind[at] <= 'Z') {
            return false;
        }
        bar |= kind[at] == '|';
    }
    return bar;
}

static enum outcome check_number(const char *what, int what_bytes, const char *text, unsigned least,
                                 unsigned most)
{
    uint64_t value;
    if (!parse_number(text, 0, NUMBER_MOST, &value)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%.*s takes a whole number of at most nine digits, not `%s`",
                            what_bytes, what, text);
    }
    return value >= least && value <= most
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "%.*s takes %u to %u, not %s", what_bytes, what, least,
                              most, text);
}

bool arguments_parse_mapping(const char *text, struct port_mapping *mapping)
{
    static const char loopback[] = "127.0.0.1:";
    char copy[sizeof "65535:65535/udp"], *protocol = copy;
    uint64_t local = 0, port;
    bool has_address = strncmp(text, loopback, strlen(loopback)) == 0;
    text += has_address ? strlen(loopback) : 0;
    if (strlen(text) >= sizeof copy) {
        return false;
    }
    memcpy(copy, text, strlen(text) + 1);
    char *ports = strsep(&protocol, "/");
    bool is_udp = protocol != NULL && strcmp(protocol, "udp") == 0;
    bool has_local = strchr(ports, ':') != NULL;
    if ((protocol != NULL && !is_udp && strcmp(protocol, "tcp") != 0) ||
        (has_local ? !parse_number(strsep(&ports, ":"), 1, UINT16_MAX, &local) : has_address) ||
        !parse_number(ports, 1, UINT16_MAX, &port)) {
        return false;
    }
    *mapping = (struct port_mapping){(uint16_t)local, (uint16_t)port, is_udp};
    return true;
}

/* Is `text` what a word or value of this kind must be? `what` is the option or word, for messages. */
static enum outcome check_value(const char *what, size_t what_bytes, const char *text,
                                const char *kind, size_t kind_bytes)
{
    struct port_mapping mapping;
    if (is_mapping(kind) && !arguments_parse_mapping(text, &mapping)) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not " ARGUMENT_MAPPING ", as in 80, 8080:80 or 5353:53/udp; "
                            "a port is 1 to 65535, and the local address is always 127.0.0.1",
                            text);
    }
    unsigned mib;
    if (kind_bytes == 4 && memcmp(kind, "SIZE", 4) == 0 && !amount_parse_mib(text, &mib)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%.*s takes a whole number with a unit, as in 512M or 200G, not `%s`",
                            (int)what_bytes, what, text);
    }
    if (is_choice(kind, kind_bytes)) {
        if (what == kind) { /* a word, which has no name but its choices */
            what = "this command";
            what_bytes = strlen(what);
        }
        return is_one_of(text, kind, kind_bytes)
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_USAGE, "%.*s takes %.*s, not `%s`", (int)what_bytes, what,
                                  (int)kind_bytes, kind, text);
    }
    for (unsigned at = 0; at < sizeof numbers / sizeof numbers[0]; at++) {
        if (strlen(numbers[at].name) == kind_bytes &&
            memcmp(numbers[at].name, kind, kind_bytes) == 0) {
            return check_number(what, (int)what_bytes, text, numbers[at].least, numbers[at].most);
        }
    }
    return OUTCOME_OK;
}

/* Which option is `text`, as `--name` or `--name=VALUE`? -1: none. */
static int find_option(const struct arguments *arguments, const char *text)
{
    size_t bytes = strcspn(text, "=");
    for (unsigned at = 0; at < arguments->option_count; at++) {
        const struct option_value *option = &arguments->options[at];
        if (option->name_bytes == bytes && memcmp(option->name, text, bytes) == 0) {
            return (int)at;
        }
    }
    return -1;
}

static bool is_variable(const struct option_value *option)
{
    return option->kind != NULL && memchr(option->kind, '=', option->kind_bytes) != NULL;
}

static bool is_repeatable(const struct option_value *option)
{
    return is_variable(option) || (option->name_bytes == strlen("--package") &&
                                   memcmp(option->name, "--package", option->name_bytes) == 0);
}

static enum outcome add_repeated(struct arguments *arguments, const struct option_value *option)
{
    const char **values = is_variable(option) ? arguments->variables : arguments->packages;
    unsigned *count = is_variable(option) ? &arguments->variable_count : &arguments->package_count;
    if (*count == ARGUMENT_VARIABLES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "%.*s can be given %d times at most",
                            (int)option->name_bytes, option->name, ARGUMENT_VARIABLES_MAX);
    }
    values[(*count)++] = option->value;
    return OUTCOME_OK;
}

/* The option at texts[*at], with its value, behind which *at then stands. */
static enum outcome take_option(struct option_value *option, char **texts, int *at)
{
    const char *text = texts[*at], *given = strchr(text, '=');
    int bytes = (int)option->name_bytes;
    if (option->value != NULL && !is_repeatable(option)) {
        return outcome_fail(OUTCOME_USAGE, "%.*s is given twice", bytes, option->name);
    }
    if (option->kind == NULL) {
        option->value = "";
        return given == NULL
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_USAGE, "%.*s takes no value", bytes, option->name);
    }
    if (given == NULL && texts[*at + 1] == NULL) {
        return outcome_fail(OUTCOME_USAGE, "%s needs a value", text);
    }
    option->value = given != NULL ? given + 1 : texts[++*at];
    return check_value(option->name, option->name_bytes, option->value, option->kind,
                       option->kind_bytes);
}

/* Each word is what its name in the form says. */
static enum outcome check_words(const struct arguments *arguments, const char *form)
{
    int at = 0;
    while (*form != 0 && at < arguments->word_count) {
        struct piece piece = next_piece(&form);
        if (piece.option || piece.rest) {
            continue;
        }
        enum outcome outcome = check_value(piece.name, piece.name_bytes, arguments->words[at++],
                                           piece.name, piece.name_bytes);
        if (outcome != OUTCOME_OK || piece.many) {
            return outcome;
        }
    }
    return OUTCOME_OK;
}

/* Nothing that must be there is missing, and of two that exclude each other one is there. */
static enum outcome check_complete(const struct arguments *arguments, const struct shape *shape,
                                   const char *name, const char *form)
{
    const char *missing = arguments->word_count < shape->least ? "an argument" : NULL;
    if (missing == NULL && shape->instead >= 0 &&
        (arguments->word_count > shape->least) !=
            (arguments->options[shape->instead].value == NULL)) {
        missing = "one of the last two, and not both,";
    }
    for (unsigned at = 0; missing == NULL && at < arguments->option_count; at++) {
        const struct option_value *option = &arguments->options[at];
        missing = option->must && option->value == NULL ? option->name : NULL;
    }
    return missing == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "%.*s is missing; usage: %s %s %s",
                              (int)(*missing == '-' ? strcspn(missing, " ]") : strlen(missing)),
                              missing, command_name(), name, form);
}

static enum outcome refuse_word(const struct shape *shape, const char *text, const char *name,
                                const char *form)
{
    return outcome_fail(OUTCOME_USAGE, "`%s` is one argument too many%s; usage: %s %s %s", text,
                        shape->rest_behind_dashes ? " (put a command after --)" : "",
                        command_name(), name, form);
}

bool arguments_is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0;
}

enum outcome arguments_take(struct arguments *arguments, const char *name, const char *form,
                            int count, char **texts)
{
    *arguments = (struct arguments){.words = texts, .rest = texts + count};
    const struct shape shape = read_form(arguments, form);
    bool options_over = false;
    int at = 0;
    for (; at < count; at++) {
        int option;
        if (shape.rest_behind_words && arguments->word_count == shape.most) {
            break;
        }
        if (!options_over && strcmp(texts[at], "--") == 0) {
            options_over = true;
            if (shape.rest_behind_dashes) {
                at++;
                break;
            }
        } else if (!options_over && arguments_is_help(texts[at])) {
            arguments->help = true;
            return OUTCOME_OK;
        } else if (options_over || texts[at][0] != '-' || texts[at][1] == 0 ||
                   arguments->option_count == 0) {
            if (arguments->word_count == shape.most) {
                return refuse_word(&shape, texts[at], name, form);
            }
            texts[arguments->word_count++] = texts[at];
        } else if ((option = find_option(arguments, texts[at])) >= 0) {
            enum outcome outcome = take_option(&arguments->options[option], texts, &at);
            if (outcome == OUTCOME_OK && is_repeatable(&arguments->options[option])) {
                outcome = add_repeated(arguments, &arguments->options[option]);
            }
            if (outcome != OUTCOME_OK) {
                return outcome;
            }
        } else {
            return outcome_fail(OUTCOME_USAGE,
                                "there is no option %s here; usage: %s %s %s; put an argument that "
                                "begins with - after --",
                                texts[at], command_name(), name, form);
        }
    }
    arguments->rest = texts + at;
    arguments->rest_count = count - at;
    enum outcome outcome = check_complete(arguments, &shape, name, form);
    return outcome == OUTCOME_OK ? check_words(arguments, form) : outcome;
}

const char *arguments_word(const struct arguments *arguments, int at)
{
    return at < arguments->word_count ? arguments->words[at] : NULL;
}

const char *arguments_option(const struct arguments *arguments, const char *name)
{
    int option = find_option(arguments, name);
    CHECK(option >= 0);
    return arguments->options[option].value;
}

bool arguments_has(const struct arguments *arguments, const char *name)
{
    return arguments_option(arguments, name) != NULL;
}

unsigned arguments_number(const struct arguments *arguments, const char *name, unsigned otherwise)
{
    uint64_t value;
    const char *text = arguments_option(arguments, name);
    return text != NULL && parse_number(text, 0, NUMBER_MOST, &value) ? (unsigned)value : otherwise;
}

unsigned arguments_mib(const struct arguments *arguments, const char *name, unsigned otherwise)
{
    unsigned mib;
    const char *text = arguments_option(arguments, name);
    return text != NULL && amount_parse_mib(text, &mib) ? mib : otherwise;
}
