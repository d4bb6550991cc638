/* Parses file system options (`mount -o`). */
#ifndef OBJECTS_LINUX_MOUNTS_OPTIONS_H
#define OBJECTS_LINUX_MOUNTS_OPTIONS_H

#include <stdint.h>

#include "objects/linux/mounts/volume.h"

/* A tmpfs's limits, and the mode and owner of its root. */
struct volume_options {
    uint64_t pages_max, inodes_max;
    uint32_t mode, user, group;
    bool is_new_instance; /* devpts only */
};

/* The default size of a tmpfs: half of the world's memory. */
uint64_t options_usual_pages(void);
/* Parses `text`, modifying it. 0, or -EINVAL: that type has no such option. */
int64_t options_take(char *text, enum volume_type type, struct volume_options *options);
/* Parses a number with an optional k, m, g, ..., or a percentage of a nonzero `whole`. */
bool options_take_amount(const char *text, uint64_t whole, uint64_t *amount);

#endif
