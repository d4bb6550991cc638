/* All commands of `eidolon`: what each is called, what it takes, what it is for, and what does it.
 *
 * What a user typed is checked against this table. The help, the manual page and the shell
 * completions are made of it and of help_text.h. */
#ifndef EIDOLON_COMMAND_TABLE_H
#define EIDOLON_COMMAND_TABLE_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

struct command {
    const char *name;    /* one word or two */
    const char *form;    /* what stands behind the name: arguments.h */
    const char *summary; /* one line for the help; NULL: the command is not for users */

    bool prompt; /* it needs the Python of the world, which not each of Linux programs has */
    bool looks;  /* it changes nothing, so it goes with a key that may only look (monitor.h) */

    /* One of these does it. All but the first get the cluster that the form's DIR names, and those
     * of a node the one that its NODE names. */
    enum outcome (*alone)(const struct arguments *arguments);
    enum outcome (*with)(struct cluster *cluster, const struct arguments *arguments);
    enum outcome (*on_cluster)(struct cluster *cluster);
    enum outcome (*on_node)(struct cluster *cluster, unsigned node);
    enum outcome (*ask_cluster)(const struct cluster *cluster);
    enum outcome (*ask_node)(const struct cluster *cluster, unsigned node);
};

/* In the order of the help; the last one has no name. */
extern const struct command commands[];

#endif
