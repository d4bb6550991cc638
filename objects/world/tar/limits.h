/* Bounds of a system's archive, each with its reason. */
#ifndef OBJECTS_WORLD_TAR_LIMITS_H
#define OBJECTS_WORLD_TAR_LIMITS_H

#define TAR_TEXT_BYTES_MAX (1u << 20) /* pax records of a member, with any sparse map */
#define TAR_EXTENTS_MAX 65536u        /* per sparse file: 1 GiB with a hole every 16 KiB */
#define TAR_LINES_MAX 20 /* skipped members that are logged; the rest are only counted */

#endif
