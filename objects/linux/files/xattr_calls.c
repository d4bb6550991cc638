/* System calls for extended attributes. A name's namespace prefix decides the permissions. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <linux/xattr.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/capabilities.h"
#include "objects/linux/process/credentials.h"

static bool begins_with(const char *name, const char *word)
{
    return strncmp(name, word, strlen(word)) == 0;
}

static int64_t check(const struct inode *inode, const char *name, bool writes)
{
    const struct credentials *cred = credentials_current();
    bool has_content = S_ISREG(inode->mode) || S_ISDIR(inode->mode);
    bool is_for_cgroup = volume_of(inode)->type == VOLUME_CGROUPS && !acl_is_name(name);
    if (!volume_is_for_programs(volume_of(inode)) && !is_for_cgroup)
        return -EOPNOTSUPP;
    if (acl_is_name(name))
        return S_ISLNK(inode->mode)                      ? -EOPNOTSUPP
               : writes && !credentials_own_inode(inode) ? -EPERM
                                                         : 0;
    int64_t error = 0;
    if (begins_with(name, XATTR_TRUSTED_PREFIX)) {
        error = credentials_capable(cred, CAP_SYS_ADMIN) ? 0 : writes ? -EPERM : -ENODATA;
    } else if (begins_with(name, XATTR_SECURITY_PREFIX)) {
        int needed = strcmp(name, XATTR_NAME_CAPS) == 0 ? CAP_SETFCAP : CAP_SYS_ADMIN;
        error = !writes || credentials_capable(cred, needed) ? 0 : -EPERM;
    } else if (!begins_with(name, XATTR_USER_PREFIX)) {
        error = -EOPNOTSUPP;
    } else if (!has_content) {
        error = writes ? -EPERM : -ENODATA;
    } else if (writes && S_ISDIR(inode->mode) && (inode->mode & S_ISVTX) != 0 &&
               !credentials_own_inode(inode)) {
        error = -EPERM;
    } else {
        error = credentials_permit(cred, inode, writes ? MAY_WRITE : MAY_READ);
    }
    return error == 0 && strchr(name, '.')[1] == 0 ? -EINVAL : error; /* the first word alone */
}

static int64_t take_name(uint64_t at, char name[NAME_BYTES_MAX + 1])
{
    int64_t bytes = program_take_text(name, at, NAME_BYTES_MAX + 1);
    return bytes == 0 || bytes == -ENAMETOOLONG ? -ERANGE : bytes < 0 ? bytes : 0;
}

static void changed(struct inode *inode)
{
    inode->ctime_ns = inode_now_ns();
    inotify_notify(inode, IN_ATTRIB | FILE_ITSELF);
}

static int64_t set_list(struct inode *inode, const char *name, const void *value, size_t bytes)
{
    const struct credentials *cred = credentials_current();
    int64_t error = acl_set(inode, name, value, bytes);
    if (error != 0)
        return error;
    if (bytes > 0 && strcmp(name, XATTR_NAME_POSIX_ACL_ACCESS) == 0 &&
        !credentials_has_group(cred, inode->gid) && !credentials_capable(cred, CAP_FSETID))
        inode->mode &= ~(uint32_t)S_ISGID;
    changed(inode);
    return 0;
}

static int64_t set(struct inode *inode, const char *name, const void *value, size_t bytes,
                   int flags)
{
    int64_t error = check(inode, name, true);
    if (error != 0)
        return error;
    const struct attribute *before = attributes_find(inode->xattrs, name);
    size_t others =
        attributes_bytes(inode->xattrs) - (before == NULL ? 0 : strlen(name) + 1 + before->bytes);
    if (others + strlen(name) + 1 + bytes > ATTRIBUTES_BYTES_MAX)
        return -ENOSPC;
    if (strcmp(name, XATTR_NAME_CAPS) == 0 && bytes > 0 && !capabilities_fit_file(value, bytes))
        return -EINVAL;
    if (acl_is_name(name))
        return set_list(inode, name, value, bytes);
    if (before != NULL ? (flags & XATTR_CREATE) != 0 : (flags & XATTR_REPLACE) != 0)
        return before != NULL ? -EEXIST : -ENODATA;
    if (!attributes_set(&inode->xattrs, name, value, bytes))
        return -ENOSPC;
    changed(inode);
    return 0;
}

static int64_t get(const struct inode *inode, const char *name, uint64_t to, size_t room)
{
    int64_t error = check(inode, name, false);
    const struct attribute *attribute = attributes_find(inode->xattrs, name);
    if (error != 0 || attribute == NULL)
        return error != 0 ? error : -ENODATA;
    if (room != 0 && room < attribute->bytes)
        return -ERANGE;
    if (room != 0 && !program_give(to, attribute->value, attribute->bytes))
        return -EFAULT;
    return (int64_t)attribute->bytes;
}

/* Names with a zero behind each. Some are for those who may read them. */
static int64_t list(const struct inode *inode, uint64_t to, size_t room)
{
    size_t filled = 0;
    bool sees_all = credentials_capable(credentials_current(), CAP_SYS_ADMIN);
    for (const struct attribute *attribute = inode->xattrs; attribute != NULL;
         attribute = attribute->next) {
        size_t bytes = strlen(attribute->name) + 1;
        if (!sees_all && begins_with(attribute->name, XATTR_TRUSTED_PREFIX))
            continue;
        if (room != 0 && bytes > room - filled)
            return -ERANGE;
        if (room != 0 && !program_give(to + filled, attribute->name, bytes))
            return -EFAULT;
        filled += bytes;
    }
    return (int64_t)filled;
}

static int64_t drop(struct inode *inode, const char *name)
{
    int64_t error = check(inode, name, true);
    if (error != 0)
        return error;
    if (!attributes_drop(&inode->xattrs, name) && !acl_is_name(name))
        return -ENODATA;
    changed(inode);
    return 0;
}

/* --- Calls: of a path, of a link itself, of an open file ---------------------------------------- */

static int64_t find_path(uint64_t path, bool follow, struct path *location)
{
    struct path_lookup lookup;
    int64_t error = path_find(AT_FDCWD, path, follow, &lookup);
    *location = error == 0 ? lookup_location(&lookup) : (struct path){0};
    return error;
}

static int64_t find_file(int fd, struct path *location)
{
    *location = (struct path){0};
    return file_location(file_of(fd), location);
}

/* `found`: the result of the path lookup. */
static int64_t set_of(int64_t found, struct path location, uint64_t at, uint64_t from, size_t bytes,
                      int flags)
{
    char name[NAME_BYTES_MAX + 1];
    if ((flags & ~(XATTR_CREATE | XATTR_REPLACE)) != 0)
        return -EINVAL;
    int64_t error = take_name(at, name);
    if (error != 0 || bytes > ATTRIBUTE_BYTES_MAX)
        return error != 0 ? error : -E2BIG;
    void *value = task_scratch(bytes + 1);
    if (value == NULL || !program_take(value, from, bytes))
        return value == NULL ? -ENOMEM : -EFAULT;
    error = found != 0 ? found : mount_may_write(location.mount);
    return error != 0 ? error : set(location.inode, name, value, bytes, flags);
}

static int64_t get_of(int64_t error, struct path location, uint64_t at, uint64_t to, size_t room)
{
    char name[NAME_BYTES_MAX + 1];
    error = error == 0 ? take_name(at, name) : error;
    return error != 0 ? error : get(location.inode, name, to, room);
}

static int64_t drop_of(int64_t error, struct path location, uint64_t at)
{
    char name[NAME_BYTES_MAX + 1];
    error = error == 0 ? take_name(at, name) : error;
    error = error == 0 ? mount_may_write(location.mount) : error;
    return error != 0 ? error : drop(location.inode, name);
}

int64_t linux_setxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct path location;
    int64_t error = find_path(path, true, &location);
    return set_of(error, location, name, value, bytes, flags);
}

int64_t linux_lsetxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct path location;
    int64_t error = find_path(path, false, &location);
    return set_of(error, location, name, value, bytes, flags);
}

int64_t linux_fsetxattr(int number, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct path location;
    int64_t error = find_file(number, &location);
    return set_of(error, location, name, value, bytes, flags);
}

int64_t linux_getxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_path(path, true, &location);
    return get_of(error, location, name, to, bytes);
}

int64_t linux_lgetxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_path(path, false, &location);
    return get_of(error, location, name, to, bytes);
}

int64_t linux_fgetxattr(int number, uint64_t name, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_file(number, &location);
    return get_of(error, location, name, to, bytes);
}

int64_t linux_listxattr(uint64_t path, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_path(path, true, &location);
    return error != 0 ? error : list(location.inode, to, bytes);
}

int64_t linux_llistxattr(uint64_t path, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_path(path, false, &location);
    return error != 0 ? error : list(location.inode, to, bytes);
}

int64_t linux_flistxattr(int number, uint64_t to, size_t bytes)
{
    struct path location;
    int64_t error = find_file(number, &location);
    return error != 0 ? error : list(location.inode, to, bytes);
}

int64_t linux_removexattr(uint64_t path, uint64_t name)
{
    struct path location;
    int64_t error = find_path(path, true, &location);
    return drop_of(error, location, name);
}

int64_t linux_lremovexattr(uint64_t path, uint64_t name)
{
    struct path location;
    int64_t error = find_path(path, false, &location);
    return drop_of(error, location, name);
}

int64_t linux_fremovexattr(int number, uint64_t name)
{
    struct path location;
    int64_t error = find_file(number, &location);
    return drop_of(error, location, name);
}
