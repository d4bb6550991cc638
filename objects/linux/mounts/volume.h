/* Volumes (Linux's super_block): inode trees with a device number and optional limits.
 *
 * The first has the root file system and all anonymous inodes; these have a NULL `volume` and are
 * not counted. One volume of each type is permanent. Any other loses its files with its last mount,
 * and is freed with its last inode. */
#ifndef OBJECTS_LINUX_MOUNTS_VOLUME_H
#define OBJECTS_LINUX_MOUNTS_VOLUME_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct pid_namespace;

enum volume_type {
    VOLUME_MEMORY,
    VOLUME_PROC,
    VOLUME_DEVICES,
    VOLUME_SYSTEM,
    VOLUME_TERMINALS,
    VOLUME_QUEUES,
    VOLUME_TYPES, /* those above are made at first boot, the others on first use */
    VOLUME_CGROUPS = VOLUME_TYPES
};

#define VOLUME_TYPES_ALL (VOLUME_CGROUPS + 1)

struct volume {
    enum volume_type type;
    uint32_t number; /* st_dev */
    struct inode *root;
    uint32_t mounts;
    bool read_only;
    uint64_t pages, inodes;
    uint64_t pages_max, inodes_max; /* 0: limited only by memory */
    struct inode *pid_namespace;    /* procfs only; referenced. NULL: the initial one */
    struct volume *next, **link;    /* list of tmpfs and devtmpfs, from the first volume */
    uint64_t reserved[1];
};

/* Creates the permanent volumes. `root` is the root directory of the first. */
void volumes_init(struct inode *root);
/* The permanent volume of that type; for VOLUME_MEMORY, the first volume. */
struct volume *volume_of_type(enum volume_type type);
struct volume *volume_of(const struct inode *inode);
/* The PID namespace that this inode's procfs shows. */
const struct pid_namespace *volume_pid_namespace(const struct inode *inode);
/* The name for `mount -t`. */
const char *volume_type_name(enum volume_type type);
/* Whether programs may create files there, and not only the Linux layer. */
bool volume_is_for_programs(const struct volume *volume);

/* An empty tmpfs without bounds, which the caller mounts or clears. NULL: there is no memory. */
struct volume *volume_new(void);
/* As volume_new, for another type. The caller adds the files. */
struct volume *volume_new_of_type(enum volume_type type);
/* Adds a tmpfs or devtmpfs to the list of `next`, unless it is there. Ignores other types. */
void volume_enlist(struct volume *volume);
/* Call after the last unmount: deletes all files, unless the volume is permanent. */
void volume_clear(struct volume *volume);

/* Charges a new inode and its pages to the volume of `dir`. */
void volume_join(struct inode *inode, const struct inode *dir);
/* Uncharges an inode, which has no pages left. */
void volume_leave(struct inode *inode);
/* Whether the volume has reached its limit. NULL is the first volume, which has none. */
bool volume_lacks_pages(const struct volume *volume);
bool volume_lacks_inodes(const struct volume *volume);

struct table_use table_use_file_systems(void);

#endif
