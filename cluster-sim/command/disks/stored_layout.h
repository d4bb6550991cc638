/* Where a Linux world keeps its file tree: addresses of variables, and offsets in structures. They
 * are the same in all state forms (objects/world/update/forms/layout). */
#ifndef EIDOLON_COMMAND_DISKS_STORED_LAYOUT_H
#define EIDOLON_COMMAND_DISKS_STORED_LAYOUT_H

enum {
    STORED_ROOT = 0x104032a0,         /* files/tree.c root */
    STORED_FIRST_MOUNT = 0x104bef80,  /* mounts/mount.c first_mount */
    STORED_ARRIVAL = 0x107429a0,      /* boot/arrival.c arrival */
    STORED_SYSTEM_STATE = 0x126f4a18, /* boot/system.c rootfs_state */
    STORED_PYTHON = 0x126f4af0,       /* python/jobs.c python; NULL until that first starts */
};

enum {
    INODE_MODE = 0,
    INODE_UID = 4,
    INODE_GID = 8,
    INODE_RDEV = 12,
    INODE_NLINK = 24,
    INODE_SIZE = 32,
    INODE_MTIME = 40,
    INODE_ATIME = 48,
    INODE_PAGES_ROOT = 64,
    INODE_PAGES_COUNT = 72,
    INODE_PAGES_LEVELS = 80,
    INODE_MAY_HAVE_CLONES = 84,
    INODE_TARGET = 88,
    INODE_NAMES = 96,
    INODE_XATTRS = 120,
    INODE_FIRST = 144,
    INODE_LAST = 152,
    INODE_INDEX = 160,
    INODE_ENTRY_COUNT = 192,
    INODE_GENERATOR = 216,
    INODE_VOLUME = 232,
    INODE_MOUNTS = 240,
    INODE_BYTES = 296,
};

/* An entry begins with its links to other entries: two of the list, and two of the index. */
enum { DENTRY_LINK_COUNT = 4, DENTRY_BELOW = 16, DENTRY_DIRECTORY = 40, DENTRY_INODE = 48 };
enum { DENTRY_NUMBER = 56, DENTRY_HASH = 64, DENTRY_NAME = 69 };
enum { XATTR_NEXT = 0, XATTR_SIZE = 8, XATTR_VALUE = 16, XATTR_NAME = 24 };
enum { MOUNT_NEXT_HERE = 8, MOUNT_PARENT = 24, MOUNT_POINT = 32, MOUNT_ROOT = 40 };
enum { ARRIVAL_STAGE = 0, ARRIVAL_HAS_MAIN = 4, ARRIVAL_PORTS = 24, ARRIVAL_PORTS_BYTES = 256 };
enum { SYSTEM_STATE_THERE = 2 };

#endif
