/* The bounds of this directory, with their reasons. */
#ifndef OBJECTS_LINUX_LIB_LIMITS_H
#define OBJECTS_LINUX_LIB_LIMITS_H

#define TEXT_BYTES_MAX (16u << 20)      /* of one file of /proc: a process with all its regions */
#define RANDOM_PIECE_BYTES (128u << 10) /* that getrandom makes before others run */

/* The kernel log takes 32 KiB. Its messages are rare: a process was killed, a call is absent. */
#define KMSG_RECORDS 128
#define KMSG_TEXT_BYTES 244
#define KMSG_WRITE_BYTES_MAX 992 /* as on Linux */

#endif
