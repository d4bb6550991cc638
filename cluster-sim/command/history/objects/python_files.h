/* Compares a world's files with one of this release's Pythons. It runs no Python in the world,
 * where only half of it may be installed. Failures are reported, with the command `what`.
 *
 * The archive's last member is a manifest, with the SHA-256 of each other one. A file outside
 * /usr/lib/eidolon is the user's, and stays, unless the world's manifest has its digest. */
#ifndef EIDOLON_COMMAND_OBJECTS_PYTHON_FILES_H
#define EIDOLON_COMMAND_OBJECTS_PYTHON_FILES_H

#include "cluster-sim/command/client/tar_write.h"

struct python_files {
    unsigned minor;        /* the version to compare with (rootfs/python.h) */
    struct tar_writer tar; /* the members to install; send or discard it in any case */
    unsigned count;
    uint64_t new_bytes; /* of those members */
    bool has_manifest, is_current;
    bool wants_all; /* also the members that the world's manifest has */
    uint32_t magic; /* of the new byte code */
};

/* The version that the world's system has its packages for. */
MUST_CHECK enum outcome python_files_choose(const struct cluster *cluster, const char *what,
                                            unsigned *minor);

/* Record in the world which version an upgrade installs, and read that after an interruption. */
MUST_CHECK enum outcome python_files_note(const struct cluster *cluster, const char *what,
                                          unsigned minor);
MUST_CHECK enum outcome python_files_recall(const struct cluster *cluster, const char *what,
                                            unsigned *minor);

/* Compares only the manifests, and sets `has_manifest`, `is_current` and `magic`. */
MUST_CHECK enum outcome python_files_look(const struct cluster *cluster, const char *what,
                                          struct python_files *files);

/* Sets `tar`, `count` and `new_bytes`. Names the user's files that stay. */
MUST_CHECK enum outcome python_files_compare(const struct cluster *cluster, const char *what,
                                             struct python_files *files);

#endif
