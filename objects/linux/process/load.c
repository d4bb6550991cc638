#include "objects/linux/process/load.h"

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/lending.h"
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
    uint64_t round_user_ns; /* of charged_ns */
    uint64_t waited_ns;     /* rises while programs lack a core, and otherwise falls */
    uint32_t progress;      /* of struct abi_watch when this round began: it counts entries */
    bool is_short;
    uint64_t reserved[1];
};

STATE_HOT_VARIABLE(struct load_state, load_state);
STATE_VARIABLE(struct cpu_times[ABI_CORES_MAX], cpu_times);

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
        *runnable += task_is_runnable(task);
    }
    return count;
}

static void add_samples(struct load_state *state, uint64_t count)
{
    static const uint64_t kept[3] = {60296, 64453, 65173}; /* LOAD_ONE / exp(5 s / period) */
    unsigned runnable = 0;
    if (state->has_turn || lending_cpus() != 0) {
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

/* A CPU was idle whenever it was not busy, also before a resize added it. */
struct cpu_times cpus_times(unsigned cpu)
{
    const struct load_state *state = &STATE(load_state);
    struct cpu_times times = STATE(cpu_times)[cpu];
    if (cpu == 0) {
        times.user_ns = state->counters.user_ns;
        times.nice_ns = state->counters.nice_ns;
        times.system_ns = state->counters.system_ns;
        if (times.idle_ns < state->counters.idle_ns)
            times.idle_ns = state->counters.idle_ns;
    }
    const uint64_t busy_ns = times.user_ns + times.nice_ns + times.system_ns;
    if (state->round_ns > busy_ns + times.idle_ns)
        times.idle_ns = STATE(cpu_times)[cpu].idle_ns = state->round_ns - busy_ns;
    return times;
}

bool cpus_are_short(void)
{
    return STATE(load_state).is_short;
}

uint64_t load_due_ns(void)
{
    const struct load_state *state = &STATE(load_state);
    return state->is_short ? state->round_ns + state->waited_ns : ABI_NEVER;
}

static void add_time(unsigned cpu, uint64_t user_ns, uint64_t system_ns, bool is_nice)
{
    struct load_counters *first = load_counters();
    struct cpu_times *other = &STATE(cpu_times)[cpu];
    if (cpu == 0) {
        *(is_nice ? &first->nice_ns : &first->user_ns) += user_ns;
        first->system_ns += system_ns;
    } else {
        *(is_nice ? &other->nice_ns : &other->user_ns) += user_ns;
        other->system_ns += system_ns;
    }
}

/* A round counts if its task computed enough for each entry to be worth lending. */
static void measure_waiting(struct load_state *state, uint64_t took_ns)
{
    const uint64_t entries = entry_watch.progress - state->progress;
    if (state->round_user_ns > entries * ENTRY_COST_US * 1000 && balance_lacks_core())
        state->waited_ns += took_ns < TURN_ALONE_NS ? took_ns : TURN_ALONE_NS;
    else
        state->waited_ns -= took_ns < state->waited_ns ? took_ns : state->waited_ns;
    if (state->waited_ns > CPUS_SHORT_NS)
        state->waited_ns = CPUS_SHORT_NS;
    state->is_short = state->waited_ns >= (state->is_short ? 1 : CPUS_SHORT_NS);
    state->progress = entry_watch.progress;
    state->round_user_ns = 0;
}

void load_poll(uint64_t now_ns)
{
    struct load_state *state = &STATE(load_state);
    const uint64_t took_ns = now_ns - state->round_ns;
    const uint64_t samples = now_ns / SAMPLE_NS - state->round_ns / SAMPLE_NS;
    const uint64_t rest_ns = took_ns > state->charged_ns ? took_ns - state->charged_ns : 0;
    if (state->has_turn)
        add_time(cpus_current(), 0, rest_ns, false);
    else if (lending_cpus() == 0)
        state->counters.idle_ns += rest_ns;
    measure_waiting(state, took_ns);
    if (samples > 0)
        add_samples(state, samples);
    state->round_ns = now_ns;
    state->charged_ns = 0;
    state->has_turn = false;
}

void load_note_turn(void)
{
    STATE(load_state).has_turn = true;
    load_counters()->switches++;
}

void load_charge(const struct task *task, uint64_t user_ns, uint64_t system_ns)
{
    add_time(cpus_current(), user_ns, system_ns, task->scheduling.nice > 0);
    STATE(load_state).charged_ns += user_ns + system_ns;
    STATE(load_state).round_user_ns += user_ns;
}

void load_charge_lent(const struct task *task, uint64_t user_ns)
{
    add_time(task->cpu, user_ns, 0, task->scheduling.nice > 0);
}
