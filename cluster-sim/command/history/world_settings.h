/* `eidolon world isolation` and `eidolon world acknowledge`. Every failure is reported. */
#ifndef EIDOLON_COMMAND_HISTORY_WORLD_SETTINGS_H
#define EIDOLON_COMMAND_HISTORY_WORLD_SETTINGS_H

#include "cluster-sim/command/state/cluster.h"

/* Send a `request` that begins with `set`, with its newline. */
MUST_CHECK enum outcome world_settings_ask(const struct cluster *cluster, const char *what,
                                           const char *request);

/* The objects of this restore point are back, so `status` no longer reports their loss. */
MUST_CHECK enum outcome command_world_note_restored(const struct cluster *cluster, uint64_t number);

#endif
