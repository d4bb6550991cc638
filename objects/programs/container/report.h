/* Reports for the `eidolon` command, on standard output (include/world/container_store.h). */
#ifndef OBJECTS_PROGRAMS_CONTAINER_REPORT_H
#define OBJECTS_PROGRAMS_CONTAINER_REPORT_H

#include <stdbool.h>
#include <stddef.h>

/* `checks`: each health check runs once. Otherwise, or without one, the health is `-`. */
void report_services(bool checks);
void report_store(void);
/* Prints up to `bytes_max` of a file in the store. */
void report_file(const char *path, size_t bytes_max);

#endif
