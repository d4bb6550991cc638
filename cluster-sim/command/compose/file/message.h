/* Notices and errors about an item, as "FILE:LINE: services.web.ports: sentence". Each is one line
 * without control characters, and is recorded once. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_MESSAGE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_MESSAGE_H

#include "cluster-sim/command/compose/file/item.h"

__attribute__((format(printf, 2, 3))) void item_notice(const struct item *item, const char *format,
                                                       ...);
__attribute__((format(printf, 2, 3))) void item_error(const struct item *item, const char *format,
                                                      ...);
/* An error that also stops the reader. */
__attribute__((format(printf, 2, 3))) void item_stop(const struct item *item, const char *format,
                                                     ...);

/* Returns "FILE:LINE". */
json_t *item_at(const struct item *item);

#endif
