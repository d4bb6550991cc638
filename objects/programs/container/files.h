/* Files of the store, and paths in trees whose symbolic links are not trusted. Failures die. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_FILES_H
#define OBJECTS_PROGRAMS_CONTAINER_FILES_H

#include <sys/stat.h>
#include <sys/types.h>

#include "objects/programs/systemctl/pool.h"

bool file_exists(const char *path);
/* In place, so that a bind mount shows it. */
void file_overwrite(const char *path, const char *text);
/* Atomically. */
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
/* To any depth. Nobody else changes it meanwhile. */
void directory_clear(const char *path);
/* Likewise a file of any kind, which may be missing. */
void tree_remove(const char *path);

/* `path` as a process with the root `root` would resolve it: absolute, without symbolic links. What
 * is missing is made: directories, and the last name as `type`, S_IFDIR or S_IFREG. */
const char *tree_resolve(int root, const char *path, mode_t type);
/* An O_PATH descriptor for such a result. It dies if a link has appeared since. */
int tree_open(int root, const char *resolved);
/* Likewise for a directory. -1: there is none, or the path has a link. */
int tree_open_directory(int root, const char *resolved);
/* As stat(2) for such a process. False: nothing is there. */
bool tree_stat(int root, const char *path, struct stat *facts);

#endif
