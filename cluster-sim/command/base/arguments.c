#include "cluster-sim/command/base/arguments.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "include/check.h"

const struct command_option output_option = {"-o", "table|json", .help = "output format",
                                             .fallback = "table"};
const struct command_option yes_option = {"--yes", .help = "do not ask for confirmation"};

enum { NUMBER_MOST = 999999999, FORM_WORDS_MAX = 4, FORM_BYTES = 64, USAGE_BYTES = 1024 };

/* What numbers are called in a form, and what each may be. */
static const struct {
    const char *name;
    unsigned least, most;
} numbers[] = {
    {"N", 0, NUMBER_MOST}, {"MIB", 0, NUMBER_MOST}, {"MS", 0, NUMBER_MOST},
    {"S", 0, 86400},       {"PORT", 1, 65535},
};

/* A parsed form. */
struct shape {
    char text[FORM_BYTES];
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

/* Is `text` one of the words between the bars of `kind`? */
static bool is_one_of(const char *text, const char *kind)
{
    for (size_t bytes; *kind != 0; kind += bytes + (kind[bytes] == '|')) {
        bytes = strcspn(kind, "|");
        if (strlen(text) == bytes && memcmp(kind, text, bytes) == 0) {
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

static enum outcome check_number(const char *what, const char *text, unsigned least, unsigned most)
{
    uint64_t value;
    if (!parse_number(text, 0, NUMBER_MOST, &value)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s takes a whole number of at most nine digits, not `%s`", what, text);
    }
    return value >= least && value <= most
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "%s takes %u to %u, not %s", what, least, most, text);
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
static enum outcome check_value(const char *what, const char *text, const char *kind)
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
        return is_one_of(text, kind)
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_USAGE, "%s takes %s, not `%s`", what, kind, text);
    }
    for (unsigned at = 0; at < sizeof numbers / sizeof numbers[0]; at++) {
        if (strcmp(numbers[at].name, kind) == 0) {
            return check_number(what, text, numbers[at].least, numbers[at].most);
        }
    }
    return OUTCOME_OK;
}

/* Which option is `text`, as `--name` or `--name=VALUE`? -1: none. */
static int find_option(const struct command *command, const char *text)
{
    size_t bytes = strcspn(text, "=");
    for (int at = 0; command->options[at] != NULL; at++) {
        const char *name = command->options[at]->name;
        if (strlen(name) == bytes && memcmp(name, text, bytes) == 0) {
            return at;
        }
    }
    return -1;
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
    const bool is_off = given != NULL && is_one_of(given, "false|False|FALSE|f|F|0");
    if (given != NULL && (arguments->command->in_project == NULL ||
                          !(is_off || is_one_of(given, "true|True|TRUE|t|T|1")))) {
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
        return outcome_fail(OUTCOME_USAGE, "%s needs a value", option->name);
    }
    *value = given != NULL ? given : texts[++*at];
    TRY(check_value(option->name, *value, option->value));
    return option->list == OPTION_ONCE ? OUTCOME_OK : add_repeated(arguments, option, *value);
}

/* Short options in one word. The first that takes a value takes the rest of the word. */
static enum outcome take_letters(struct arguments *arguments, char **texts, int *at)
{
    const struct command *command = arguments->command;
    for (const char *letter = texts[*at] + 1;; letter++) {
        int index = 0;
        while (command->options[index] != NULL && command->options[index]->letter != *letter) {
            index++;
        }
        if (command->options[index] == NULL) {
            return outcome_fail(OUTCOME_USAGE,
                                "there is no option %s here; usage: %s %s %s; put an argument that "
                                "begins with - after --",
                                texts[*at], command_name(), command->name,
                                arguments_usage(command));
        }
        const char *rest = letter + 1;
        if (*rest == 0 || *rest == '=' || command->options[index]->value != NULL) {
            return take_option(arguments, index, *rest == 0 ? NULL : rest + (*rest == '='), texts,
                               at);
        }
        TRY(take_option(arguments, index, NULL, texts, at));
    }
}

/* Nothing required is missing, and each word is what its name in the form says. */
static enum outcome check_complete(const struct arguments *arguments, const struct shape *shape)
{
    const struct command *command = arguments->command;
    const bool has_option = arguments->values[0] != NULL;
    const char *missing = NULL;
    if (arguments->word_count < shape->least) {
        missing = "an argument";
    } else if (shape->has_alternative && (arguments->word_count > shape->least) == has_option) {
        missing = "one of the last two, and not both,";
    } else if (shape->needs_option && !has_option) {
        missing = command->options[0]->name;
    }
    if (missing != NULL) {
        return outcome_fail(OUTCOME_USAGE, "%s is missing; usage: %s %s %s", missing,
                            command_name(), command->name, arguments_usage(command));
    }
    for (int at = 0; at < shape->count && at < arguments->word_count; at++) {
        TRY(check_value(shape->words[at], arguments->words[at], shape->words[at]));
    }
    return OUTCOME_OK;
}

static enum outcome refuse_word(const struct shape *shape, const char *text,
                                const struct command *command)
{
    return outcome_fail(OUTCOME_USAGE, "`%s` is one argument too many%s; usage: %s %s %s", text,
                        shape->rest_behind_dashes ? " (put a command after --)" : "",
                        command_name(), command->name, arguments_usage(command));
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
                   (command->options[0] == NULL && command->in_project == NULL) ||
                   is_negative_value(command, texts[at])) {
            if (arguments->word_count == shape.most) {
                return refuse_word(&shape, texts[at], command);
            }
            texts[arguments->word_count++] = texts[at];
        } else if ((option = find_option(command, texts[at])) >= 0) {
            const char *equals = strchr(texts[at], '=');
            TRY(take_option(arguments, option, equals == NULL ? NULL : equals + 1, texts, &at));
        } else {
            TRY(take_letters(arguments, texts, &at));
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
