/* What a user typed behind a command's name, held against the command's form.
 *
 * The form is what the manual shows, and all that there is to say:
 *
 *   DIR  [SESSION]  PATH...  [HOST...]   a word; one that may be missing; one or more; any number
 *   [--clone]  [--to KERNEL]  --iso FILE   an option; one with a value; one that must be given
 *   [--env NAME=VALUE]  [--package NAME]   the two that may be given again and again
 *   FILE|--stop                          the word or the option, and not both
 *   [-- COMMAND...]                      what stands behind `--` is left as it was typed
 *   FILE [ARGUMENT...]                   so is all behind FILE, options too
 *
 * What a word or a value is called says what it must be: N, MIB, MS, S and PORT are whole numbers,
 * `table|json` is one of these, and anything else (`ADDRESS|none`, too) is any text.
 * A SIZE may have a unit (amount.h).
 * ARGUMENT_MAPPING is one word that must be given; its brackets mark optional parts.
 *
 * Words and options come in any order; `--` ends the options. `-` is a word, and where a form has no
 * options, so is all that begins with it, but for --help and -h. All that can fail says why, with the
 * form where that helps, and returns USAGE. */
#ifndef EIDOLON_COMMAND_ARGUMENTS_H
#define EIDOLON_COMMAND_ARGUMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"

enum { ARGUMENT_OPTIONS_MAX = 24, ARGUMENT_VARIABLES_MAX = 256 };

/* A word or an option of a form; names are not ended by a zero. */
struct option_value {
    const char *name; /* with its dashes */
    size_t name_bytes;
    const char *kind; /* what its value is called; NULL: it takes none */
    size_t kind_bytes;
    bool must;
    const char *value; /* NULL: not given; "": given, and it takes none */
};

struct arguments {
    char **words; /* in their order */
    int word_count;
    char **rest; /* what is left as it was typed, then a NULL */
    int rest_count;
    bool help; /* the user asks for the form, by --help or -h */
    struct option_value options[ARGUMENT_OPTIONS_MAX];
    unsigned option_count;
    const char *variables[ARGUMENT_VARIABLES_MAX]; /* of the option that takes NAME=VALUE */
    unsigned variable_count;
    const char *packages[ARGUMENT_VARIABLES_MAX]; /* of --package */
    unsigned package_count;
};

#define ARGUMENT_MAPPING "[LOCAL:]PORT[/udp]"

struct port_mapping {
    uint16_t local; /* 0: not given */
    uint16_t port;
    bool is_udp;
};

/* Also takes Docker's `/tcp`, and `127.0.0.1:` before LOCAL. False: `text` is no mapping. */
MUST_CHECK bool arguments_parse_mapping(const char *text, struct port_mapping *mapping);

/* Is `text` --help or -h? */
bool arguments_is_help(const char *text);

/* Hold the `count` texts behind the command's `name` against its `form`. `texts` is borrowed for as
 * long as *arguments is used, sorted anew, and ends with a NULL, as main's do. */
MUST_CHECK enum outcome arguments_take(struct arguments *arguments, const char *name,
                                       const char *form, int count, char **texts);

/* The word number `at`, from 0 on; NULL: it was not given. */
const char *arguments_word(const struct arguments *arguments, int at);

/* An option's value; NULL: it was not given. The form has the option. */
const char *arguments_option(const struct arguments *arguments, const char *name);

/* Was it given? */
bool arguments_has(const struct arguments *arguments, const char *name);

/* The value of an option that is a whole number; `otherwise` if it was not given. */
unsigned arguments_number(const struct arguments *arguments, const char *name, unsigned otherwise);
/* The same for a SIZE, in MiB. */
unsigned arguments_mib(const struct arguments *arguments, const char *name, unsigned otherwise);

#endif
