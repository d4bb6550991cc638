/* Chooses the files that `eidolon run` copies, so that none replaces what a program wrote.
 *
 * The world keeps a record of what was last copied. With it, each file is compared as for a bind
 * mount (include/world/container_edits.h). A file that the world lacks is always copied. In a
 * conflict, source is replaced after an undo point; any other file stays, and is named.
 *
 * There is one choice at a time, because a transfer_filter has no context. Failures are
 * reported. */
#ifndef EIDOLON_COMMAND_CLIENT_RUN_CHANGES_H
#define EIDOLON_COMMAND_CLIENT_RUN_CHANGES_H

#include "cluster-sim/command/client/transfer.h"

struct run_tree {
    const char *directory;   /* absolute */
    const char *name;        /* of the program in it, which needs no filter's consent */
    const char *place;       /* the directory's path in the world, without the first slash */
    transfer_filter *filter; /* NULL: only the program */
    bool as_tar; /* tar_write.h copies it, which makes the program executable, and follows loops */
    bool is_trial; /* the world is a temporary copy, which needs no undo point */
};

/* `remote` and `tree` are borrowed until the last call for this choice. */
MUST_CHECK enum outcome run_changes_choose(struct remote *remote, const struct run_tree *tree);

/* A transfer_filter for the chosen files and all their directories, but not for the program. */
bool run_changes_include(const char *path, const char *name, bool directory);
bool run_changes_include_program(void);

/* Call it when all chosen files have arrived. */
MUST_CHECK enum outcome run_changes_record(struct remote *remote);

#endif
