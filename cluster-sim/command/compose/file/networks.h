/* Networks, host names and name servers. The functions are rows of tables (keys.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_NETWORKS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_NETWORKS_H

#include "cluster-sim/command/compose/file/item.h"

json_t *networks_uts_name_value(const struct item *item);
json_t *networks_server_value(const struct item *item);
json_t *networks_extra_host_value(const struct item *item);

void networks_parse_alias(const struct item *item, json_t *service);
/* An entry of a service's `networks`, and one of the top-level `networks`. */
void networks_parse_entry(const struct item *item, json_t *service);
void networks_parse_definition(const struct item *item, json_t *project);
/* Reads `network_mode`, and adds the default network. Call it after all other keys. */
void networks_finish(const struct item *definition, json_t *service);

#endif
