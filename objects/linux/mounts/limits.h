/* Bounds of mounts, with their reasons. */
#ifndef OBJECTS_LINUX_MOUNTS_LIMITS_H
#define OBJECTS_LINUX_MOUNTS_LIMITS_H

#define MOUNTS_MAX 1024        /* a chroot has ten; calls that change them look at all */
#define SOURCE_BYTES_MAX 256   /* of what a mount is called, with its zero: it is but shown */
#define OPTIONS_BYTES_MAX 4096 /* of a volume, as Linux has it */

#endif
