/* Path lookup in a tree that a hostile process may change. The kernel never follows a symbolic link
 * here: those of /proc could lead out of a container. Descriptors are O_PATH; -1: errno is set. */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_PATHS_H
#define OBJECTS_PROGRAMS_FILE_STREAM_PATHS_H

#include <limits.h>
#include <stdbool.h>

/* Opens the directory of `path` below `top`, and points `name` to the last component. A symbolic
 * link on the way is ENOTDIR. `creates`: missing directories are made. */
int paths_open_parent(int top, const char *path, bool creates, const char **name);

/* The same for an absolute path that the user gave. Symbolic links are resolved by their text; in
 * the last component only if `follows`. That component need not exist. The root's name is `.`. */
int paths_resolve(const char *path, bool follows, char name[NAME_MAX + 1]);

/* Whether it ends with `/`, `/.` or `/..`, and so can only name a directory. */
bool paths_names_directory(const char *path);

#endif
