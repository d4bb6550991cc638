/* How full a table with a limit is, for /proc/slabinfo. Its owner has a function table_use_NAME. */
#ifndef OBJECTS_LINUX_LIB_TABLE_USE_H
#define OBJECTS_LINUX_LIB_TABLE_USE_H

#include <stdint.h>

struct table_use {
    uint64_t used, limit;
};

#endif
