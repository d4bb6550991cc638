#include "cluster-sim/command/base/arguments.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/nearest.h"
#include "cluster-sim/command/base/try.h"
#include "include/check.h"

const struct command_option output_option = {"-o", "table|json", .help = "output format",
                                             .fallback = "table", OPTION_OUTPUT};
const struct command_option yes_option = {"--yes", .letter = 'y',
                                          .help = "do not ask for confirmation"};
const struct command_option global_quiet_option = {
    "--quiet", .letter = 'q',
    .help = "print only results and warnings; progress appears only with a failure or a question"};

enum { NUMBER_MOST = 999999999, FORM_WORDS_MAX = 4, USAGE_BYTES = 1024, HINT_COLUMNS = 120 };

/* What numbers are called in a form, and what each may be. */
static const struct {
    const char *name;
    unsigned least, most;
    const char *unit, *units; /* for messages; empty: it takes none */
    unsigned unit_ms;         /* 0: it is not a time */
} numbers[] = {
    {"N", 0, NUMBER_MOST, "", "", 0},
    {"PORT", 1, 65535, "", "", 0},
    {"MIB", 0, NUMBER_MOST, " MiB", "M, G or T", 0},
    {"MS", 0, NUMBER_MOST, " milliseconds", "ms or s", 1},
    {"S", 0, 86400, " seconds", "s, m, h or d", 1000},
};

/* A parsed form. */
struct shape {
    char text[ARGUMENT_FORM_BYTES];
    const char *words[FORM_WORDS_MAX]; /* their names, in `text` */
    int count, least, most;
    bool rest_behind_dashes, rest_behind_words;
    bool needs_option, has_alternative; /* OPTION; WORD|OPTION */
};

static bool cut_suffix(char *word, const char *suffix)
{
    char *found = strstr(word, suffix);
    if (found != NULL) {
        *found = 0;
    }
    return found != NULL;
}

static void read_form(const char *form, struct shape *shape)
{
    CHECK(strlen(form) < sizeof shape->text);
    text_copy(shape->text, sizeof shape->text, form);
    shape->rest_behind_dashes = cut_suffix(shape->text, " [-- ");
    shape->rest_behind_words = cut_suffix(shape->text, " [ARGUMENT...]");
    shape->needs_option = cut_suffix(shape->text, " OPTION");
    shape->has_alternative = cut_suffix(shape->text, "|OPTION");
    for (char *rest = shape->text; rest != NULL && *rest != 0;) {
        char *word = strsep(&rest, " ");
        if (strcmp(word, "[OPTIONS]") != 0) {
            const bool is_optional = strcmp(word, ARGUMENT_MAPPING) != 0 && cut_suffix(word, "]");
            CHECK(shape->count < FORM_WORDS_MAX);
            shape->words[shape->count++] = word + is_optional;
            shape->least += !is_optional;
            shape->most = cut_suffix(word, "...") ? INT32_MAX : shape->count;
        }
    }
    shape->least -= shape->has_alternative;
}

const char *arguments_usage(const struct command *command)
{
    static char text[USAGE_BYTES];
    const char *form = command->form, *mark = strstr(form, "OPTION");
    if (mark == NULL) {
        return form;
    }
    FILE *usage = fmemopen(text, sizeof text, "w");
    CHECK(usage != NULL);
    fprintf(usage, "%.*s", (int)(mark - form), form);
    for (size_t at = 0; command->options[at] != NULL; at++) {
        if (command->options[at]->refused != NULL) {
            continue;
        }
        fprintf(usage, "%s%s", at == 0 ? "" : "] [", command->options[at]->name);
        if (command->options[at]->value != NULL) {
            fprintf(usage, " %s", command->options[at]->value);
        }
    }
    fputs(mark + strcspn(mark, "]"), usage);
    (void)fclose(usage);
    return text;
}

bool arguments_kind(const struct command *command, int at, char kind[ARGUMENT_FORM_BYTES])
{
    struct shape shape = {.count = 0};
    read_form(command->form, &shape);
    if (at >= shape.most) {
        return false;
    }
    text_copy(kind, ARGUMENT_FORM_BYTES, shape.words[at < shape.count ? at : shape.count - 1]);
    return true;
}

const struct command *arguments_subcommand(const struct command *command, const char *word)
{
    for (const struct command *const *at = command->subcommands; at != NULL && *at != NULL; at++) {
        if (strcmp(strrchr((*at)->name, ' ') + 1, word) == 0) {
            return *at;
        }
    }
    return NULL;
}

/* Report the reason with the usage, or with where to find one that is too long for a line. */
__attribute__((format(printf, 2, 3))) static enum outcome refuse(const struct arguments *arguments,
                                                                 const char *format, ...)
{
    const struct command *command = arguments->command;
    const char *usage = arguments_usage(command);
    char reason[USAGE_BYTES];
    va_list values;
    va_start(values, format);
    (void)vsnprintf(reason, sizeof reason, format, values);
    va_end(values);
    if (arguments->word_count == 1 && arguments_subcommand(command, arguments->words[0]) != NULL) {
        return outcome_fail(OUTCOME_USAGE, "DIR is missing; usage: %s %s DIR %s ...",
                            command_name(), command->name, arguments->words[0]);
    }
    return strlen(usage) <= HINT_COLUMNS
               ? outcome_fail(OUTCOME_USAGE, "%s; usage: %s %s %s", reason, command_name(),
                              command->name, usage)
               : outcome_fail(OUTCOME_USAGE, "%s; usage: %s %s %s; --help lists the options",
                              reason, command_name(), command->name, command->form);
}

bool arguments_is_one_of(const char *text, const char *choices)
{
    for (size_t bytes; *choices != 0; choices += bytes + (choices[bytes] == '|')) {
        bytes = strcspn(choices, "|");
        if (strlen(text) == bytes && memcmp(choices, text, bytes) == 0) {
            return true;
        }
    }
    return false;
}

/* A kind that has lower-case words only names all that there are. */
static bool is_choice(const char *kind)
{
    return strchr(kind, '|') != NULL && strpbrk(kind, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == NULL;
}

/* `text` in the unit of numbers[kind]. */
static bool parse_amount(const char *text, unsigned kind, uint64_t *value)
{
    const unsigned unit_ms = numbers[kind].unit_ms;
    unsigned mib;
    if (parse_number(text, 0, NUMBER_MOST, value)) {
        return true;
    }
    if (unit_ms != 0 && amount_parse_ms(text, value) && *value % unit_ms == 0) {
        *value /= unit_ms;
        return true;
    }
    if (unit_ms == 0 && numbers[kind].unit[0] != 0 && amount_parse_mib(text, &mib)) {
        *value = mib;
        return true;
    }
    return false;
}

static enum outcome check_number(const char *what, const char *text, unsigned kind,
                                 uint64_t *number)
{
    const char *unit = numbers[kind].unit;
    if (!parse_amount(text, kind, number)) {
        return unit[0] == 0
                   ? outcome_fail(OUTCOME_USAGE,
                                  "%s takes a whole number of at most nine digits, not `%s`", what,
                                  text)
                   : outcome_fail(OUTCOME_USAGE,
                                  "%s takes a whole number of%s, or one with a unit (%s), not `%s`",
                                  what, unit, numbers[kind].units, text);
    }
    return *number >= numbers[kind].least && *number <= numbers[kind].most
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "%s takes %u to %u%s, not %s", what,
                              numbers[kind].least, numbers[kind].most, unit, text);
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

/* Is `text` what a word or value of this kind must be? `what` is the option or word, for messages.
 * Sets *number if it is one. */
static enum outcome check_value(const char *what, const char *text, const char *kind,
                                uint64_t *number)
{
    struct port_mapping mapping;
    if (strcmp(kind, ARGUMENT_MAPPING) == 0 && !arguments_parse_mapping(text, &mapping)) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not " ARGUMENT_MAPPING ", as in 80, 8080:80 or 5353:53/udp; "
                            "a port is 1 to 65535, and the local address is always 127.0.0.1",
                            text);
    }
    unsigned mib;
    if (strcmp(kind, "SIZE") == 0 && !amount_parse_mib(text, &mib)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s takes a whole number with a unit, as in 512M or 200G, not `%s`",
                            what, text);
    }
    if (is_choice(kind)) {
        if (what == kind) { /* a word, which has no name but its choices */
            what = "this command";
        }
        return arguments_is_one_of(text, kind)
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_USAGE, "%s takes %s, not `%s`", what, kind, text);
    }
    for (unsigned at = 0; at < sizeof numbers / sizeof numbers[0]; at++) {
        if (strcmp(numbers[at].name, kind) == 0) {
            return check_number(what, text, at, number);
        }
    }
    return OUTCOME_OK;
}

/* Is `text` the option `name`, as `--name` or `--name=VALUE`? */
static bool is_named(const char *text, const char *name)
{
    const size_t bytes = strcspn(text, "=");
    return name != NULL && strlen(name) == bytes && memcmp(name, text, bytes) == 0;
}

/* -1: `text` names none. */
static int find_option(const struct command *command, const char *text)
{
    for (int at = 0; command->options[at] != NULL; at++) {
        if (is_named(text, command->options[at]->name) ||
            is_named(text, command->options[at]->alias)) {
            return at;
        }
    }
    return -1;
}

static enum outcome refuse_option(const struct arguments *arguments, const char *text)
{
    struct nearest nearest = {0};
    char name[ARGUMENT_FORM_BYTES];
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, "="), text);
    nearest_offer(&nearest, name, "--help", "--help");
    nearest_offer(&nearest, name, global_quiet_option.name, global_quiet_option.name);
    for (const struct command_option *const *at = arguments->command->options; *at != NULL; at++) {
        const char *known = (*at)->alias != NULL ? (*at)->alias : (*at)->name;
        if ((*at)->refused == NULL) {
            nearest_offer(&nearest, name, known, known);
        }
        if ((*at)->alias != NULL) {
            nearest_offer(&nearest, name, "--json", "--output json");
            nearest_offer(&nearest, name, "--format", known);
        }
    }
    if (nearest.count > 0) {
        return outcome_fail(OUTCOME_USAGE, "there is no option %s here; did you mean %s?", text,
                            nearest.text);
    }
    return refuse(arguments, "there is no option %.200s here%s", text,
                  text[1] == '-' ? "" : " (put an argument that begins with - after --)");
}

static enum outcome add_repeated(struct arguments *arguments, const struct command_option *option,
                                 const char *value)
{
    const bool is_variable = option->list == OPTION_VARIABLES;
    const char **values = is_variable ? arguments->variables : arguments->packages;
    unsigned *count = option->list == OPTION_REPEATED ? &arguments->repeat_count
                      : is_variable                   ? &arguments->variable_count
                                                      : &arguments->package_count;
    if (*count == ARGUMENT_VARIABLES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "%s can be given %d times at most", option->name,
                            ARGUMENT_VARIABLES_MAX);
    }
    if (option->list == OPTION_REPEATED) {
        arguments->repeats[(*count)++] = (struct argument_repeat){option, value};
    } else {
        values[(*count)++] = value;
    }
    return OUTCOME_OK;
}

static enum outcome take_flag(struct arguments *arguments, int index, const char *given)
{
    const bool is_off = given != NULL && arguments_is_one_of(given, "false|False|FALSE|f|F|0");
    if (given != NULL && (arguments->command->in_project == NULL ||
                          !(is_off || arguments_is_one_of(given, "true|True|TRUE|t|T|1")))) {
        return outcome_fail(OUTCOME_USAGE, "%s takes no value",
                            arguments->command->options[index]->name);
    }
    arguments->values[index] = is_off ? NULL : "";
    arguments->is_negated[index] = is_off;
    return OUTCOME_OK;
}

/* An option in texts[*at]. Unless its value is `given` there, *at advances to it. */
static enum outcome take_option(struct arguments *arguments, int index, const char *given,
                                char **texts, int *at)
{
    const struct command_option *option = arguments->command->options[index];
    const char **value = &arguments->values[index];
    if (option->refused != NULL) {
        return outcome_fail(OUTCOME_USAGE, "%s is not supported: %s", option->name,
                            option->refused);
    }
    if (*value != NULL && option->list == OPTION_ONCE && arguments->command->in_project == NULL) {
        return outcome_fail(OUTCOME_USAGE, "%s is given twice", option->name);
    }
    if (option->value == NULL) {
        return take_flag(arguments, index, given);
    }
    if (given == NULL && texts[*at + 1] == NULL) {
        arguments->unfinished = option;
        return outcome_fail(OUTCOME_USAGE, "%s needs a value", option->name);
    }
    *value = given != NULL ? given : texts[++*at];
    uint64_t number = UINT64_MAX;
    TRY(check_value(option->name, *value, option->value, &number));
    if (number != UINT64_MAX && option->list == OPTION_ONCE) {
        (void)snprintf(arguments->numbers[index], sizeof arguments->numbers[index], "%" PRIu64,
                       number);
        *value = arguments->numbers[index];
    }
    return option->list == OPTION_ONCE ? OUTCOME_OK : add_repeated(arguments, option, *value);
}

/* -1: no option has this short form. */
static int find_letter(const struct command *command, char letter)
{
    for (int at = 0; command->options[at] != NULL; at++) {
        if (command->options[at]->letter == letter) {
            return at;
        }
    }
    return -1;
}

/* Short options in one word. The first that takes a value takes the rest of the word. */
static enum outcome take_letters(struct arguments *arguments, char **texts, int *at)
{
    const struct command *command = arguments->command;
    for (const char *letter = texts[*at] + 1; *letter != 0; letter++) {
        const int index = find_letter(command, *letter);
        const char *rest = letter + 1;
        if (index < 0 && *letter == global_quiet_option.letter) {
            arguments->quiet = true;
        } else if (index < 0) {
            return refuse_option(arguments, texts[*at]);
        } else if (*rest == 0 || *rest == '=' || command->options[index]->value != NULL) {
            return take_option(arguments, index, *rest == 0 ? NULL : rest + (*rest == '='), texts,
                               at);
        } else {
            TRY(take_option(arguments, index, NULL, texts, at));
        }
    }
    return OUTCOME_OK;
}

static enum outcome take_any_option(struct arguments *arguments, char **texts, int *at)
{
    const char *text = texts[*at], *equals = strchr(text, '=');
    const int index = find_option(arguments->command, text);
    if (index >= 0) {
        return take_option(arguments, index, equals == NULL ? NULL : equals + 1, texts, at);
    }
    if (strcmp(text, global_quiet_option.name) == 0) {
        arguments->quiet = true;
        return OUTCOME_OK;
    }
    return take_letters(arguments, texts, at);
}

/* Nothing required is missing, and each word is what its name in the form says. */
static enum outcome check_complete(const struct arguments *arguments, const struct shape *shape)
{
    const struct command *command = arguments->command;
    const bool has_option = arguments->values[0] != NULL;
    const char *missing = NULL;
    if (arguments->word_count < shape->least) {
        missing = shape->words[arguments->word_count];
    } else if (shape->has_alternative && (arguments->word_count > shape->least) == has_option) {
        missing = "one of the last two, and not both,";
    } else if (shape->needs_option && !has_option) {
        missing = command->options[0]->name;
    }
    if (missing != NULL) {
        return refuse(arguments, "%s is missing", missing);
    }
    for (int at = 0; at < shape->count && at < arguments->word_count; at++) {
        uint64_t number;
        TRY(check_value(shape->words[at], arguments->words[at], shape->words[at], &number));
    }
    return OUTCOME_OK;
}

static bool fits_as_words(const struct shape *shape, int count, char **texts)
{
    bool has_dashes = false;
    for (int at = 0; at < count; at++) {
        has_dashes |= strcmp(texts[at], "--") == 0;
    }
    return count - has_dashes <= shape->most;
}

static bool is_negative_value(const struct command *command, const char *text)
{
    return text[1] >= '0' && text[1] <= '9' && strstr(command->form, "[VALUE...]") != NULL;
}

bool arguments_is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0;
}

enum outcome arguments_take(struct arguments *arguments, const struct command *command, int count,
                            char **texts)
{
    *arguments = (struct arguments){.command = command, .words = texts, .rest = texts + count};
    struct shape shape = {.count = 0};
    read_form(command->form, &shape);
    const bool has_only_words = command->options[0] == NULL && command->in_project == NULL &&
                                fits_as_words(&shape, count, texts);
    bool options_over = false;
    int at = 0;
    for (; at < count; at++) {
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
        } else if (options_over || texts[at][0] != '-' || texts[at][1] == 0 || has_only_words ||
                   is_negative_value(command, texts[at])) {
            if (arguments->word_count == shape.most) {
                return refuse(arguments, "`%.200s` is one argument too many%s", texts[at],
                              shape.rest_behind_dashes ? " (put a command after --)" : "");
            }
            texts[arguments->word_count++] = texts[at];
        } else {
            TRY(take_any_option(arguments, texts, &at));
        }
    }
    arguments->rest = texts + at;
    arguments->rest_count = count - at;
    return check_complete(arguments, &shape);
}

const char *arguments_word(const struct arguments *arguments, int at)
{
    return at < arguments->word_count ? arguments->words[at] : NULL;
}

static size_t index_of(const struct arguments *arguments, const struct command_option *option)
{
    size_t at = 0;
    for (; arguments->command->options[at] != option; at++) {
        CHECK(arguments->command->options[at] != NULL);
    }
    return at;
}

const char *arguments_option(const struct arguments *arguments, const struct command_option *option)
{
    return arguments->values[index_of(arguments, option)];
}

const char *arguments_repeated(const struct arguments *arguments,
                               const struct command_option *option, unsigned index)
{
    for (unsigned at = 0, seen = 0; at < arguments->repeat_count; at++) {
        if (arguments->repeats[at].option == option && seen++ == index) {
            return arguments->repeats[at].value;
        }
    }
    return NULL;
}

bool arguments_negated(const struct arguments *arguments, const struct command_option *option)
{
    return arguments->is_negated[index_of(arguments, option)];
}

bool arguments_has(const struct arguments *arguments, const struct command_option *option)
{
    return arguments_option(arguments, option) != NULL;
}

unsigned arguments_number(const struct arguments *arguments, const struct command_option *option,
                          unsigned otherwise)
{
    uint64_t value;
    const char *text = arguments_option(arguments, option);
    return text != NULL && parse_number(text, 0, NUMBER_MOST, &value) ? (unsigned)value : otherwise;
}

unsigned arguments_mib(const struct arguments *arguments, const struct command_option *option,
                       unsigned otherwise)
{
    unsigned mib;
    const char *text = arguments_option(arguments, option);
    return text != NULL && amount_parse_mib(text, &mib) ? mib : otherwise;
}

bool arguments_want_json(const struct arguments *arguments)
{
    const char *format = arguments_option(arguments, &output_option);
    return format != NULL && strcmp(format, "json") == 0;
}
