/* Paths as programs name them: from a folder that is open, or from where they are. */
#ifndef OBJECTS_LINUX_FILES_PATHS_H
#define OBJECTS_LINUX_FILES_PATHS_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct path_lookup;
struct process;

/* Where the text at the program's address `path` leads. `from` is a number, or AT_FDCWD. path_resolve
 * may find no node there, the others return -ENOENT then. */
int64_t path_resolve(int from, uint64_t path, bool follow, struct path_lookup *lookup);
int64_t path_find(int from, uint64_t path, bool follow, struct path_lookup *lookup);
/* `flags` as the calls with `at` have them: AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW. */
int64_t path_find_flags(int from, uint64_t path, int flags, struct path_lookup *lookup);

/* As path_resolve, within `bounds` (struct search). */
int64_t path_resolve_within(int from, uint64_t path, bool follow, uint32_t bounds,
                            struct path_lookup *lookup);
/* A text of the personality's, as that process means it. Links are followed. */
int64_t path_resolve_own(const struct process *process, const char *path,
                         struct path_lookup *lookup);
int64_t path_find_own(const struct process *process, const char *path, struct path_lookup *lookup);

/* The name itself, to make, move or remove it: also of a link with a slash behind it. */
int64_t path_resolve_name(int from, uint64_t path, struct path_lookup *lookup);

/* Whether the task may make names there; and take this one away. 0, or a negative error number. */
int64_t lookup_may_change(const struct path_lookup *lookup);
int64_t lookup_may_remove(const struct path_lookup *lookup);
/* What is left of the mode that the task asks for, of something new in that folder. */
uint32_t directory_mode_for_new(const struct inode *dir, uint32_t mode);

struct probe;

/* Probes what a lookup will read (paging/paging.h). Returns the node, if it was reached. */
const struct inode *path_probe(int from, uint64_t path, struct probe *probe);

#endif
