/* The text of the help and of the manual page. help.c lays it out.
 *
 * Each command of table.h that has a summary has a topic, which describes exactly the options of its
 * form. tests/qemu/command/test_help.py checks that, and that each example is accepted. */
#ifndef EIDOLON_COMMAND_HELP_TEXT_H
#define EIDOLON_COMMAND_HELP_TEXT_H

/* An entry of a list. Lists end with one that has no name. */
struct help_item {
    const char *name; /* of an option: as in the form, with its value */
    const char *text;
    const char *fallback; /* the default of an optional value; otherwise NULL */
};

struct help_topic {
    const char *name;                /* of the command */
    const char *details;             /* one paragraph after the summary, or NULL */
    const struct help_item *options; /* in the order of the form, or NULL */
    const char *example;             /* what follows `eidolon`; one line */
};

/* All commands in groups: at most 23 lines, so that a prompt fits below it. */
extern const char help_overview[];

/* The last topic has no name. */
extern const struct help_topic help_topics[];

extern const struct help_item help_exit_codes[];
extern const struct help_item help_environment[];

#endif
