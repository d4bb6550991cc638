/* An unfinished replacement of the cluster's keys. It is a line of the roster's settings, so that any
 * administrator can resume it:
 *
 *   renew-keys [PREFIX...]     in hexadecimal, the start of each node key that has to be replaced
 *
 * A node that is replaced or removed meanwhile is thereby done. The line goes with the rotation
 * that follows the last of them. */
#ifndef EIDOLON_COMMAND_STATE_REKEY_H
#define EIDOLON_COMMAND_STATE_REKEY_H

#include "crypto/roster.h"

/* Mark the keys of all members. False: the settings have no room; nothing changed. */
MUST_CHECK bool rekey_begin(struct roster_draft *draft);
void rekey_end(struct roster_draft *draft);

bool rekey_is_pending(const struct roster_draft *draft);

/* The members that still have a marked key. */
node_set rekey_nodes(const struct roster_draft *draft);

#endif
