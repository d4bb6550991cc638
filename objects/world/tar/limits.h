/* Bounds of a system's archive, each with its reason. */
#ifndef OBJECTS_WORLD_TAR_LIMITS_H
#define OBJECTS_WORLD_TAR_LIMITS_H

#define TAR_TEXT_BYTES_MAX (1u << 20) /* records of one member; a file's map may stand there, too */
#define TAR_EXTENTS_MAX 65536u        /* of a file with holes: a gigabyte with one in each 16 KB */
#define TAR_LINES_MAX 20              /* in the log, of what was left out; then it is but counted */

#endif
