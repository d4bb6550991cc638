/* Live update: replaces a running world's code, keeping programs, connections and all state.
 *
 * 1. The old code reads the new code from the leader's kernel and prepares its image in memory.
 * 2. All threads leave the old code: blocked system calls are unwound, running programs pause.
 * 3. The kernel swaps the images in one epoch (include/abi/abi.h); the new code enters at gate 0.
 * 4. The new code checks the state. If it refuses, the images are swapped back.
 * 5. The unwound system calls are restarted.
 *
 * New code accepts its own layout version, and those in forms/ that the build found it to keep or
 * convert (state_form, objects/core/state.h). It changes nothing before deciding. */
#ifndef OBJECTS_WORLD_UPDATE_LIVE_UPDATE_H
#define OBJECTS_WORLD_UPDATE_LIVE_UPDATE_H

#include <stdbool.h>

struct threads_hooks;

enum live_update_result {
    LIVE_UPDATE_NONE,
    LIVE_UPDATE_DONE,
    LIVE_UPDATE_SAME,    /* the leader's release has the same code */
    LIVE_UPDATE_REFUSED, /* see live_update_reason; the old code continues */
};

/* In a new world, after budget_init: creates the variables of objects/core/state.h. */
void live_update_init(void);

/* Request an update at the next live_update_poll. Callable from any thread. */
void live_update_ask(void);
bool live_update_poll_is_due(void);
enum live_update_result live_update_result(void);
const char *live_update_reason(void);

/* From the scheduler only: does what was asked for. Returns unless new code has taken over. */
void live_update_poll(void);

/* Register entry points with the kernel and objects/core, at first boot and after an update. */
void world_report_addresses(void);
extern const struct threads_hooks world_hooks;

#endif
