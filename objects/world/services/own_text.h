/* Reads and writes small files on the world's own behalf. Never blocks. */
#ifndef OBJECTS_WORLD_SERVICES_OWN_TEXT_H
#define OBJECTS_WORLD_SERVICES_OWN_TEXT_H

#include <stdbool.h>
#include <stddef.h>

struct inode;

/* Look up `path`; `follow` resolves a final symbolic link. NULL: not found. */
struct inode *own_inode(const char *path, bool follow);

/* Returns the NUL-terminated content, from malloc. `bytes` may be NULL. NULL: not a file, longer
 * than OWN_TEXT_BYTES_MAX, or out of memory. */
char *own_text_read(const char *path, size_t *bytes);

/* Is it a regular file with exactly these bytes? `inode` may be NULL. */
bool own_has_content(const struct inode *inode, const void *content, size_t bytes);

/* Replace `path` with a file that all may read, or a symbolic link. Failures are logged. */
void own_text_write(const char *path, const char *text, size_t bytes);
void own_link(const char *path, const char *to);

/* Remove recursively, if it exists. */
void own_remove(const char *path);

#endif
