/* New code for a world that runs: a release's personality takes the place of an older one, and
 * programs, connections and all other state stay.
 *
 *   1  the old code reads the new one from the kernel of its host, and prepares its image in memory
 *   2  each thread leaves the old code: calls that wait are taken back, whoever computes rests
 *   3  the kernel exchanges both in one epoch (include/abi.h); the new code goes on at gate 0
 *   4  the new code looks at what it finds. If it refuses, both change places again, and all go on
 *   5  calls that were taken back are made again, by the new code
 *
 * It takes state of its own form, and of the earlier ones in forms/ if the build has found that it keeps
 * the recorded layout or converts it (state_form, objects/core/state.h). It refuses any other, and
 * changes nothing before that is decided. */
#ifndef OBJECTS_WORLD_UPDATE_LIVE_UPDATE_H
#define OBJECTS_WORLD_UPDATE_LIVE_UPDATE_H

#include <stdbool.h>

struct threads_hooks;

enum live_update_result {
    LIVE_UPDATE_NONE,    /* none was asked for yet */
    LIVE_UPDATE_DONE,    /* the code is newer than the one that was asked */
    LIVE_UPDATE_SAME,    /* the host's release has the same code */
    LIVE_UPDATE_REFUSED, /* `live_update_reason` says why; the older code goes on */
};

/* In a new world, after budget_init: creates the variables of objects/core/state.h. */
void live_update_init(void);

/* From now on the next live_update_poll tries it. Callable from any thread. */
void live_update_ask(void);
bool live_update_poll_is_due(void);
/* How the last one ended. */
enum live_update_result live_update_result(void);
const char *live_update_reason(void);

/* From the scheduler only: does what was asked for. Returns unless new code has taken over. */
void live_update_poll(void);

/* What main.c does at birth, and new code again: tell kernel and library where its functions stand. */
void world_report_addresses(void);
extern const struct threads_hooks world_hooks;

#endif
