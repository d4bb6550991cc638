/* Extended attributes as programs set and read them. The first word of a name says who may. */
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
#include "objects/linux/process/identity.h"

static bool begins_with(const char *name, const char *word)
{
    return strncmp(name, word, strlen(word)) == 0;
}

static int64_t check(const struct node *node, const char *name, bool writes)
{
    const struct identity *identity = identity_current();
    bool has_content = S_ISREG(node->mode) || S_ISDIR(node->mode);
    bool is_for_cgroup = volume_of(node)->type == VOLUME_CGROUPS && !acl_is_name(name);
    if (!volume_is_for_programs(volume_of(node)) && !is_for_cgroup)
        return -EOPNOTSUPP;
    if (acl_is_name(name))
        return S_ISLNK(node->mode) ? -EOPNOTSUPP : writes && !identity_owns(node) ? -EPERM : 0;
    int64_t error = 0;
    if (begins_with(name, XATTR_TRUSTED_PREFIX)) {
        error = identity_can(identity, CAP_SYS_ADMIN) ? 0 : writes ? -EPERM : -ENODATA;
    } else if (begins_with(name, XATTR_SECURITY_PREFIX)) {
        int needed = strcmp(name, XATTR_NAME_CAPS) == 0 ? CAP_SETFCAP : CAP_SYS_ADMIN;
        error = !writes || identity_can(identity, needed) ? 0 : -EPERM;
    } else if (!begins_with(name, XATTR_USER_PREFIX)) {
        error = -EOPNOTSUPP;
    } else if (!has_content) {
        error = writes ? -EPERM : -ENODATA;
    } else if (writes && S_ISDIR(node->mode) && (node->mode & S_ISVTX) != 0 &&
               !identity_owns(node)) {
        error = -EPERM;
    } else {
        error = identity_may(identity, node, writes ? MAY_WRITE : MAY_READ);
    }
    return error == 0 && strchr(name, '.')[1] == 0 ? -EINVAL : error; /* the first word alone */
}

static int64_t take_name(uint64_t at, char name[NAME_BYTES_MAX + 1])
{
    int64_t bytes = program_take_text(name, at, NAME_BYTES_MAX + 1);
    return bytes == 0 || bytes == -ENAMETOOLONG ? -ERANGE : bytes < 0 ? bytes : 0;
}

static void changed(struct node *node)
{
    node->state_ns = node_now_ns();
    inotify_notify(node, IN_ATTRIB | FILE_ITSELF);
}

static int64_t set_list(struct node *node, const char *name, const void *value, size_t bytes)
{
    const struct identity *identity = identity_current();
    int64_t error = acl_set(node, name, value, bytes);
    if (error != 0)
        return error;
    if (bytes > 0 && strcmp(name, XATTR_NAME_POSIX_ACL_ACCESS) == 0 &&
        !identity_has_group(identity, node->group) && !identity_can(identity, CAP_FSETID))
        node->mode &= ~(uint32_t)S_ISGID;
    changed(node);
    return 0;
}

static int64_t set(struct node *node, const char *name, const void *value, size_t bytes, int flags)
{
    int64_t error = check(node, name, true);
    if (error != 0)
        return error;
    const struct attribute *before = attributes_find(node->attributes, name);
    size_t others = attributes_bytes(node->attributes) -
                    (before == NULL ? 0 : strlen(name) + 1 + before->bytes);
    if (others + strlen(name) + 1 + bytes > ATTRIBUTES_BYTES_MAX)
        return -ENOSPC;
    if (strcmp(name, XATTR_NAME_CAPS) == 0 && bytes > 0 && !capabilities_fit_file(value, bytes))
        return -EINVAL;
    if (acl_is_name(name))
        return set_list(node, name, value, bytes);
    if (before != NULL ? (flags & XATTR_CREATE) != 0 : (flags & XATTR_REPLACE) != 0)
        return before != NULL ? -EEXIST : -ENODATA;
    if (!attributes_set(&node->attributes, name, value, bytes))
        return -ENOSPC;
    changed(node);
    return 0;
}

static int64_t get(const struct node *node, const char *name, uint64_t to, size_t room)
{
    int64_t error = check(node, name, false);
    const struct attribute *attribute = attributes_find(node->attributes, name);
    if (error != 0 || attribute == NULL)
        return error != 0 ? error : -ENODATA;
    if (room != 0 && room < attribute->bytes)
        return -ERANGE;
    if (room != 0 && !program_give(to, attribute->value, attribute->bytes))
        return -EFAULT;
    return (int64_t)attribute->bytes;
}

/* Names with a zero behind each. Some are for those who may read them. */
static int64_t list(const struct node *node, uint64_t to, size_t room)
{
    size_t filled = 0;
    bool sees_all = identity_can(identity_current(), CAP_SYS_ADMIN);
    for (const struct attribute *attribute = node->attributes; attribute != NULL;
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

static int64_t drop(struct node *node, const char *name)
{
    int64_t error = check(node, name, true);
    if (error != 0)
        return error;
    if (!attributes_drop(&node->attributes, name) && !acl_is_name(name))
        return -ENODATA;
    changed(node);
    return 0;
}

/* --- Calls: of a path, of a link itself, of an open file ---------------------------------------- */

static int64_t find_path(uint64_t path, bool follow, struct spot *spot)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, follow, &place);
    *spot = error == 0 ? place_spot(&place) : (struct spot){0};
    return error;
}

static int64_t find_file(int number, struct spot *spot)
{
    *spot = (struct spot){0};
    return file_spot(file_of(number), spot);
}

/* `found`: the error of finding the node. */
static int64_t set_of(int64_t found, struct spot spot, uint64_t at, uint64_t from, size_t bytes,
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
    error = found != 0 ? found : mount_may_write(spot.mount);
    return error != 0 ? error : set(spot.node, name, value, bytes, flags);
}

static int64_t get_of(int64_t error, struct spot spot, uint64_t at, uint64_t to, size_t room)
{
    char name[NAME_BYTES_MAX + 1];
    error = error == 0 ? take_name(at, name) : error;
    return error != 0 ? error : get(spot.node, name, to, room);
}

static int64_t drop_of(int64_t error, struct spot spot, uint64_t at)
{
    char name[NAME_BYTES_MAX + 1];
    error = error == 0 ? take_name(at, name) : error;
    error = error == 0 ? mount_may_write(spot.mount) : error;
    return error != 0 ? error : drop(spot.node, name);
}

int64_t linux_setxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct spot spot;
    int64_t error = find_path(path, true, &spot);
    return set_of(error, spot, name, value, bytes, flags);
}

int64_t linux_lsetxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct spot spot;
    int64_t error = find_path(path, false, &spot);
    return set_of(error, spot, name, value, bytes, flags);
}

int64_t linux_fsetxattr(int number, uint64_t name, uint64_t value, size_t bytes, int flags)
{
    struct spot spot;
    int64_t error = find_file(number, &spot);
    return set_of(error, spot, name, value, bytes, flags);
}

int64_t linux_getxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_path(path, true, &spot);
    return get_of(error, spot, name, to, bytes);
}

int64_t linux_lgetxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_path(path, false, &spot);
    return get_of(error, spot, name, to, bytes);
}

int64_t linux_fgetxattr(int number, uint64_t name, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_file(number, &spot);
    return get_of(error, spot, name, to, bytes);
}

int64_t linux_listxattr(uint64_t path, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_path(path, true, &spot);
    return error != 0 ? error : list(spot.node, to, bytes);
}

int64_t linux_llistxattr(uint64_t path, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_path(path, false, &spot);
    return error != 0 ? error : list(spot.node, to, bytes);
}

int64_t linux_flistxattr(int number, uint64_t to, size_t bytes)
{
    struct spot spot;
    int64_t error = find_file(number, &spot);
    return error != 0 ? error : list(spot.node, to, bytes);
}

int64_t linux_removexattr(uint64_t path, uint64_t name)
{
    struct spot spot;
    int64_t error = find_path(path, true, &spot);
    return drop_of(error, spot, name);
}

int64_t linux_lremovexattr(uint64_t path, uint64_t name)
{
    struct spot spot;
    int64_t error = find_path(path, false, &spot);
    return drop_of(error, spot, name);
}

int64_t linux_fremovexattr(int number, uint64_t name)
{
    struct spot spot;
    int64_t error = find_file(number, &spot);
    return drop_of(error, spot, name);
}
