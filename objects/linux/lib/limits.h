/* The bounds of this directory, with their reasons. */
#ifndef OBJECTS_LINUX_LIB_LIMITS_H
#define OBJECTS_LINUX_LIB_LIMITS_H

#define TEXT_BYTES_MAX (16u << 20) /* per /proc file: fits all mappings of a process */

#endif
