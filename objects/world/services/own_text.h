/* Small files of the system, as the personality reads and writes them for itself. Nothing waits. */
#ifndef OBJECTS_WORLD_SERVICES_OWN_TEXT_H
#define OBJECTS_WORLD_SERVICES_OWN_TEXT_H

#include <stdbool.h>
#include <stddef.h>

struct inode;

/* What has this name; of a link what it leads to, if `follow`. NULL: nothing. */
struct inode *own_inode(const char *path, bool follow);

/* With a zero behind it, from malloc. `bytes` may be NULL. NULL: it is no file, it is longer than
 * OWN_TEXT_BYTES_MAX, or there is no memory. */
char *own_text_read(const char *path, size_t *bytes);

/* Is it a regular file with exactly these bytes? `node` may be NULL. */
bool own_has_content(const struct inode *inode, const void *content, size_t bytes);

/* A file that all may read, or a link, in place of what has that name. What cannot be is told in
 * the log. */
void own_text_write(const char *path, const char *text, size_t bytes);
void own_link(const char *path, const char *to);

/* With all that is in it, if it is there. */
void own_remove(const char *path);

#endif
