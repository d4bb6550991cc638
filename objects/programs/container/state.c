#include "objects/programs/container/state.h"

#include <stdio.h>
#include <time.h>

#include "include/world/container_store.h"
#include "objects/programs/common/files.h"

struct state state_read(const struct spec *spec)
{
    struct state state = {.phase = CREATED};
    unsigned phase;
    /* The supervisor may begin or end while the file is read. */
    const bool was_locked = file_lock_holder(spec_path(spec, "lock")) != 0;
    const char *text = text_of_file(spec_path(spec, "state"));
    if (text == NULL ||
        sscanf(text, "%u %d %d %u %lld", &phase, &state.process, &state.exit_code, &state.restarts,
               &state.since) != 5 ||
        phase > STOPPED)
        return state;
    state.phase = (enum phase)phase;
    if (state_is_active(&state) && !was_locked && file_lock_holder(spec_path(spec, "lock")) == 0) {
        state.phase = EXITED;
        state.exit_code = CONTAINER_FAILED;
    }
    return state;
}

/* One write in place, which also succeeds in a full world. */
void state_enter(const struct spec *spec, struct state *state, enum phase phase)
{
    state->phase = phase;
    state->since = time(NULL);
    file_overwrite(spec_path(spec, "state"),
                   text_of("%d %10d %3d %10u %lld\n", phase, state->process, state->exit_code,
                           state->restarts, state->since));
}

bool state_is_active(const struct state *state)
{
    return state->phase == STARTING || state->phase == RUNNING || state->phase == RESTARTING;
}

const char *state_name(const struct state *state)
{
    static const char *const names[] = {"created",    "starting", "running",
                                        "restarting", "exited",   "stopped"};
    return names[state->phase];
}
