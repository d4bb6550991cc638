/* The bounds of this directory, with their reasons. */
#ifndef OBJECTS_LINUX_MISC_LIMITS_H
#define OBJECTS_LINUX_MISC_LIMITS_H

#define TEXT_BYTES_MAX (16u << 20)      /* of one file of /proc: a process with all its regions */
#define RANDOM_PIECE_BYTES (128u << 10) /* that getrandom makes before others run */

#endif
