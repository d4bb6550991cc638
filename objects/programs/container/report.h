/* What the command is told, on standard output (include/container_store.h). */
#ifndef OBJECTS_PROGRAMS_CONTAINER_REPORT_H
#define OBJECTS_PROGRAMS_CONTAINER_REPORT_H

#include <stdbool.h>

/* `checks`: each health check runs once. Otherwise, or without one, the health is `-`. */
void report_services(bool checks);
void report_store(void);
/* A file of the store, as it is. */
void report_file(const char *path);

#endif
