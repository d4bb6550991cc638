/* Bounds of mounts, with their reasons. */
#ifndef OBJECTS_LINUX_MOUNTS_LIMITS_H
#define OBJECTS_LINUX_MOUNTS_LIMITS_H

#define MOUNTS_MAX 1024        /* in a namespace: calls that change them look at all */
#define MOUNTS_ALL_MAX 32768   /* a sandboxed service has about 50, of 200 bytes each */
#define SOURCE_BYTES_MAX 256   /* of what a mount is called, with its zero: it is but shown */
#define OPTIONS_BYTES_MAX 4096 /* of a volume, as Linux has it */

#endif
