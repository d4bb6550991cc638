/* Compares a world's files with this release's python.tar. It runs no Python in the world, where
 * only half of it may be installed. Failures are reported, with the command `what`.
 *
 * The archive's last member is a manifest, with the SHA-256 of each other one. A file outside
 * /usr/lib/eidolon is the user's, and stays, unless the world's manifest has its digest. */
#ifndef EIDOLON_COMMAND_OBJECTS_PYTHON_FILES_H
#define EIDOLON_COMMAND_OBJECTS_PYTHON_FILES_H

#include "cluster-sim/command/client/tar_write.h"

struct python_files {
    struct tar_writer tar; /* the members to install; send or discard it in any case */
    unsigned count;
    uint64_t new_bytes, old_bytes; /* of those members, and of the files that they replace */
    uint64_t largest_bytes;
    bool is_current;
    uint32_t magic; /* of the new byte code */
};

/* Compares only the manifests, and sets `is_current` and `magic`. */
MUST_CHECK enum outcome python_files_look(const struct cluster *cluster, const char *what,
                                          struct python_files *files);

/* Sets the rest. `listing` has a line `/PATH SHA256 BYTES` for files of the world's Python, each
 * after a newline; any other one counts as different. Names the user's files that stay. */
MUST_CHECK enum outcome python_files_compare(const struct cluster *cluster, const char *what,
                                             const char *listing, struct python_files *files);

#endif
