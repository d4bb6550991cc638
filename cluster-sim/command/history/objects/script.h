/* Runs the Python files of this directory in a world, and in a temporary copy of it (copy.h).
 *
 * They are part of the command because a world's Python may be of any release. Objects are only
 * ever pickled in a copy, whose programs are paused: so the result is consistent, and no
 * `__getstate__` runs in the world itself. Failures are reported. */
#ifndef EIDOLON_COMMAND_OBJECTS_SCRIPT_H
#define EIDOLON_COMMAND_OBJECTS_SCRIPT_H

#include <stdio.h>

#include "cluster-sim/command/history/copy.h"

/* The others need script_restore to have run in the same session. */
extern const char script_restore[], script_trial[], script_archive[];
/* This one stands alone (pause.h). */
extern const char script_pause[];

#define SCRIPT_NO_POINT \
    "it needs a temporary restore point, and the cluster takes none; see `history`"

struct script {
    struct cluster *cluster;
    const char *what;           /* the command, for messages */
    const char *session;        /* in both worlds */
    struct restore_point point; /* number 0: the present */
    bool shows_notes;           /* script_run shows the lines of the kind `-` */
    bool appends;               /* script_collect keeps the earlier lines */

    struct copy copy;
    char *answer;     /* all but the last line of what script_run has printed, */
    const char *last; /* ... and that line */
    FILE *lines;      /* what script_collect has printed */
    bool has_session; /* in the world itself */
};

/* Run source in `world`: the cluster or its copy. An exception is a failure. */
MUST_CHECK __attribute__((format(printf, 3, 4))) enum outcome
script_run(struct script *script, const struct cluster *world, const char *format, ...);
/* What follows `word` and a space in its last line. NULL: that begins otherwise. */
const char *script_after(const struct script *script, const char *word);

/* Start a copy, run script_restore there, call `work`, and remove the copy. If a disk turns out to
 * be damaged, all that is repeated with the next one. */
MUST_CHECK enum outcome script_with_copy(struct script *script, enum outcome (*work)(void *context),
                                         void *context);

/* Run source in the copy, without a deadline. Its output may take half of the free space. */
MUST_CHECK __attribute__((format(printf, 2, 3))) enum outcome
script_collect(struct script *script, const char *format, ...);
/* The next line of that output that begins with `kind` and a space, without those; valid until the
 * next call. After NULL it starts over. */
const char *script_next_line(struct script *script, char kind);
/* Print the lines of the kind `-`, which are for the user. */
void script_print_notes(struct script *script, FILE *to);

/* Returns FAILED. */
enum outcome script_fail(const struct script *script, const char *why);
/* End the session, and free everything. */
void script_end(struct script *script);

#endif
