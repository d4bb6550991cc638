/* A container's own log (include/world/container_store.h), which its supervisor writes. Unlike the
 * unit's log, it has times, is the same under either service manager, and ends with the
 * container. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_OUTPUT_H
#define OBJECTS_PROGRAMS_CONTAINER_OUTPUT_H

#include <time.h>

#include "objects/programs/container/spec.h"

/* A line's time and a space. Times compare as text. */
#define OUTPUT_STAMP_BYTES (sizeof "2026-01-31T12:00:00.123456789Z " - 1)

/* In the pool. */
const char *output_stamp(struct timespec time);

/* These never fail: what a full world cannot take is dropped. */
void output_begin(const struct spec *spec);
void output_add(const char *text, size_t bytes);
/* Completes an unfinished line. */
void output_end_line(void);

void output_remove(const struct spec *spec);

#endif
