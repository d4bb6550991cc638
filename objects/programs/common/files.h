/* File helpers, and path resolution among untrusted symlinks. Errors are fatal. */
#ifndef OBJECTS_PROGRAMS_COMMON_FILES_H
#define OBJECTS_PROGRAMS_COMMON_FILES_H

#include <sys/stat.h>
#include <sys/types.h>

#include "objects/programs/common/pool.h"

bool file_exists(const char *path);
/* Writes in place, so that a bind mount shows it. */
void file_overwrite(const char *path, const char *text);
/* Replaces the file atomically. */
void file_replace(const char *path, const char *text);
void file_move(const char *from, const char *to);
/* Waits for a record lock on it, which lasts until the process ends. */
void file_lock(const char *path);
/* 0: nobody holds it. */
pid_t file_lock_holder(const char *path);

int directory_open(const char *path);
/* All but `.` and `..`. A missing directory has none. */
struct list directory_names(const char *path);
bool directory_is_empty(const char *path);
/* Empties it recursively. It must not change concurrently. */
void directory_clear(const char *path);
/* As `rm -rf`, under the same condition. */
void tree_remove(const char *path);

/* Resolves `path` as if chrooted to `root`, to an absolute path without symbolic links. Creates
 * missing directories, and the last component as `type`: S_IFDIR or S_IFREG. */
const char *tree_resolve(int root, const char *path, mode_t type);
/* An O_PATH descriptor for such a result. It dies if a link has appeared since. */
int tree_open(int root, const char *resolved);
/* Opens a resolved directory. -1: it is missing, or the path has a link. */
int tree_open_directory(int root, const char *resolved);
/* As stat(2), chrooted to `root`. False: it does not exist. */
bool tree_stat(int root, const char *path, struct stat *facts);

#endif
