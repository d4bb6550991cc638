/* Resolves the path arguments of system calls (path_resolution(7)). */
#ifndef OBJECTS_LINUX_FILES_PATHS_H
#define OBJECTS_LINUX_FILES_PATHS_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct path_lookup;
struct process;

/* `path` is a user address, `from` a descriptor or AT_FDCWD. Only path_resolve accepts a missing
 * last component; the others return -ENOENT. */
int64_t path_resolve(int from, uint64_t path, bool follow, struct path_lookup *lookup);
int64_t path_find(int from, uint64_t path, bool follow, struct path_lookup *lookup);
/* `flags` as the calls with `at` have them: AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW. */
int64_t path_find_flags(int from, uint64_t path, int flags, struct path_lookup *lookup);
/* Likewise, for a path that the caller has copied from user memory. A further flag: */
#define PATH_WITHOUT_VIEW (1 << 30) /* process_view does not apply */
int64_t path_find_copied(int from, const char *path, int flags, struct path_lookup *lookup);

/* As path_resolve, within `bounds` (struct search). */
int64_t path_resolve_within(int from, uint64_t path, bool follow, uint32_t bounds,
                            struct path_lookup *lookup);
/* Find a string of the Linux layer as `process` would, following symlinks, but in `view`. */
int64_t path_find_own(const struct process *process, const char *path, uint64_t view,
                      struct path_lookup *lookup);

/* For create, rename and unlink: never follows a final symlink, even with a trailing slash. */
int64_t path_resolve_name(int from, uint64_t path, struct path_lookup *lookup);

/* Check permission to create, or to remove, the name. 0 or -errno. */
int64_t lookup_may_change(const struct path_lookup *lookup);
int64_t lookup_may_remove(const struct path_lookup *lookup);
/* The mode that a new file in `dir` gets if the task requests `mode`. */
uint32_t directory_mode_for_new(const struct inode *dir, uint32_t mode);

struct probe;

/* Probes what a lookup will read (paging/paging.h). Returns the inode, if it was reached. */
const struct inode *path_probe(int from, uint64_t path, struct probe *probe);

#endif
