#include "objects/linux/files/acl.h"

#include <asm-generic/errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/process/credentials.h"

#define NO_ID UINT32_MAX
/* Entries stand in the order of their tags, from ACL_USER_OBJ to ACL_OTHER. */
enum { NEEDED = ACL_USER_OBJ | ACL_GROUP_OBJ | ACL_OTHER, NAMED = ACL_USER | ACL_GROUP };

struct acl_entry {
    uint16_t whose, rights;
    uint32_t id;
} __attribute__((packed));

struct acl {
    uint32_t version;
    struct acl_entry entries[];
} __attribute__((packed));

static size_t count_of(size_t bytes)
{
    return (bytes - sizeof(struct acl)) / sizeof(struct acl_entry);
}

/* Returns the kinds of entries that it has, or a negative error number. */
static int64_t check(const struct acl *acl, size_t bytes)
{
    unsigned kinds = 0;
    if (bytes < sizeof *acl || acl->version != POSIX_ACL_XATTR_VERSION)
        return bytes < sizeof *acl ? -EINVAL : -EOPNOTSUPP;
    if ((bytes - sizeof *acl) % sizeof *acl->entries != 0)
        return -EINVAL;
    for (size_t i = 0; i < count_of(bytes); i++) {
        unsigned whose = acl->entries[i].whose;
        bool is_named = (whose & NAMED) != 0;
        bool is_in_order = kinds < (is_named ? 2 * whose : whose);
        if ((whose & (whose - 1)) != 0 || whose > ACL_OTHER || !is_in_order ||
            acl->entries[i].rights > 7 || (is_named && acl->entries[i].id == NO_ID))
            return -EINVAL;
        kinds |= whose;
    }
    bool is_whole = (kinds & NEEDED) == NEEDED && ((kinds & NAMED) == 0 || (kinds & ACL_MASK) != 0);
    return kinds == 0 || is_whole ? (int64_t)kinds : -EINVAL;
}

/* The entry that says the same as the mode's bits from `shift` on. Before that for others stands
 * the mask; or, where there is none, the entry for the file's group. */
static struct acl_entry *entry_for(const struct attribute *list, unsigned shift)
{
    struct acl *acl = (struct acl *)list->value;
    return &acl->entries[shift == 6 ? 0 : count_of(list->bytes) - 1 - shift / 3];
}

static uint32_t rights_of(const struct attribute *list)
{
    uint32_t rights = 0;
    for (unsigned shift = 0; shift <= 6; shift += 3)
        rights |= (uint32_t)entry_for(list, shift)->rights << shift;
    return rights;
}

static void drop_if_plain(struct inode *inode, const struct attribute *list)
{
    if (count_of(list->bytes) == 3)
        (void)attributes_drop(&inode->xattrs, XATTR_NAME_POSIX_ACL_ACCESS);
}

bool acl_is_name(const char *name)
{
    return strcmp(name, XATTR_NAME_POSIX_ACL_ACCESS) == 0 ||
           strcmp(name, XATTR_NAME_POSIX_ACL_DEFAULT) == 0;
}

int64_t acl_set(struct inode *inode, const char *name, const void *value, size_t bytes)
{
    bool is_own = strcmp(name, XATTR_NAME_POSIX_ACL_ACCESS) == 0;
    int64_t kinds = bytes == 0 ? 0 : check(value, bytes);
    if (kinds <= 0) {
        if (kinds == 0)
            (void)attributes_drop(&inode->xattrs, name);
        return kinds;
    }
    if (!is_own && !S_ISDIR(inode->mode))
        return -EACCES;
    if (!attributes_set(&inode->xattrs, name, value, bytes))
        return -ENOSPC;
    const struct attribute *list = attributes_find(inode->xattrs, name);
    struct acl *acl = (struct acl *)list->value;
    for (size_t i = 0; i < count_of(bytes); i++)
        acl->entries[i].id = (acl->entries[i].whose & NAMED) != 0 ? acl->entries[i].id : NO_ID;
    if (is_own) {
        inode->mode = (inode->mode & ~0777u) | rights_of(list);
        drop_if_plain(inode, list);
    }
    return 0;
}

unsigned acl_drop_invalid(struct inode *inode)
{
    unsigned dropped = 0;
    for (unsigned i = 0; i < 2; i++) {
        const char *name = i == 0 ? XATTR_NAME_POSIX_ACL_ACCESS : XATTR_NAME_POSIX_ACL_DEFAULT;
        const struct attribute *list = attributes_find(inode->xattrs, name);
        if (list != NULL && check((const struct acl *)list->value, list->bytes) <= 0)
            dropped += attributes_drop(&inode->xattrs, name);
    }
    acl_note_mode(inode);
    return dropped;
}

void acl_note_mode(struct inode *inode)
{
    const struct attribute *list = attributes_find(inode->xattrs, XATTR_NAME_POSIX_ACL_ACCESS);
    for (unsigned shift = 0; list != NULL && shift <= 6; shift += 3)
        entry_for(list, shift)->rights = inode->mode >> shift & 7;
}

bool acl_inherit(struct inode *inode, const struct inode *dir)
{
    const struct attribute *list = attributes_find(dir->xattrs, XATTR_NAME_POSIX_ACL_DEFAULT);
    if (list == NULL || S_ISLNK(inode->mode))
        return true;
    if (!attributes_set(&inode->xattrs, XATTR_NAME_POSIX_ACL_ACCESS, list->value, list->bytes) ||
        (S_ISDIR(inode->mode) &&
         !attributes_set(&inode->xattrs, XATTR_NAME_POSIX_ACL_DEFAULT, list->value, list->bytes)))
        return false;
    inode->mode &= ~0777u | rights_of(list);
    acl_note_mode(inode);
    drop_if_plain(inode, list);
    return true;
}

bool acl_decides(const struct inode *inode, const struct credentials *cred, unsigned wanted,
                 bool *allows)
{
    const struct attribute *list = attributes_find(inode->xattrs, XATTR_NAME_POSIX_ACL_ACCESS);
    unsigned mask = inode->mode >> 3 & 7;
    if (list == NULL || mask == 0)
        return false;
    const struct acl *acl = (const struct acl *)list->value;
    bool is_meant = false;
    *allows = false;
    for (size_t i = 0; i < count_of(list->bytes) && !*allows; i++) {
        const struct acl_entry entry = acl->entries[i];
        bool is_user = entry.whose == ACL_USER && entry.id == cred->uids[FILE_SYSTEM];
        bool is_group =
            (entry.whose & (ACL_GROUP_OBJ | ACL_GROUP)) != 0 &&
            credentials_has_group(cred, entry.whose == ACL_GROUP ? entry.id : inode->gid);
        is_meant = is_meant || is_user || is_group;
        *allows = (is_user || is_group) && (wanted & ~(entry.rights & mask)) == 0;
        if (is_user)
            break;
    }
    if (!is_meant)
        *allows = (wanted & ~inode->mode) == 0;
    return true;
}
