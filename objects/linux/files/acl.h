/* POSIX access control lists (acl(5)), stored as validated extended attributes in Linux's format.
 * The owner, mask and other entries always match the mode. */
#ifndef OBJECTS_LINUX_FILES_ACL_H
#define OBJECTS_LINUX_FILES_ACL_H

#include <linux/xattr.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct credentials;
struct inode;

bool acl_is_name(const char *name);
/* An empty ACL is removed. An access ACL updates the mode, and is dropped if equivalent to it. 0;
 * -EINVAL, -EOPNOTSUPP: malformed; -EACCES: a default ACL on a non-directory; -ENOSPC. */
int64_t acl_set(struct inode *inode, const char *name, const void *value, size_t bytes);
/* Removes invalid ACLs that came from an archive. Returns how many. */
unsigned acl_drop_invalid(struct inode *inode);
/* Updates the ACL after a change of mode. */
void acl_note_mode(struct inode *inode);
/* Applies the default ACL to a new inode, which has the requested mode. False: out of memory. */
bool acl_inherit(struct inode *inode, const struct inode *dir);
/* Checks access for a non-owner. False: there is no ACL, so the mode decides. */
bool acl_decides(const struct inode *inode, const struct credentials *cred, unsigned wanted,
                 bool *allows);

#endif
