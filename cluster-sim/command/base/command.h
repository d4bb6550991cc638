/* The declaration of a command of `eidolon`: its syntax, its help and its handler.
 *
 * Each is defined beside its code and listed in table.c. The parser (arguments.h), the help, the
 * manual page and the shell completions all derive from it. */
#ifndef EIDOLON_COMMAND_BASE_COMMAND_H
#define EIDOLON_COMMAND_BASE_COMMAND_H

#include "cluster-sim/command/base/arguments.h"

#define HELP_RESTORE_POINT                                                                         \
    "MOMENT names a restore point: a number or name from `history`, last, an age such as 10m, or " \
    "a time such as 14:30 or '2026-01-31 14:30'."

struct cluster;
struct compose;

/* What a command needs of its cluster. main.c refuses any other before it calls the handler. */
enum command_need {
    NEEDS_HOSTS = 1 << 0,
    NEEDS_SWITCH = 1 << 1, /* a local cluster */
    NEEDS_LINUX = 1 << 2,  /* not a MicroPython world */
    NEEDS_PYTHON = 1 << 3, /* which not every Linux world has */
    NEEDS_CODE = 1 << 4,   /* a Linux layer of this release or the previous one */
};

struct command {
    const char *name;    /* one word or two */
    const char *form;    /* the syntax after the name: arguments.h */
    const char *summary; /* one line for the help; NULL: the command is not for users */
    const char *details; /* one paragraph after the summary, or NULL */
    const struct command_option *options[ARGUMENT_OPTIONS_MAX + 1]; /* up to the first NULL */
    const char *example; /* what follows `eidolon`; one line */

    const struct command_option *deadline; /* the option that limits its run time, or NULL */
    unsigned needs;                        /* enum command_need, combined with | */
    bool looks;   /* read-only, so allowed with the monitor's key (monitor.h) */
    bool follows; /* allowed with a follow key */
    /* Whether DIR first adopts a later roster, for handlers that do not (roster/client.h).
     * REFRESH_HOSTS: only for a cluster on hosts, and the command continues if that fails. */
    enum { REFRESH_NEVER, REFRESH_HOSTS, REFRESH_ALWAYS } refresh;

    /* The handler: one of these is set. All but the first get the cluster that DIR names; `node` is
     * the argument NODE. A command whose DIR is optional sets the first two. So does one
     * whose DIR may be something else, which `is_alone` then recognizes. */
    bool (*is_alone)(const struct arguments *arguments);
    enum outcome (*alone)(const struct arguments *arguments);
    enum outcome (*with)(struct cluster *cluster, const struct arguments *arguments);
    enum outcome (*on_node)(struct cluster *cluster, unsigned node);
    enum outcome (*in_project)(struct compose *compose, const struct arguments *arguments);

    /* Those that follow DIR, up to a NULL. Each has a name like "compose DIR up". */
    const struct command *const *subcommands;
};

#endif
