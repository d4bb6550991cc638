/* Holds the calls and alarms of the world's Python between two turns, so that a snapshot has no
 * method half done (pause.py). Threads and prompts take no turn, and run on.
 *
 * A pause ends by itself after 30 seconds, and in a world that returns to its snapshot. So a command
 * that is killed leaves no object paused. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_OBJECTS_PAUSE_H
#define EIDOLON_COMMAND_OBJECTS_PAUSE_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

struct pause {
    const struct cluster *cluster;
    const char *what;         /* the command, for messages */
    bool is_forced;           /* --force: what does not return is named, and is no failure */
    unsigned long long token; /* 0: it is not held */
};

/* Wait until no call or alarm is in progress, and let none begin. FAILED: one does not return, or
 * Python does not answer; that is reported, and nothing is held. */
MUST_CHECK enum outcome pause_begin(struct pause *pause);
/* Does nothing unless it is held. */
void pause_end(struct pause *pause);
/* Both, before steps that cannot be taken back and during which objects must answer. */
MUST_CHECK enum outcome pause_try(struct pause *pause);

#endif
