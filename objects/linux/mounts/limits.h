/* Bounds of mounts, with their reasons. */
#ifndef OBJECTS_LINUX_MOUNTS_LIMITS_H
#define OBJECTS_LINUX_MOUNTS_LIMITS_H

#define MOUNTS_MAX 1024        /* per namespace: each change scans them all */
#define MOUNTS_ALL_MAX 32768   /* a sandboxed service has about 50, of 200 bytes each */
#define SOURCE_BYTES_MAX 256   /* a mount's source, with the NUL; only displayed */
#define OPTIONS_BYTES_MAX 4096 /* the option string of mount(2), as on Linux */

#endif
