#include "objects/linux/process/load.h"

#include "objects/core/state.h"
#include "objects/linux/process/task.h"

/* Not quite Linux's 5 s, so that the samples do not keep step with a periodic job. */
#define SAMPLE_NS 5003000000ull
#define SAMPLES_MAX 4096 /* after so many nothing is left of any load */

struct load_state {
    struct load_counters counters;
    uint64_t round_ns;   /* when this round began */
    uint64_t charged_ns; /* to tasks since then */
    bool has_turn;
    uint32_t averages[3];
    uint64_t reserved[4];
};

STATE_VARIABLE(struct load_state, load_state);

struct load_counters *load_counters(void)
{
    return &STATE(load_state).counters;
}

const uint32_t *load_averages(void)
{
    return STATE(load_state).averages;
}

unsigned load_count_tasks(unsigned *runnable)
{
    unsigned count = 0;
    *runnable = 0;
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        count++;
        *runnable += task->thread->state == THREAD_RUNNABLE;
    }
    return count;
}

static void add_samples(struct load_state *state, uint64_t count)
{
    static const uint64_t kept[3] = {60296, 64453, 65173}; /* LOAD_ONE / exp(5 s / period) */
    unsigned runnable = 0;
    if (state->has_turn) {
        (void)load_count_tasks(&runnable);
        runnable += runnable == 0; /* the one that has just blocked */
    }
    const uint64_t sample = (uint64_t)runnable * LOAD_ONE;
    for (uint64_t done = 0; done < count && done < SAMPLES_MAX; done++) {
        for (unsigned i = 0; i < 3; i++)
            state->averages[i] =
                (uint32_t)((state->averages[i] * kept[i] + sample * (LOAD_ONE - kept[i])) /
                           LOAD_ONE);
    }
}

void load_poll(uint64_t now_ns)
{
    struct load_state *state = &STATE(load_state);
    const uint64_t took_ns = now_ns - state->round_ns;
    const uint64_t samples = now_ns / SAMPLE_NS - state->round_ns / SAMPLE_NS;
    if (took_ns > state->charged_ns)
        *(state->has_turn ? &state->counters.system_ns : &state->counters.idle_ns) +=
            took_ns - state->charged_ns;
    if (samples > 0)
        add_samples(state, samples);
    state->counters.switches += state->has_turn;
    state->round_ns = now_ns;
    state->charged_ns = 0;
    state->has_turn = false;
}

void load_note_turn(void)
{
    STATE(load_state).has_turn = true;
}

void load_charge(uint64_t user_ns, uint64_t system_ns, bool is_nice)
{
    struct load_state *state = &STATE(load_state);
    *(is_nice ? &state->counters.nice_ns : &state->counters.user_ns) += user_ns;
    state->counters.system_ns += system_ns;
    state->charged_ns += user_ns + system_ns;
}
