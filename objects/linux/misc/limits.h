/* The bound of text.h, with its reason. */
#ifndef OBJECTS_LINUX_MISC_LIMITS_H
#define OBJECTS_LINUX_MISC_LIMITS_H

#define TEXT_BYTES_MAX (16u << 20) /* of one file of /proc: a process with all its regions */

#endif
