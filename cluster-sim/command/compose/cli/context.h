/* What the subcommands of `eidolon compose` share. Each is a `struct command` with a name like
 * "compose DIR up" and the handler `in_project`, and is listed in table.c. Failures are reported;
 * as in Docker Compose, an unknown service is FAILED. All of this lasts until the command ends. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_CONTEXT_H
#define EIDOLON_COMMAND_COMPOSE_CLI_CONTEXT_H

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/compose/up.h"

struct compose {
    const char *directory; /* DIR */
    const char *what;      /* as "compose up", for messages */
    const char *ansi;      /* --ansi, or NULL */
    const struct command *command;
    struct project_source source; /* from the global options */
    struct cluster *cluster;      /* zeros until it is entered */
    struct plan *plan;            /* after compose_up */
    json_t *project;              /* after compose_read (compose/file/project.h) */
    json_t *world;                /* after compose_open: the report of runtime.h */
};

enum {
    COMPOSE_LOCK = 1,    /* locks out other changes */
    COMPOSE_RUNTIME = 2, /* copies this release's runtime, if there are services */
    COMPOSE_HEALTH = 4,  /* runs the health checks */
};

/* The positional arguments, up to a NULL. */
const char *const *compose_words(const struct arguments *arguments);

/* Reads the file, and prints its notices. It must have the `services` (up to a NULL; or NULL),
 * whose profiles are enabled. Call it before the cluster is entered. */
MUST_CHECK enum outcome compose_read(struct compose *compose, const char *const *services);

/* Enters the cluster, which becomes the working directory, and sets `world`. It needs no file, but
 * fails if the file or the project's name is of another project. It may be called again. */
MUST_CHECK enum outcome compose_open(struct compose *compose, unsigned flags);

/* Sets `chosen` to {NAME: its entry in `world`} for those of `services`, or all if there are none,
 * that have a container. The caller frees it. FAILED: neither the world nor the file has one. */
MUST_CHECK enum outcome compose_choose(const struct compose *compose, const char *const *services,
                                       json_t **chosen);

/* Whether a subcommand without SERVICE changes this one: the file enables it, or there is none. */
bool compose_enables(const struct compose *compose, const char *name);

/* Whether the environment sets a variable such as COMPOSE_REMOVE_ORPHANS to true. */
bool compose_setting(const char *name);

/* After compose_read: prepares `plan` for compose_images_bring. DIR need not exist. */
MUST_CHECK enum outcome compose_open_images(struct compose *compose);

/* Calls up_run, once, with DIR and `project`. That is read first, unless the caller has read it,
 * and perhaps edited it. */
MUST_CHECK enum outcome compose_up(struct compose *compose, struct up_request request);

#endif
