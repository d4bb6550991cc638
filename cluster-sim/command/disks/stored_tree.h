/* Reads the file tree in the stored memory of a Linux world, without running any of its code.
 *
 * 1. Nothing in that memory is trusted. Names are valid and unique, a walk enters no directory
 *    twice, and the work of one reader is bounded by the size of the world.
 * 2. Damage costs only what it has hit. A directory's entries are found by its list, from both
 *    ends, and by its index.
 * 3. A disk that cannot be read is not damage: stored_tree_status reports it, and all results since
 *    then are incomplete.
 *
 * Files have no checksums, so a wild write into content, an owner or a time is not noticed. */
#ifndef EIDOLON_COMMAND_DISKS_STORED_TREE_H
#define EIDOLON_COMMAND_DISKS_STORED_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

enum { STORED_PAGE_BYTES = 4096, STORED_PATH_BYTES = 4096, STORED_NAME_BYTES = 256 };
enum { STORED_XATTR_BYTES_MAX = 65536 };

struct stored_memory {
    void *context;
    uint32_t pages_max;
    enum status (*read)(void *context, uint32_t page, uint8_t *content);
    /* No disk has it. This may become known only by reading it. */
    bool (*is_lost)(void *context, uint32_t page);
};

struct stored_inode {
    uint64_t address; /* the same for all names of a file */
    uint32_t mode;    /* 0: the inode cannot be read */
    uint32_t uid, gid, rdev, nlink;
    uint64_t bytes;
    int64_t mtime_ns, atime_ns;
    bool is_generated; /* as in /proc: it has no stored content */
    bool may_have_clones;
    bool is_damaged; /* its name or mode is doubtful, or entries of the directory are missing */
    uint64_t mount;  /* by which it was reached */
};

struct stored_tree;

/* NULL: there is no memory. */
struct stored_tree *stored_tree_open(const struct stored_memory *memory);
void stored_tree_close(struct stored_tree *tree);
uint32_t stored_tree_pages_max(const struct stored_tree *tree);

/* The first failure: that of `read`, NO_MEMORY, or FULL: no real tree takes that much work. */
enum status stored_tree_status(const struct stored_tree *tree);
/* For callbacks: end all further work with this status. */
void stored_tree_fail(struct stored_tree *tree, enum status status);

/* Any bytes of the world. False: some are lost, or outside of it. */
MUST_CHECK bool stored_tree_load(struct stored_tree *tree, uint64_t address, void *buffer,
                                 size_t bytes);

/* --- Names --- */

/* As stat(2) in the first mount namespace; without `follow`, as lstat(2). NOT_FOUND, NOT_FOLDER.
 * INVALID: too long, or too many links. CORRUPT: damage is in the way. UNSUPPORTED: it
 * leads through a generated directory. */
MUST_CHECK enum status stored_tree_find(struct stored_tree *tree, const char *path, bool follow,
                                        struct stored_inode *inode);

/* Replace the inode by the root of what is mounted on it. False: nothing is. */
bool stored_tree_cross_mount(struct stored_tree *tree, struct stored_inode *inode);

/* `path` is empty for the top, and else begins with a slash. False: skip what is below it. */
typedef bool stored_visitor(void *context, const char *path, const struct stored_inode *inode);

/* Visit `top` and all below it, a directory before its entries, and those oldest first. A directory
 * with entries whose paths would be too long counts as damaged. */
void stored_tree_walk(struct stored_tree *tree, const struct stored_inode *top, bool crosses_mounts,
                      stored_visitor *visit, void *context);

/* --- Content. False: some of it is damaged; the rest was delivered. --- */

/* `index`: within the file, ascending and below its size. `page`: of the world. */
typedef void stored_page_visitor(void *context, uint64_t index, uint32_t page);
MUST_CHECK bool stored_tree_pages(struct stored_tree *tree, const struct stored_inode *file,
                                  stored_page_visitor *visit, void *context);
/* A lost page reads as zeros. */
MUST_CHECK bool stored_tree_read_page(struct stored_tree *tree, uint32_t page,
                                      uint8_t content[STORED_PAGE_BYTES]);

MUST_CHECK bool stored_tree_readlink(struct stored_tree *tree, const struct stored_inode *link,
                                     char target[STORED_PATH_BYTES]);

typedef void stored_xattr_visitor(void *context, const char *name, const void *value, size_t bytes);
MUST_CHECK bool stored_tree_xattrs(struct stored_tree *tree, const struct stored_inode *inode,
                                   stored_xattr_visitor *visit, void *context);

/* Is `path` the same as `top`, or below it? */
bool stored_path_is_within(const char *path, const char *top);

/* `path` for a terminal; the empty one is `/`. Valid until the next call. */
const char *stored_path_shown(const char *path);

#endif
