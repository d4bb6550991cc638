/* Lists of rights (POSIX ACLs): rights for more users and groups than a file's mode names.
 *
 * A list is an extended attribute, in Linux's form, and only valid ones are kept. Its entries for
 * the owner, the mask and others always say the same as the mode. A folder may have a second list,
 * which what is made in it gets. */
#ifndef OBJECTS_LINUX_FILES_ACL_H
#define OBJECTS_LINUX_FILES_ACL_H

#include <linux/xattr.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct credentials;
struct inode;

bool acl_is_name(const char *name);
/* One without entries takes the list away. The mode follows the node's own list, which is not kept
 * if it says no more. 0; -EINVAL, -EOPNOTSUPP: it is none; -EACCES: only folders have a second;
 * -ENOSPC. */
int64_t acl_set(struct inode *inode, const char *name, const void *value, size_t bytes);
/* The node's attributes came from an archive: what is no list goes. Returns how many did. */
unsigned acl_drop_invalid(struct inode *inode);
/* The node has another mode. */
void acl_note_mode(struct inode *inode);
/* A new node, with the mode that was asked for. False: there is no memory. */
bool acl_inherit(struct inode *inode, const struct inode *dir);
/* Of who is not the owner. False: it has no list, and the mode decides. */
bool acl_decides(const struct inode *inode, const struct credentials *cred, unsigned wanted,
                 bool *allows);

#endif
