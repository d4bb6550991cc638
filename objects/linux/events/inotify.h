/* Who wants to know what happens to files: inotify. */
#ifndef OBJECTS_LINUX_EVENTS_INOTIFY_H
#define OBJECTS_LINUX_EVENTS_INOTIFY_H

#include <linux/inotify.h>
#include <stdint.h>

struct inode;
struct path_lookup;

/* Our own flag beside IN_...: the event concerns the inode, and did not come by an open file. */
enum { FILE_ITSELF = 0x10000000 };

/* It happened to the node: its watches are told, and those of folders that have it. */
void inotify_notify(const struct inode *inode, uint32_t what);
/* It happened to a name in a folder. `cookie` joins the two halves of a move. */
void inotify_notify_name(const struct inode *dir, const char *name, const struct inode *inode,
                         uint32_t what, uint32_t cookie);
/* The node is no more. */
void inotify_end_inode(const struct inode *inode);

struct table_use table_use_inotify_instances(void);
struct table_use table_use_inotify_watches(void);

#endif
