/* JSON as a user types and reads it: an integer of any size is a plain number, not {"$int": ...}. */
#ifndef OBJECTS_PROGRAMS_EIDOLON_VALUES_H
#define OBJECTS_PROGRAMS_EIDOLON_VALUES_H

#include "objects/programs/libeidolon/eidolon.h"

/* NULL on failure. */
json_t *value_parse(const char *text, json_error_t *reason);

/* Prints one line to standard output. Sets errno on failure. */
bool value_print(json_t *value);

#endif
