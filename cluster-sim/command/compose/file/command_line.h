/* Commands as lists of words. Text is split as Docker Compose splits it; nothing is expanded. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_COMMAND_LINE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_COMMAND_LINE_H

#include "cluster-sim/command/compose/file/item.h"

/* Returns an array of strings for a list or a scalar. It is incomplete after an error. */
json_t *command_line_value(const struct item *item);

#endif
