/* Follows the node's committed roster.
 *
 * 1. A later roster decides at once who is admitted, even if the disk is silent.
 * 2. It is then stored with the settings, so it outlives the node's store.
 * 3. A removed node is stopped. One with a new identity reboots once that is stored. */
#ifndef EIDOLON_REPLICATE_AGENT_ROSTER_H
#define EIDOLON_REPLICATE_AGENT_ROSTER_H

#include "replicate/agent/request.h"

/* After the settings are loaded, while `booted` is the loader's module. `trailer` may be NULL. */
void builtin_roster_start(struct builtin_agent *agent, const void *trailer);

/* After each change of the settings. */
void builtin_roster_update(struct builtin_agent *agent);

uint64_t builtin_roster_poll(struct builtin_agent *agent);

/* Store the draft of the settings with the newest roster, act on it (3), and reply. */
builtin_step builtin_roster_save;

/* `agent roster`, and the queued `keep` and `propose`. */
builtin_step builtin_roster_get, builtin_roster_keep, builtin_roster_propose;

#endif
