/* Shorthands for eidolon_fail. All return false. */
#ifndef OBJECTS_LIBEIDOLON_ERROR_H
#define OBJECTS_LIBEIDOLON_ERROR_H

#include "objects/programs/libeidolon/eidolon.h"

#define FAIL(error, ...) (eidolon_fail(error, __VA_ARGS__), false)
#define FAIL_MEMORY(error) FAIL(error, EIDOLON_LIMIT, "out of memory")
#define FAIL_ERRNO(error, action, path) (error_from_errno(error, action, path), false)

/* "cannot ACTION PATH: REASON", with the code that fits errno. */
void error_from_errno(struct eidolon_error *error, const char *action, const char *path);

#endif
