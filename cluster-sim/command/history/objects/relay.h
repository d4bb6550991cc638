/* Requests to the relay of object links in a world (include/world/object_links.h). `what` is the
 * command, for messages. Failures are reported. */
#ifndef EIDOLON_COMMAND_OBJECTS_RELAY_H
#define EIDOLON_COMMAND_OBJECTS_RELAY_H

#include <jansson.h>

#include "cluster-sim/command/state/cluster.h"

/* Copies this release's relay into the world. One that runs keeps its code until it restarts. */
MUST_CHECK enum outcome relay_install(const struct cluster *cluster, const char *what);

/* Takes `params`, and replaces standard input. `*result` is untrusted, and valid until the next
 * call; NULL: the world has no relay. NOT_FOUND: no such link. */
MUST_CHECK enum outcome relay_ask(const struct cluster *cluster, const char *what,
                                  const char *method, json_t *params, json_t **result);

/* Revokes the grants of DIR/revoked-grants, which earlier commands wrote. A world needs that only
 * after a rewind from code that kept no access record (objects/world/access/record.h). */
MUST_CHECK enum outcome relay_repeat_revocations(const struct cluster *cluster);

#endif
