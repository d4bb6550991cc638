/* Whether a Compose file belongs to a project that a world knows. It does no I/O.
 *
 * An identity is {name, is_named, directory, file, services: {SERVICE: IMAGE}}; the first four are
 * as in compose/file/project.h. A project of a release before 0.9.0 has only `services`. */
#ifndef EIDOLON_COMMAND_COMPOSE_IDENTITY_H
#define EIDOLON_COMMAND_COMPOSE_IDENTITY_H

#include <jansson.h>
#include <stdbool.h>

/* Of a project as compose/file/project.h has it; also has its `inactive`. The caller frees it. */
json_t *identity_of(json_t *project);

/* The first rule that applies decides:
 *
 * 1. If either name is explicit and the names differ, they are two projects.
 * 2. They are one if the file states the known name,
 * 3. or if the directory is the same, and so is the file or one service's name,
 * 4. or if services and image names are the same. Tags and digests do not count. If the names are
 *    equal or one is unknown, services may also have been added, or else removed. */
bool identity_matches(json_t *known, json_t *file);

#endif
