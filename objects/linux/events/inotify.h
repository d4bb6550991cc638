/* inotify(7): the hooks by which file operations report events. */
#ifndef OBJECTS_LINUX_EVENTS_INOTIFY_H
#define OBJECTS_LINUX_EVENTS_INOTIFY_H

#include <linux/inotify.h>
#include <stdint.h>

struct inode;
struct path_lookup;

/* Our own flag beside IN_...: the event concerns the inode, and did not come by an open file. */
enum { FILE_ITSELF = 0x10000000 };

/* Report an event to the watches of the inode and of its parent directories. */
void inotify_notify(const struct inode *inode, uint32_t what);
/* Report an event on a directory entry. `cookie` pairs the two halves of a rename. */
void inotify_notify_name(const struct inode *dir, const char *name, const struct inode *inode,
                         uint32_t what, uint32_t cookie);
/* The inode is being deleted. */
void inotify_end_inode(const struct inode *inode);

struct table_use table_use_inotify_instances(void);
struct table_use table_use_inotify_watches(void);

#endif
