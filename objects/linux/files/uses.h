/* Checks whether files are in use. Each function scans all processes, so is for rare calls. */
#ifndef OBJECTS_LINUX_FILES_USES_H
#define OBJECTS_LINUX_FILES_USES_H

#include <stdbool.h>

struct mount;
struct inode;
struct volume;

/* A file of the volume is open for writing; by this mount, unless it is NULL. */
bool uses_write(const struct volume *volume, const struct mount *mount);
/* A file of the volume is mapped. */
bool uses_map(const struct volume *volume);
/* The file is mapped so that it is, or could be, written to. */
bool uses_map_to_write(const struct inode *inode);

#endif
