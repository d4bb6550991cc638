#include "objects/linux/sockets/unix_objects.h"

#include <linux/capability.h>
#include <linux/stat.h>
#include <stdio.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/sockets/unix.h"

enum { ABSTRACT_NAME_FIRST = UNIX_PATH_FIRST + 1 };

static bool is_object(const struct path_lookup *lookup)
{
    if (lookup->inode != NULL)
        return S_ISSOCK(lookup->inode->mode) && lookup->inode->rdev == OBJECT_SOCKET_DEVICE;
    return lookup->dir != NULL &&
           attributes_find(lookup->dir->xattrs, OBJECTS_UNLISTED_ATTRIBUTE) != NULL &&
           credentials_capable(credentials_current(), CAP_DAC_OVERRIDE);
}

struct end *unix_object_listener(const struct path_lookup *lookup, struct address *name)
{
    struct path_lookup listener;
    if (!is_object(lookup) || tree_find(tree_root(), OBJECTS_LISTENER, false, &listener) != 0 ||
        listener.inode == NULL || !S_ISSOCK(listener.inode->mode))
        return NULL;
    *name = (struct address){.family = AF_UNIX};
    char *text = (char *)name->data + ABSTRACT_NAME_FIRST;
    const size_t room = ADDRESS_UNIX_BYTES_MAX - ABSTRACT_NAME_FIRST;
    const int bytes = lookup->inode != NULL
                          ? snprintf(text, room, "%lu", lookup->inode->ino)
                          : snprintf(text, room, "%lu/%s", lookup->dir->ino, lookup->name);
    name->bytes = ABSTRACT_NAME_FIRST + (uint32_t)bytes;
    return (size_t)bytes < room ? listener.inode->bound : NULL;
}
