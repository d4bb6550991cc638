/* One form for the keys of a service that can be written in several, so that they can be merged.
 *
 *   environment, sysctls, depends_on, networks         mappings
 *   dns, dns_search, env_file, tmpfs, extra_hosts      lists */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_FORMS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_FORMS_H

#include "cluster-sim/command/compose/file/item.h"

void forms_normalize(struct item *service);

#endif
