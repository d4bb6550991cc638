/* The table of long lists of supplementary groups. credentials.h reads them. */
#ifndef OBJECTS_LINUX_PROCESS_GROUP_LISTS_H
#define OBJECTS_LINUX_PROCESS_GROUP_LISTS_H

#include <stdint.h>

/* Frees the lists that no task or process has. Returns a free slot. */
uint32_t group_lists_free_unused(void);

#endif
