/* Options of volumes, as `mount -o` has them. */
#ifndef OBJECTS_LINUX_MOUNTS_OPTIONS_H
#define OBJECTS_LINUX_MOUNTS_OPTIONS_H

#include <stdint.h>

#include "objects/linux/mounts/volume.h"

/* Of a tmpfs: its bounds, and the rights and owners of its root. */
struct volume_options {
    uint64_t pages_max, inodes_max;
    uint32_t mode, user, group;
    bool is_new_instance; /* of devpts */
};

/* The default size of a tmpfs: half of the world's memory. */
uint64_t options_usual_pages(void);
/* Parses `text`, modifying it. 0, or -EINVAL: that type has no such option. */
int64_t options_take(char *text, enum volume_type type, struct volume_options *options);
/* A number, perhaps with k, m, g and so on behind it; or a percentage of `whole`, unless that is 0.
 * False: it is none. */
bool options_take_amount(const char *text, uint64_t whole, uint64_t *amount);

#endif
