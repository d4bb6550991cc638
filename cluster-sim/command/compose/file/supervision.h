/* How a service is checked, restarted and stopped. The functions are rows of its table (keys.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_SUPERVISION_H
#define EIDOLON_COMMAND_COMPOSE_FILE_SUPERVISION_H

#include "cluster-sim/command/compose/file/item.h"

json_t *supervision_healthcheck_value(const struct item *item);
json_t *supervision_signal_value(const struct item *item);

void supervision_parse_restart(const struct item *item, json_t *service);
/* That of `deploy`. It replaces what `restart` has set. */
void supervision_parse_restart_policy(const struct item *item, json_t *service);

#endif
