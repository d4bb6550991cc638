/* File leases (F_SETLEASE): the holder gets a signal when somebody opens or truncates its file. */
#ifndef OBJECTS_LINUX_FILES_LEASES_H
#define OBJECTS_LINUX_FILES_LEASES_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct inode;

/* F_SETLEASE on the descriptor `number`, and F_GETLEASE. */
int64_t lease_set(struct file *file, int number, int type);
int64_t lease_get(const struct file *file);
/* The file is closed. */
void lease_drop(const struct file *file);

/* From leases_break: the caller has waited, and must look up its path again. No call returns it. */
#define LEASE_RETRY INT64_MIN

/* Call before an open or truncate. 0: no lease conflicts. Otherwise it signals the holders and
 * returns -EAGAIN, or, if it `waits`, LEASE_RETRY or -ERESTARTSYS. */
int64_t leases_break(struct inode *inode, bool writes, bool waits);

struct table_use table_use_leases(void);

#endif
