/* The bounds of this directory, each with its reason. */
#ifndef OBJECTS_PROGRAMS_COMMON_LIMITS_H
#define OBJECTS_PROGRAMS_COMMON_LIMITS_H

#define POOL_BYTES (16u << 20) /* the arena of one run; untouched pages cost nothing */
#define MESSAGE_BYTES_MAX 8192 /* has room for a health check's output */
#define LINKS_MAX 40           /* symlinks followed to a mount point, as on Linux */

/* A Compose file's durations assume real processors. */
#define EMULATION_FACTOR 10
#define EMULATION_EXTRA_MS_MAX \
    120000 /* a database's first start fits; a failure still shows soon */

#endif
