/* Parses a command's arguments against its "form", a synopsis as in a manual page:
 *
 *   DIR [SESSION] PATH... [HOST...]  a positional word: required; optional; one or more; any
 *   [OPTIONS]                        the command's options, all optional
 *   OPTION                           its only option, which is required
 *   FILE|OPTION                      the word or the option, but not both
 *   [-- COMMAND...]                  everything after `--` is passed through unparsed
 *   FILE [ARGUMENT...]               so is everything after FILE, including options
 *   [VALUE...]                       any words, including negative numbers
 *
 * The name of a word or value gives its type: N and PORT are integers, `table|json` is a choice,
 * and anything else (`ADDRESS|none`, too) is text. A SIZE, MIB, MS or S may have a unit (amount.h);
 * the parser converts the last three, so that handlers see plain numbers.
 * ARGUMENT_MAPPING is one required word; its brackets mark optional parts.
 *
 * Words and options come in any order; `--` ends the options. Every command takes --help and
 * --quiet. `-` is a word; in a form without options, so is anything else that begins with it, if
 * the form has room. On failure, functions print the reason, with the nearest option or the form
 * if that helps, and return USAGE. */
#ifndef EIDOLON_COMMAND_ARGUMENTS_H
#define EIDOLON_COMMAND_ARGUMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"

enum { ARGUMENT_OPTIONS_MAX = 40, ARGUMENT_VARIABLES_MAX = 256, ARGUMENT_FORM_BYTES = 64 };

struct command;

/* Code refers to an option by the address of its only declaration. */
struct command_option {
    const char *name;  /* with its dashes */
    const char *value; /* the name of its value; NULL: it takes none */
    const char *help;
    const char *fallback; /* the default, as the help describes it; or NULL */
    enum { OPTION_ONCE, OPTION_VARIABLES, OPTION_PACKAGES, OPTION_REPEATED } list;
    char letter;         /* its short form, as in -d, -dt5 or -t 5; or 0 */
    const char *refused; /* why it is refused, and what to do; the help omits such an option */
    const char *alias;   /* a second name; or NULL */
};

struct arguments {
    char **words; /* the positional arguments, in order */
    int word_count;
    char **rest; /* the unparsed arguments, NULL-terminated */
    int rest_count;
    bool help; /* --help or -h was given */
    bool quiet;
    const struct command_option *unfinished; /* after a failure: it is last, and lacks its value */
    const struct command *command;
    const char *values[ARGUMENT_OPTIONS_MAX];      /* of its options; NULL: not given; "": a flag */
    const char *variables[ARGUMENT_VARIABLES_MAX]; /* of the option that takes NAME=VALUE */
    unsigned variable_count;
    const char *packages[ARGUMENT_VARIABLES_MAX]; /* of --package */
    unsigned package_count;
    struct argument_repeat {
        const struct command_option *option;
        const char *value;
    } repeats[ARGUMENT_VARIABLES_MAX]; /* of all options with OPTION_REPEATED */
    unsigned repeat_count;
    bool is_negated[ARGUMENT_OPTIONS_MAX];
    char numbers[ARGUMENT_OPTIONS_MAX][24]; /* values that had a unit, without it */
};

#define ARGUMENT_MAPPING "[LOCAL:]PORT[/udp]"
#define ARGUMENT_NODE_KINDS "NODE|A|B"

struct port_mapping {
    uint16_t local; /* 0: not given */
    uint16_t port;
    bool is_udp;
};

/* Also takes Docker's `/tcp`, and `127.0.0.1:` before LOCAL. False: `text` is no mapping. */
MUST_CHECK bool arguments_parse_mapping(const char *text, struct port_mapping *mapping);

/* The form with its options spelled out. Valid until the next call. */
const char *arguments_usage(const struct command *command);

/* The name in the form of the word number `at`, from 0. False: the form has no such word. */
MUST_CHECK bool arguments_kind(const struct command *command, int at,
                               char kind[ARGUMENT_FORM_BYTES]);

/* The one of the command's `subcommands` that `word` names, or NULL. */
const struct command *arguments_subcommand(const struct command *command, const char *word);

/* Is `text` one of the words between the bars of `choices`? */
bool arguments_is_one_of(const char *text, const char *choices);

/* Is `text` --help or -h? */
bool arguments_is_help(const char *text);

/* Parse the `count` arguments after the command's name. `texts` is NULL-terminated like argv, is
 * permuted as by getopt(3), and must outlive *arguments. */
MUST_CHECK enum outcome arguments_take(struct arguments *arguments, const struct command *command,
                                       int count, char **texts);

/* The word number `at`, from 0 on; NULL: it was not given. */
const char *arguments_word(const struct arguments *arguments, int at);

/* An option's value; NULL: it was not given. The command must have the option. */
const char *arguments_option(const struct arguments *arguments,
                             const struct command_option *option);

/* The value number `index`, from 0, of an option with OPTION_REPEATED. NULL: there are fewer. */
const char *arguments_repeated(const struct arguments *arguments,
                               const struct command_option *option, unsigned index);

/* Subcommands of `compose` follow Docker: the last of an option's values counts, and a flag takes
 * =true or =false. With the latter it counts as not given, and this is true. */
bool arguments_negated(const struct arguments *arguments, const struct command_option *option);

/* Was it given? */
bool arguments_has(const struct arguments *arguments, const struct command_option *option);

/* The value of an option that is a whole number; `otherwise` if it was not given. */
unsigned arguments_number(const struct arguments *arguments, const struct command_option *option,
                          unsigned otherwise);
/* The same for a SIZE, in MiB. */
unsigned arguments_mib(const struct arguments *arguments, const struct command_option *option,
                       unsigned otherwise);

/* Whether output_option selects JSON. */
bool arguments_want_json(const struct arguments *arguments);

/* The rest of the declaration of an option that is named "-o". */
#define OPTION_OUTPUT .letter = 'o', .alias = "--output"

extern const struct command_option output_option, yes_option, global_quiet_option;

#endif
