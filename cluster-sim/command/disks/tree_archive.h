/* A stored file tree as an archive that a world unpacks: owners, modes, times, hard and symbolic
 * links, devices, extended attributes and holes. Sockets are left out.
 *
 * Whatever the tree holds, the archive is well formed. A damaged file has zeros in place of what is
 * lost; one whose inode is lost is left out. Both are reported. */
#ifndef EIDOLON_COMMAND_DISKS_TREE_ARCHIVE_H
#define EIDOLON_COMMAND_DISKS_TREE_ARCHIVE_H

#include "cluster-sim/command/disks/pax_writer.h"
#include "cluster-sim/command/disks/stored_tree.h"

struct tree_archive {
    struct stored_tree *tree;
    struct pax_writer *writer;
    const char *prefix; /* of all paths; empty, or absolute */
    bool keeps_clones;  /* the world knows TAR_TYPE_CLONE */
    bool crosses_mounts;
    void *context;
    stored_visitor *admits; /* false: leave it out; NULL: all are taken */
    /* `what`: `damaged file`, `damaged directory` or `lost`. */
    void (*report)(void *context, const char *what, const char *path);
    uint64_t file_count, page_count, damage_count; /* results */
};

/* Add `top` and all below it. Afterwards check stored_tree_status, and the writer's error. */
void tree_archive_write(struct tree_archive *archive, const struct stored_inode *top);

#endif
