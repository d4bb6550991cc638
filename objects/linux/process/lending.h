/* Threads that compute are lent to the node's other cores (include/abi_cores.h). A lent thread is
 * parked here. Whatever wakes it recalls it, before another thread runs. */
#ifndef OBJECTS_LINUX_PROCESS_LENDING_H
#define OBJECTS_LINUX_PROCESS_LENDING_H

#include <stdint.h>

/* These do not yield. The threads stay on core 0 until the caller does. */
void lending_recall_space(uint64_t root);
void lending_recall_all(void);

#endif
