/* Collects local files in a temporary tar archive, and unpacks that in a Linux world.
 *
 * The format is GNU tar's, which worlds of all releases read. Its names are bytes of any length,
 * whatever the locale. After the first error nothing is added, and tar_send reports it. */
#ifndef EIDOLON_COMMAND_TAR_WRITE_H
#define EIDOLON_COMMAND_TAR_WRITE_H

#include <stdio.h>

#include "cluster-sim/command/client/transfer.h"

struct tar_writer {
    FILE *file;
    struct archive *archive;
    int error; /* the first errno value */
};

/* Takes the empty `file`. If that is NULL, errno has the reason. */
struct tar_writer tar_begin(FILE *file);

/* Add `path` as `name`; of a directory, all that `filter` accepts. Symbolic links are followed. A
 * file that cannot be opened is left out, with a notice. */
void tar_add_tree(struct tar_writer *tar, const char *path, const char *name,
                  transfer_filter *filter);
/* Add one file, and make it executable. */
void tar_add_program(struct tar_writer *tar, const char *path, const char *name);
/* Add a member with all of its `content`. */
struct archive_entry;
void tar_add_entry(struct tar_writer *tar, struct archive_entry *entry, const void *content);
/* Copy the members of the archive `path` that begin with `prefix`, but not the one named
 * `except`. */
void tar_add_members(struct tar_writer *tar, const char *path, const char *prefix,
                     const char *except);

void tar_discard(struct tar_writer *tar);
/* Send the archive and free it. Failures are reported, with the command `what` and its `source`. */
MUST_CHECK enum outcome tar_send(struct tar_writer *tar, const struct cluster *cluster,
                                 const char *what, const char *source);

#endif
