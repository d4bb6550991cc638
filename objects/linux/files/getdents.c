/* Directory listing (getdents(2)). */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"

/* One entry, as getdents64 has it and as getdents has it: there the kind stands in the last byte. */
struct listed {
    uint64_t number, next;
    uint16_t bytes;
    union {
        struct {
            uint8_t type;
            char name[NAME_BYTES_MAX + 1];
        } __attribute__((packed)) new;
        struct {
            char name[NAME_BYTES_MAX + 1];
            uint8_t type; /* room for it, behind a name of any length */
        } __attribute__((packed)) old;
    };
    uint8_t padding[7];
} __attribute__((packed));

/* Where a program gets its list. */
struct list {
    uint64_t at;
    size_t room, filled;
    bool old;
    int64_t error; /* why there was no more: 0, or that there is no room, or no memory */
};

/* `next` is d_off: the offset of the following entry. */
static bool put(struct list *list, const struct inode *inode, const char *name, uint64_t next)
{
    struct listed listed = {.number = inode->ino, .next = next};
    size_t name_bytes = strlen(name) + 1;
    size_t head = offsetof(struct listed, old) + 1 + name_bytes, bytes = (head + 7) & ~(size_t)7;
    uint8_t type = (uint8_t)(inode->mode >> 12 & 15);
    listed.bytes = (uint16_t)bytes;
    memcpy(list->old ? listed.old.name : listed.new.name, name, name_bytes);
    if (list->old)
        ((uint8_t *)&listed)[bytes - 1] = type;
    else
        listed.new.type = type;
    if (bytes > list->room - list->filled)
        list->error = -EINVAL;
    else if (!program_give(list->at + list->filled, &listed, bytes))
        list->error = -EFAULT;
    else
        list->filled += bytes;
    return list->error == 0;
}

/* The offsets before the first dentry's number belong to `.` and `..`. */
static void put_all(struct list *list, struct file *file)
{
    struct inode *dir = file->inode;
    while (file->position < 2) {
        bool own = file->position == 0;
        if (!put(list, own ? dir : dir->parent, own ? "." : "..", file->position + 1))
            return;
        file->position++;
    }
    for (struct dentry *dentry = directory_after(dir, file->position); dentry != NULL;
         dentry = dentry->next) {
        if (!dentry->hidden && !put(list, dentry->inode, dentry->name, dentry->number))
            return;
        file->position = dentry->number;
        dir->listed = dentry;
    }
}

static int64_t list_directory(int fd, uint64_t at, unsigned bytes, bool old)
{
    struct file *file = file_of(fd);
    if (file == NULL || file->inode == NULL || !S_ISDIR(file->inode->mode))
        return file == NULL ? -EBADF : -ENOTDIR;
    struct inode *dir = file->inode;
    if ((int)bytes < 0)
        return -EINVAL;
    if (dir->nlink == 0 || (dir->owner != 0 && process_of(dir->owner) == NULL))
        return -ENOENT;
    if (inode_operations_of(dir)->list != NULL)
        inode_operations_of(dir)->list(dir);
    bytes = bytes < LISTED_BYTES_MAX ? bytes : LISTED_BYTES_MAX;
    struct list list = {.at = at, .room = bytes, .old = old};
    put_all(&list, file);
    inode_note_access(dir);
    inotify_notify(dir, IN_ACCESS);
    return list.filled == 0 ? list.error : (int64_t)list.filled;
}

int64_t linux_getdents64(int number, uint64_t at, unsigned bytes)
{
    return list_directory(number, at, bytes, false);
}

int64_t linux_getdents(int number, uint64_t at, unsigned bytes)
{
    return list_directory(number, at, bytes, true);
}
